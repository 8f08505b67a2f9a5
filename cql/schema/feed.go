package schema

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
)

// FeedAction says what a statement does to a change feed.
type FeedAction string

// These are the actions, in the words of the statements.
const (
	CreateFeed   FeedAction = "CREATE"
	DropFeed     FeedAction = "DROP"
	PauseFeed    FeedAction = "PAUSE"
	ResumeFeed   FeedAction = "RESUME"
	RescanFeed   FeedAction = "RESCAN"
	ResetFeed    FeedAction = "RESET"
	ClaimFeed    FeedAction = "CLAIM"
	AddToFeed    FeedAction = "ADD"
	DropFromFeed FeedAction = "DROP TABLES"
	SetFeed      FeedAction = "SET"
)

// FeedDef is a statement that creates, alters or drops a change feed. Feeds are not part of a Snapshot: the cluster's metadata hold them.
type FeedDef struct {
	Action FeedAction
	Name   string
	// If stands for IF NOT EXISTS in CREATE, and for IF EXISTS in the other statements.
	If      bool
	Tables  []FeedTable
	Sink    string
	HasSink bool
	With    []Property
}

// FeedTable names a table of a change feed.
type FeedTable struct{ Keyspace, Name string }

// DescribeFeed returns the description of a change feed that the given statement creates.
func DescribeFeed(name, create string) Description {
	return Description{Type: "changefeed", Name: name, create: func() string { return create }}
}

// DescribeWithFeeds executes DESCRIBE in a cluster that has the given change feeds. The word CHANGEFEEDS is no keyword, so a keyspace or a
// table of that name comes before the list of feeds.
func DescribeWithFeeds(s *Snapshot, d DescribeDef, feeds []Description) ([]Description, error) {
	if d.Kind == cql.DescribeFeed {
		if i := slices.IndexFunc(feeds, func(f Description) bool { return f.Name == d.Name }); i >= 0 {
			return feeds[i : i+1], nil
		}
		return nil, cql.Invalidf("Change feed '%s' not found", d.Name)
	}
	list, err := Describe(s, d)
	switch {
	case err != nil && d.Kind == cql.DescribeGeneric && d.Keyspace == "" && d.Name == "changefeeds":
		return feeds, nil
	case err == nil && d.Kind == cql.DescribeSchema:
		list = append(list, feeds...)
	}
	return list, err
}
