package report

import (
	"log/slog"
	"path"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// TableFigures implements system.Source.
func (s systemSource) TableFigures() (out []system.TableFigures) {
	perRead := func(s *latency.Summary) system.PerRead {
		return system.PerRead{Count: s.Count, Max: s.Quantile(1), P50: s.Quantile(0.5), P99: s.Quantile(0.99)}
	}
	for _, t := range s.rep.opts.Engine.Tables() {
		reads := s.rep.opts.Engine.Summaries(t.ID, time.Now())
		x := system.TableFigures{Keyspace: t.Keyspace, Table: t.Name, Rows: perRead(&reads.Rows), Tombstones: perRead(&reads.Tombstones)}
		err := s.rep.opts.Store.EachLive(t, func(f *table.File) {
			stats := &f.Reader().Statistics().Stats
			x.Disk, x.MaxSSTable, x.MaxPartition = x.Disk+f.Size(), max(x.MaxSSTable, f.Size()), max(x.MaxPartition, stats.Partitions().Max())
			x.MaxDuration = max(x.MaxDuration, (stats.MaxTimestamp-stats.MinTimestamp)/1000)
		})
		if err == nil { // an error means that the table was dropped meanwhile
			out = append(out, x)
		}
	}
	return out
}

// Snapshots implements system.Source.
func (s systemSource) Snapshots() (out []operations.Snapshot) {
	all, err := s.rep.opts.Tables.ListSnapshots()
	if err != nil {
		s.rep.opts.Log.Error("Not all snapshots can be listed", slog.Any("reason", err))
	}
	for _, x := range all {
		if last := len(out) - 1; last >= 0 && out[last].Tag == x.Tag && out[last].Keyspace == x.Keyspace && out[last].Table == x.Table {
			// Two snapshots have the same tag and table name, because the table was dropped and created again. Their sizes are added up in
			// one row.
			out[last].Size, out[last].True = out[last].Size+x.Size, out[last].True+x.True
			continue
		}
		out = append(out, x)
	}
	return out
}

// AttachedIndexes implements system.Source.
func (s systemSource) AttachedIndexes() (out []system.AttachedIndex) {
	for _, t := range s.rep.opts.Cluster.Schema().ByID.All() {
		for _, x := range t.Indexes {
			if x.Attached != nil {
				state := s.rep.opts.Engine.Indexer().State(t.ID, x.Name)
				one := system.AttachedIndex{
					Keyspace: t.Keyspace, Table: t.Name, Name: x.Name, Column: x.Column.Name, Analyzer: x.Analyzer(), Text: x.IsLiteral(), Building: state.Building,
				}
				for _, f := range state.SSTables {
					first, _ := f.File.Reader().First()
					last, _ := f.File.Reader().Last()
					one.SSTables = append(one.SSTables, system.SSTableIndex{
						Name: path.Join(f.File.Dir(), f.File.Descriptor().File(sstable.CompData)), Segments: f.Segments, Shared: f.Shared,
						Start: s.rep.opts.Partitioner.Format(first), End: s.rep.opts.Partitioner.Format(last),
					})
				}
				out = append(out, one)
			}
		}
	}
	return out
}

// Compactions implements system.Source.
func (s systemSource) Compactions() []compaction.Entry { return s.rep.opts.Engine.CompactionHistory() }

// Tasks implements system.Source.
func (s systemSource) Tasks() []compaction.Info {
	if m := s.rep.opts.Engine.Compactions(); m != nil {
		return append(m.Running(), s.rep.opts.Engine.Indexer().Running()...)
	}
	return nil
}

// BuiltViews implements system.Source.
func (s systemSource) BuiltViews() []system.BuiltView { return s.rep.opts.BuiltViews() }
