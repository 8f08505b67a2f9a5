package tableops

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/noeffect"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Compact implements admin.Compactor.
func (ops *Service) Compact(ctx context.Context, c operations.Compact, tables []*schema.Table) error {
	m, err := ops.opts.Store.Compactions()
	if err != nil {
		return err
	}
	if c.UserDefined {
		return ops.compactFiles(ctx, m, c.Files)
	}
	var left error
	for _, t := range tables {
		ranges, err := ops.compactRanges(&c, t)
		switch {
		case err != nil:
			return err
		case ranges != nil:
			err = m.Range(ctx, t.ID, ranges)
		default:
			err = m.Major(ctx, t.ID, c.SplitOutput)
		}
		if err = ops.opts.Store.UnlessGone(t, err); err != nil {
			return err
		}
		left = errors.Join(left, m.Unusable(t.ID, meeting(ranges)))
	}
	return leftOut(left)
}

// leftOut returns the error of a command that has done its work on all SSTables but the unusable ones, if there were any.
func leftOut(unusable error) error {
	if unusable == nil {
		return nil
	}
	return fmt.Errorf("some SSTables were left out: %w", unusable)
}

// meeting selects the SSTables that may have keys in the given ranges, or all SSTables if there are no ranges.
func meeting(ranges []token.Range) func(*compaction.Table) bool {
	return func(x *compaction.Table) bool { return ranges == nil || slices.ContainsFunc(ranges, x.Meets) }
}

// rangeOf returns the range that holds only the token of a partition key.
func (ops *Service) rangeOf(key []byte) token.Range {
	tok := ops.opts.Partitioner.Token(key)
	return token.Range{Start: token.Token{Prefix: tok.Prefix - 1, Rest: tok.Rest}, End: tok}
}

// compactRanges returns the token ranges to compact, or nil for all.
func (ops *Service) compactRanges(c *operations.Compact, t *schema.Table) ([]token.Range, error) {
	p := ops.opts.Partitioner
	if c.Partition != "" {
		key, err := localdata.ParseKey(t, c.Partition)
		if err != nil {
			return nil, operations.Argument("%v", err)
		}
		return []token.Range{ops.rangeOf(key)}, nil
	}
	if c.StartToken == "" && c.EndToken == "" {
		return nil, nil
	}
	r := token.Range{Start: p.Min(), End: p.Max()}
	var err error
	if c.StartToken != "" {
		if r.Start, err = p.Parse(c.StartToken); err != nil {
			return nil, operations.Argument("%v", err)
		}
	}
	if c.EndToken != "" {
		if r.End, err = p.Parse(c.EndToken); err != nil {
			return nil, operations.Argument("%v", err)
		}
	}
	return []token.Range{r}, nil
}

// compactFiles compacts the named SSTables, grouped by table. A name without a folder is looked up in all tables.
func (ops *Service) compactFiles(ctx context.Context, m *compaction.Manager, files []string) error {
	chosen := map[schema.UUID][]string{}
	for _, name := range files {
		dir, file := filepath.Split(name)
		d, _, err := sstable.ParseFile(file)
		if err == nil && dir != "" {
			dir, err = ops.opts.FS.Abs(dir)
		}
		if err != nil {
			return operations.Argument("%s: %v", name, err)
		}
		found := false
		for _, t := range ops.opts.Engine.Tables() {
			live, err := ops.opts.Engine.Live(t.ID)
			if err != nil {
				continue
			}
			for _, f := range live.Files {
				if f.Descriptor() == d && (dir == "" || disks.IsFolder(ops.opts.FS, f.Dir(), dir)) {
					chosen[t.ID] = append(chosen[t.ID], d.String())
					found = true
				}
			}
			live.Release()
		}
		if !found {
			return operations.Argument("%s is not a live SSTable", name)
		}
	}
	for id, names := range chosen {
		if err := m.UserDefined(ctx, id, names); err != nil {
			return err
		}
	}
	return nil
}

// Rewrite implements admin.Compactor.
func (ops *Service) Rewrite(ctx context.Context, r operations.Rewrite, tables []*schema.Table) error {
	m, err := ops.opts.Store.Compactions()
	if err != nil {
		return err
	}
	var left error
	for _, t := range tables {
		var want func(*compaction.Table) bool
		switch r.Kind {
		case "upgradesstables":
			want = func(x *compaction.Table) bool {
				return (r.All || x.Outdated) && (r.MaxTimestamp == 0 || x.CreationMs < r.MaxTimestamp)
			}
			err = m.Rewrite(ctx, t.ID, r.Jobs, want)
		case "recompress_sstables":
			if want, err = ops.compressedOtherwise(t); err == nil {
				err = m.Rewrite(ctx, t.ID, r.Jobs, want)
			}
		case "garbagecollect":
			by := compaction.ProvideRow
			if r.Cells {
				by = compaction.ProvideCell
			} else if r.Alone {
				by = compaction.ProvideNone
			}
			if err = m.GarbageCollect(ctx, t.ID, by, r.Jobs); err == nil {
				err = ops.opts.Engine.PruneIndexes(ctx, t.ID)
			}
		default:
			return operations.Unsupported("%s", r.Kind)
		}
		if err = ops.opts.Store.UnlessGone(t, err); err != nil {
			return err
		}
		left = errors.Join(left, m.Unusable(t.ID, want))
	}
	return leftOut(left)
}

// rateWindow is the period over which compactionstats averages compactions per minute.
const rateWindow = 15 * time.Minute

// CompactionStats implements admin.Compactor.
func (ops *Service) CompactionStats() (operations.CompactionStats, error) {
	m, err := ops.opts.Store.Compactions()
	if err != nil {
		return operations.CompactionStats{}, err
	}
	st := m.Stats()
	out := operations.CompactionStats{
		Compactors: m.Concurrent(), Pending: map[string]int{}, Completed: st.Completed, Compacted: st.Bytes, Aborted: st.Aborted,
		Reduced: st.Reduced, Dropped: st.Dropped, Throughput: float64(m.Throughput()) / (1 << 20), RemainingSeconds: -1,
	}
	for _, t := range ops.opts.Engine.Tables() {
		if p := m.Pending(t.ID); p > 0 {
			out.Pending[t.Keyspace+"."+t.Name] = p
		}
	}
	up := time.Since(ops.opts.Life.Started())
	out.Mean = float64(st.Completed) / max(up.Hours(), 1.0/3600)
	recent := sliceutil.Count(m.History(), func(e compaction.Entry) bool { return time.Since(e.At) < rateWindow })
	out.FifteenMinute = float64(recent) / min(rateWindow, max(up, time.Minute)).Minutes()
	var left int64
	for _, i := range append(m.Running(), ops.opts.Engine.Indexer().Running()...) {
		out.Active = append(out.Active, operations.ActiveCompaction{
			ID: i.ID, Kind: i.Kind.String(), Keyspace: i.Keyspace, Table: i.Table, Completed: i.Completed, Total: i.Total, Unit: i.Unit,
			SSTables: len(i.Tables), Directory: i.Directory,
		})
		if i.Kind != compaction.IndexBuild {
			left += i.Total - i.Completed
		}
	}
	if rate := m.Throughput(); rate > 0 {
		out.RemainingSeconds = int64(math.Ceil(float64(left) / float64(rate)))
	}
	return out, nil
}

// CompactionHistory implements admin.Compactor.
func (ops *Service) CompactionHistory() ([]operations.Compaction, error) {
	if _, err := ops.opts.Store.Compactions(); err != nil {
		return nil, err
	}
	var out []operations.Compaction
	for _, e := range ops.opts.Engine.CompactionHistory() {
		out = append(out, operations.Compaction{
			ID: e.ID, Keyspace: e.Keyspace, Table: e.Table, At: e.At.UnixMilli(), In: e.BytesIn, Out: e.BytesOut, Merged: e.Merged,
			Properties: map[string]string{"compaction_type": e.Kind.String()},
		})
	}
	return out, nil
}

// SetAutoCompaction implements admin.Compactor.
func (ops *Service) SetAutoCompaction(on bool, tables []*schema.Table) error {
	m, err := ops.opts.Store.Compactions()
	if err != nil {
		return err
	}
	for _, t := range tables {
		for _, x := range append(ops.opts.Store.IndexTables(t), t) {
			m.SetAuto(x.ID, on)
		}
	}
	return nil
}

// StopCompactions implements admin.Compactor.
func (ops *Service) StopCompactions(kind, id string) (warning string, err error) {
	m, err := ops.opts.Store.Compactions()
	if err != nil {
		return "", err
	}
	k, known := compaction.ParseKind(kind)
	switch idle := noeffect.Find("nodetool stop " + strings.ToUpper(kind)); {
	case id != "":
		if !m.StopID(id) {
			warning = "Nothing was stopped, because no compaction that can be stopped has the id " + id
		}
	case idle != nil:
		warning = idle.Warning()
	case known:
		m.Stop(k)
	default:
		warning = fmt.Sprintf("Nothing was stopped, because this node has no compactions of the type %q", kind)
	}
	return warning, nil
}

// AutoCompaction implements admin.Compactor.
func (ops *Service) AutoCompaction(t *schema.Table) (bool, error) {
	m, err := ops.opts.Store.Compactions()
	if err != nil {
		return false, err
	}
	return m.Auto(t.ID), nil
}

// CompactionThresholds implements admin.Compactor.
func (ops *Service) CompactionThresholds(t *schema.Table) (low, high int, err error) {
	low, high = compaction.Thresholds(t)
	if m := ops.opts.Engine.Compactions(); m != nil {
		low, high = m.Thresholds(t)
	}
	return low, high, nil
}

// ForceCompact implements admin.Compactor.
func (ops *Service) ForceCompact(ctx context.Context, t *schema.Table, keys []string) error {
	m, err := ops.opts.Store.Compactions()
	if err != nil {
		return err
	}
	var list [][]byte
	for _, k := range keys {
		v, err := localdata.ParseKey(t, k)
		if err != nil {
			return operations.Argument("%v", err)
		}
		list = append(list, v)
	}
	if err := ops.opts.Store.UnlessGone(t, m.ForceKeys(ctx, t.ID, ops.opts.Partitioner, list)); err != nil || len(list) == 0 {
		return err
	}
	return leftOut(m.Unusable(t.ID, meeting(sliceutil.Map(list, ops.rangeOf))))
}
