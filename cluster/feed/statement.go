package feed

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Site is what a statement about a feed needs to know of the node that runs it.
type Site struct {
	Self      *ring.Node
	Now       time.Time
	NewID     schema.UUID
	Placement func(*schema.Table) *ring.Placement
	// Sinks tells, for each sink in the node's settings, whether it is Kafka.
	Sinks map[string]bool
	// HasExactKeys reports whether all nodes know exact keys. It may block.
	HasExactKeys func() bool
}

// nothingMissed is metadata.Scan.Since for a scan that makes up for no lost notices.
const nothingMissed = math.MaxInt64

// These are the limits of feeds.
const (
	defaultMaxLag = 72 * time.Hour
	leastMaxLag   = 10 * time.Second
	// maxFeeds limits the memory of the queues and the runners, and what each write costs.
	maxFeeds  = 32
	maxTables = 256
)

// validName matches the names that can be a part of a Kafka topic.
var validName = regexp.MustCompile(`^\w{1,48}$`)

// Plan returns the change of the metadata that a statement makes, or nil if there is nothing to do.
func Plan(s *metadata.State, d *schema.FeedDef, at Site) (*metadata.FeedChange, error) {
	old := s.Feed(d.Name)
	switch creates := d.Action == schema.CreateFeed; {
	case creates == (old != nil) && d.If:
		return nil, nil
	case creates && old != nil:
		return nil, cql.Invalidf("Change feed '%s' already exists", d.Name)
	case creates:
		f, err := create(s, d, at)
		if err == nil {
			err = checkSink(f, d.HasSink, at.Sinks)
		}
		return &metadata.FeedChange{Name: d.Name, Next: f}, err
	case old == nil:
		return nil, cql.Invalidf("Change feed '%s' doesn't exist", d.Name)
	case d.Action == schema.DropFeed:
		return &metadata.FeedChange{Name: d.Name, Base: old.Version}, nil
	case d.Action == schema.PauseFeed && old.State != metadata.FeedRunning, d.Action == schema.ResumeFeed && old.State == metadata.FeedRunning:
		return nil, nil
	}
	f := old.Clone()
	return &metadata.FeedChange{Name: d.Name, Base: old.Version, Next: f}, alter(s, f, d, at)
}

func create(s *metadata.State, d *schema.FeedDef, at Site) (*metadata.Feed, error) {
	f := &metadata.Feed{
		Name: d.Name, ID: at.NewID, Sink: d.Sink, Envelope: envelope.JSON, MaxLag: defaultMaxLag, Home: at.Self.DC,
		State: metadata.FeedRunning, Runner: at.Self.ID, Resolved: at.Now.Unix(), Complete: at.Now.Unix(), Expired: at.Now.Unix(),
		Memo: new(metadata.FeedMemo),
	}
	switch {
	case !validName.MatchString(d.Name):
		return nil, cql.Invalidf("The name of a change feed must have 1 to 48 letters, digits and underscores")
	case len(s.Feeds) >= maxFeeds || len(d.Tables) > maxTables || len(d.Tables) == 0:
		return nil, cql.Invalidf("A cluster can have %d change feeds, and each of them 1 to %d tables", maxFeeds, maxTables)
	}
	added, err := addTables(s, f, d, at)
	for _, t := range added {
		if chooseKeys(f, t, at); f.InitialScan {
			f.OrderSince(t.ID, metadata.FirstScan, f.Complete)
		}
	}
	return f, err
}

// addTables gives a feed the tables and the options of a statement, and returns those tables.
func addTables(s *metadata.State, f *metadata.Feed, d *schema.FeedDef, at Site) (added []*schema.Table, err error) {
	for _, name := range d.Tables {
		t := s.Schema.Table(name.Keyspace, name.Name)
		if t == nil {
			return nil, cql.Invalidf("Table '%s.%s' doesn't exist", name.Keyspace, name.Name)
		}
		if slices.Contains(f.Tables, t.ID) {
			return nil, cql.Invalidf("Table %s.%s is named twice", t.Keyspace, t.Name)
		}
		f.Tables, added = append(f.Tables, t.ID), append(added, t)
	}
	for _, p := range d.With {
		if err := setOption(s, f, p, d.Action == schema.CreateFeed, at); err != nil {
			return nil, err
		}
	}
	for _, t := range added {
		if err := checkTable(f, t, at.Placement(t)); err != nil {
			return nil, err
		}
	}
	if other := sliceutil.Find(s.Feeds, func(o *metadata.Feed) bool { return o.Name != f.Name && o.TopicPrefix+o.Name == f.TopicPrefix+f.Name }); other != nil {
		return nil, cql.Invalidf("The change feed '%s' has topics of the same names", other.Name)
	}
	return added, nil
}

// chooseKeys gives a table exact keys if it needs them. The consumer must have no rows of the table, or be about to remove them.
func chooseKeys(f *metadata.Feed, t *schema.Table, at Site) {
	if envelope.NeedsExactKeys(t, f.Envelope) && !slices.Contains(f.ExactKeys, t.ID) && at.HasExactKeys() {
		f.ExactKeys = append(f.ExactKeys, t.ID)
	}
}

func checkSink(f *metadata.Feed, named bool, sinks map[string]bool) error {
	switch kafka, known := sinks[f.Sink]; {
	case named && !known:
		return cql.Invalidf("This node has no sink '%s' in the setting feed_sinks", f.Sink)
	case f.Envelope == envelope.Row && !kafka:
		return cql.Invalidf("The envelope 'row' needs a Kafka sink, because only the key of a record tells which row was deleted")
	case f.TopicPrefix != "" && !kafka:
		return cql.Invalidf("topic_prefix needs a Kafka sink")
	}
	return nil
}

func checkTable(f *metadata.Feed, t *schema.Table, p *ring.Placement) error {
	switch name := t.Keyspace + "." + t.Name; {
	case t.View != nil:
		return cql.Invalidf("%s is a materialized view. A change feed can follow its base table", name)
	case schema.IsSystem(t.Keyspace):
		return cql.Invalidf("A change feed cannot follow the system table %s", name)
	case p == nil || slices.ContainsFunc(p.Sets(), func(set []*ring.Node) bool { return len(ring.InDC(set, f.Home)) == 0 }):
		return cql.Invalidf("Some rows of %s have no replica in the feed's data center '%s'", name, f.Home)
	}
	return nil
}

// tablesOf returns the keyspace and the name of each of a feed's tables.
func tablesOf(s *metadata.State, f *metadata.Feed) [][2]string {
	return sliceutil.Map(f.Tables, func(id schema.UUID) [2]string {
		t := s.Schema.ByID.At(id)
		return [2]string{t.Keyspace, t.Name}
	})
}

func tableNames(s *metadata.State, f *metadata.Feed) []string {
	return sliceutil.Map(tablesOf(s, f), func(t [2]string) string { return cql.QuoteIdent(t[0]) + "." + cql.QuoteIdent(t[1]) })
}

// Describe returns the statement that creates a feed.
func Describe(s *metadata.State, f *metadata.Feed) string {
	quote := func(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
	into, more := "", ""
	if p := columnsOption(s, f); p.Keys != nil {
		for i := range p.Keys {
			p.Keys[i] = quote(p.Keys[i]) + ": " + quote(p.Values[i])
		}
		more += "\n    AND columns = {" + strings.Join(p.Keys, ", ") + "}"
	}
	more += fmt.Sprintf("\n    AND expiry = %t", f.Expired != 0)
	if f.TopicPrefix != "" {
		more += "\n    AND topic_prefix = " + quote(f.TopicPrefix)
	}
	if f.Sink != "" {
		into = " INTO " + quote(f.Sink)
	}
	return fmt.Sprintf("CREATE CHANGEFEED %s FOR %s%s\n    WITH datacenter = %s\n    AND envelope = %s\n    AND initial_scan = %t\n    AND max_lag = %s%s;",
		cql.QuoteIdent(f.Name), strings.Join(tableNames(s, f), ", "), into, quote(f.Home), quote(f.Envelope), f.InitialScan, quote(maxLagText(f)), more)
}

func maxLagText(f *metadata.Feed) string {
	const day = 24 * time.Hour
	lag := types.DurationValue{Days: int32(f.MaxLag / day), Nanos: int64(f.MaxLag % day)} //nolint:gosec // max_lag is limited
	return string(lag.Append(nil))
}
