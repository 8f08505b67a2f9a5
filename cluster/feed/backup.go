package feed

import (
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// columnsOf, followed by a table, is the saved option for the chosen columns of that table.
const columnsOf = "columns of "

// Save returns the definition of a feed for a backup.
func Save(s *metadata.State, f *metadata.Feed) operations.SavedFeed {
	saved := operations.SavedFeed{
		Name: f.Name, Sink: f.Sink, Tables: tablesOf(s, f),
		Options: map[string]string{"datacenter": f.Home, "envelope": f.Envelope, "initial_scan": strconv.FormatBool(f.InitialScan), "max_lag": maxLagText(f)},
	}
	if f.Expired != 0 {
		saved.Options["expiry"] = "true"
	}
	if f.TopicPrefix != "" {
		saved.Options["topic_prefix"] = f.TopicPrefix
	}
	p := columnsOption(s, f)
	for i, table := range p.Keys {
		saved.Options[columnsOf+table] = p.Values[i]
	}
	return saved
}

// PlanRestore returns the change that creates the feed of a backup, or nil if a feed has its name. The feed is paused. Its consumer may have
// rows that are newer than the backup, so the feed begins anew when it resumes. Until then, the operator can add its sink to the settings.
func PlanRestore(s *metadata.State, saved operations.SavedFeed, at Site) (*metadata.FeedChange, error) {
	if s.Feed(saved.Name) != nil {
		return nil, nil
	}
	d := &schema.FeedDef{Action: schema.CreateFeed, Name: saved.Name, Sink: saved.Sink}
	d.Tables = sliceutil.Map(saved.Tables, func(t [2]string) schema.FeedTable { return schema.FeedTable{Keyspace: t[0], Name: t[1]} })
	d.With = []schema.Property{{Name: "expiry", Value: "false"}} // a backup has this option only if it is true
	for name, value := range saved.Options {
		if table, ok := strings.CutPrefix(name, columnsOf); ok {
			d.With = append(d.With, schema.Property{Name: "columns", IsMap: true, Keys: []string{table}, Values: []string{value}})
		} else if name != "datacenter" || slices.ContainsFunc(s.Topology.Nodes(), func(n *ring.Node) bool { return n.DC == value }) {
			d.With = append(d.With, schema.Property{Name: name, Value: value})
		}
	}
	f, err := create(s, d, at)
	if err != nil {
		return nil, err
	}
	f.State, f.Reason, f.Memo.Claims = metadata.FeedPaused, "it was restored from a backup", true
	f.OrderAll(metadata.ScanAnew, f.Complete)
	return &metadata.FeedChange{Name: f.Name, Next: f}, nil
}
