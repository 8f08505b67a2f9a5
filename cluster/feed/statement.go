package feed

import (
	"fmt"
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
}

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
			err = checkSink(f, d, at.Sinks)
		}
		return &metadata.FeedChange{Name: d.Name, Next: f}, err
	case old == nil:
		return nil, cql.Invalidf("Change feed '%s' doesn't exist", d.Name)
	case d.Action == schema.DropFeed:
		return &metadata.FeedChange{Name: d.Name, Base: old.Version}, nil
	case d.Action == schema.PauseFeed && old.State != metadata.FeedRunning, d.Action == schema.ResumeFeed && old.State == metadata.FeedRunning:
		return nil, nil
	case d.Action == schema.RescanFeed && old.State == metadata.FeedFailed:
		return nil, cql.Invalidf("Change feed '%s' has failed: %s", d.Name, old.Reason)
	}
	f := old.Clone()
	switch d.Action {
	case schema.PauseFeed:
		f.State = metadata.FeedPaused
	case schema.RescanFeed:
		f.OrderAll(metadata.Rescan)
	default:
		if f.State == metadata.FeedFailed {
			f.ID, f.Complete = at.NewID, at.Now.Unix()
			f.OrderAll(metadata.ScanAnew)
		}
		// The runner gets the time of max_lag to catch up.
		f.State, f.Reason, f.Runner, f.Resolved = metadata.FeedRunning, "", at.Self.ID, max(f.Resolved, at.Now.Add(-f.MaxLag/2).Unix())
	}
	return &metadata.FeedChange{Name: d.Name, Base: old.Version, Next: f}, nil
}

func create(s *metadata.State, d *schema.FeedDef, at Site) (*metadata.Feed, error) {
	f := &metadata.Feed{
		Name: d.Name, ID: at.NewID, Sink: d.Sink, Envelope: envelope.JSON, MaxLag: defaultMaxLag, Home: at.Self.DC,
		State: metadata.FeedRunning, Runner: at.Self.ID, Resolved: at.Now.Unix(), Complete: at.Now.Unix(),
	}
	for _, p := range d.With {
		if err := setOption(f, p); err != nil {
			return nil, err
		}
	}
	switch {
	case !validName.MatchString(d.Name):
		return nil, cql.Invalidf("The name of a change feed must have 1 to 48 letters, digits and underscores")
	case len(s.Feeds) >= maxFeeds || len(d.Tables) > maxTables || len(d.Tables) == 0:
		return nil, cql.Invalidf("A cluster can have %d change feeds, and each of them 1 to %d tables", maxFeeds, maxTables)
	}
	for _, name := range d.Tables {
		t := s.Schema.Table(name.Keyspace, name.Name)
		if t == nil {
			return nil, cql.Invalidf("Table '%s.%s' doesn't exist", name.Keyspace, name.Name)
		}
		if err := checkTable(f, t, at.Placement(t)); err != nil {
			return nil, err
		}
		f.Tables = append(f.Tables, t.ID)
	}
	if f.InitialScan {
		f.OrderAll(metadata.FirstScan)
	}
	return f, nil
}

func checkSink(f *metadata.Feed, d *schema.FeedDef, sinks map[string]bool) error {
	switch kafka, known := sinks[d.Sink]; {
	case d.HasSink && !known:
		return cql.Invalidf("This node has no sink '%s' in the setting feed_sinks", d.Sink)
	case f.Envelope == envelope.Row && !kafka:
		return cql.Invalidf("The envelope 'row' needs a Kafka sink, because only the key of a record tells which row was deleted")
	}
	return nil
}

func checkTable(f *metadata.Feed, t *schema.Table, p *ring.Placement) error {
	switch name := t.Keyspace + "." + t.Name; {
	case t.View != nil:
		return cql.Invalidf("%s is a materialized view. A change feed can follow its base table", name)
	case schema.IsSystem(t.Keyspace):
		return cql.Invalidf("A change feed cannot follow the system table %s", name)
	case slices.Contains(f.Tables, t.ID):
		return cql.Invalidf("Table %s is named twice", name)
	case p == nil || slices.ContainsFunc(p.Sets(), func(set []*ring.Node) bool { return len(ring.InDC(set, f.Home)) == 0 }):
		return cql.Invalidf("Some rows of %s have no replica in the feed's data center '%s'", name, f.Home)
	}
	return nil
}

func setOption(f *metadata.Feed, p schema.Property) (err error) {
	value := strings.ToLower(p.Value)
	switch p.Name {
	case "initial_scan":
		if f.InitialScan = value == "true"; !f.InitialScan && value != "false" {
			return cql.Configf("initial_scan must be true or false")
		}
	case "envelope":
		if f.Envelope = value; value != envelope.JSON && value != envelope.Debezium && value != envelope.Row {
			return cql.Configf("envelope must be 'json', 'debezium' or 'row'")
		}
	case "max_lag":
		const longest = 36500 // days
		d, err := types.ParseDuration(value)
		if f.MaxLag = time.Duration(d.Days)*24*time.Hour + time.Duration(d.Nanos); err != nil || d.Months != 0 || d.Days > longest || f.MaxLag < leastMaxLag {
			return cql.Configf("max_lag must be a duration of at least %v, such as '3d'", leastMaxLag)
		}
	case "datacenter":
		f.Home = p.Value
	default:
		return cql.Syntaxf("Unknown property '%s'", p.Name)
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
	into := ""
	if f.Sink != "" {
		into = " INTO " + quote(f.Sink)
	}
	return fmt.Sprintf("CREATE CHANGEFEED %s FOR %s%s\n    WITH datacenter = %s\n    AND envelope = %s\n    AND initial_scan = %t\n    AND max_lag = %s;",
		cql.QuoteIdent(f.Name), strings.Join(tableNames(s, f), ", "), into, quote(f.Home), quote(f.Envelope), f.InitialScan, quote(maxLagText(f)))
}

func maxLagText(f *metadata.Feed) string {
	const day = 24 * time.Hour
	lag := types.DurationValue{Days: int32(f.MaxLag / day), Nanos: int64(f.MaxLag % day)} //nolint:gosec // max_lag is limited
	return string(lag.Append(nil))
}
