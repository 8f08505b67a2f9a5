package tableops

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Layout implements admin.Archiver.
func (ops *Service) Layout() operations.Layout {
	s := ops.opts.Cluster.State()
	isResizing := ops.opts.ResizesAuth != nil && ops.opts.ResizesAuth(s.Snapshot)
	l := operations.Layout{
		Host: ops.opts.Self.ID, Cluster: s.Cluster.Name, ClusterID: s.Cluster.ID, Partitioner: s.Cluster.Partitioner, Epoch: s.Epoch,
		Moving: !s.Meta.AtRest() || isResizing, Spans: map[string][]operations.Span{}, LateExpiry: true,
		Encrypted: ops.opts.Encryption.Encrypts(),
		Logins:    ops.opts.Logins(),
		Migrating: s.Meta.Migration.Keyspaces,
		Feeds:     sliceutil.Map(s.Meta.Feeds, func(f *metadata.Feed) operations.SavedFeed { return feed.Save(s.Meta, f) }),
	}
	if len(l.Migrating) > 0 {
		l.Switched = new(s.Meta.Migration.Phase == metadata.Deciding)
	}
	for _, x := range s.Topology.Nodes() {
		if len(x.Tokens) > 0 {
			l.Nodes = append(l.Nodes, operations.LayoutNode{Host: x.ID, Address: x.Internode.Addr(), DC: x.DC, Up: ops.opts.Cluster.Alive(x) && !s.Meta.IsLost(x.ID)})
		}
	}
	l.Schema = sliceutil.Append(l.Schema, s.Snapshot.Changes(), func(c schema.Change) []byte { return schema.AppendChange(nil, c) })
	for name, p := range s.Placements.All() {
		if !schema.IsOwnSystem(name) {
			l.Spans[name] = ops.ownSpans(p)
		}
	}
	ops.addDebts(&l, s)
	if ops.opts.Gaps.Any() {
		l.Intact = map[schema.UUID][]operations.Span{}
		for _, t := range ops.opts.Engine.Tables() {
			if lost, p := ops.opts.Gaps.Of(t), s.Placements.Of(t.Keyspace); len(lost) > 0 && p != nil {
				l.Intact[t.ID] = ops.spansOf(ops.ownRanges(p).Without(token.Union(ops.opts.Partitioner, lost...)))
			}
		}
	}
	return l
}

// addDebts adds to a layout who owes rows, and which rows this node owes.
func (ops *Service) addDebts(l *operations.Layout, s *ringview.State) {
	l.Debtors, l.Held = map[string][]schema.UUID{}, map[string][]operations.Span{}
	for name, debts := range s.Meta.Debts {
		p := s.Placements.Of(name)
		if p == nil || !s.Meta.Debts.Any(name, metadata.Owed, metadata.Doubtful) {
			continue
		}
		l.Owed = append(l.Owed, name)
		if owed := s.Meta.Held(ops.opts.Self.ID, name, metadata.Owed); len(owed) > 0 {
			l.Held[name] = ops.spansOf(token.Union(ops.opts.Partitioner, slices.Concat(ops.ownRanges(p), owed)...))
		}
		if s.Meta.Debts.Any(name, metadata.Doubtful) {
			continue
		}
		for _, d := range debts {
			if d.Stage == metadata.Owed {
				l.Debtors[name] = append(l.Debtors[name], d.Holder)
			}
		}
	}
}

// ownRanges returns the token ranges whose reads this node serves.
func (ops *Service) ownRanges(p *ring.Placement) token.Ranges {
	return rangesOf(p, ops.opts.Self.ID, ops.opts.Partitioner)
}

func rangesOf(p *ring.Placement, host schema.UUID, by token.Partitioner) token.Ranges {
	return rangesWhere(p, by, func(s ring.Span) bool { return ring.Has(s.Replicas, host) })
}

// rangesWhere returns the ranges of those spans of a placement that meet a condition.
func rangesWhere(p *ring.Placement, by token.Partitioner, wanted func(ring.Span) bool) token.Ranges {
	var found []token.Range
	for _, s := range p.Spans() {
		if r := s.Range(by); r.Start != r.End && wanted(s) { // equal ends would mean the whole ring
			found = append(found, r)
		}
	}
	return token.Union(by, found...)
}

// spansOf converts token ranges to their form in the admin API.
func (ops *Service) spansOf(ranges token.Ranges) []operations.Span {
	by := ops.opts.Partitioner
	return sliceutil.Map(ranges, func(r token.Range) (span operations.Span) {
		if r.Start != by.Min() {
			span.Start = new(by.Format(r.Start))
		}
		if r.End != by.Max() {
			span.End = new(by.Format(r.End))
		}
		return span
	})
}

func (ops *Service) ownSpans(p *ring.Placement) []operations.Span {
	return operations.SpansOf(p, ops.opts.Self.ID, ops.opts.Partitioner)
}

// checkBackupTool refuses to give the decrypted files of a backup to a tool that knows nothing of encryption, and would store them in plain
// text without asking the operator. Tools do not send their version. But every tool that demands --encrypt or --plain also holds its
// snapshot, and no earlier tool does.
func (ops *Service) checkBackupTool(tag string) error {
	if ops.opts.Encryption.Encrypts() && strings.HasPrefix(tag, operations.BackupTagPrefix) && !ops.opts.Engine.Snapshots().IsHeld(tag) {
		return operations.Refused("this node encrypts its files, and the backup might be plain: run helenus backup of this node's version, " +
			"with --encrypt or --plain. If you did, the backup has lost contact with this node for a while: run it again")
	}
	return nil
}

// SnapshotSSTables implements admin.Archiver.
func (ops *Service) SnapshotSSTables(tag string) (operations.SSTables, error) {
	out := operations.SSTables{Tables: []operations.TableContent{}}
	if err := ops.checkBackupTool(tag); err != nil {
		return out, err
	}
	all, err := ops.opts.Engine.Snapshots().Tagged(tag)
	if err != nil {
		return out, err
	}
	for _, s := range all {
		if t := ops.opts.Cluster.Schema().ByID.At(s.ID); s.Tag != tag || t != nil && t.View != nil {
			continue
		}
		list, err := ops.opts.Engine.Snapshots().SSTables(&s)
		if err != nil {
			return out, operations.Failed("snapshot %s of %s.%s is no longer whole: %v", tag, s.Keyspace, s.Table, err)
		}
		content := operations.TableContent{TableID: s.ID}
		for _, x := range list {
			content.SSTables = append(content.SSTables, x.Descriptor.String())
			out.SSTables = append(out.SSTables, operations.SSTable{
				Keyspace: s.Keyspace, Table: s.Table, TableID: s.ID, Name: x.Descriptor.String(), Fingerprint: x.Fingerprint, Sizes: x.Sizes,
				ByColumn: x.ByColumn,
			})
		}
		out.Tables = append(out.Tables, content)
	}
	return out, nil
}

// HoldSnapshot implements admin.Archiver.
func (ops *Service) HoldSnapshot(tag string, d time.Duration) {
	ops.opts.Engine.Snapshots().Hold(tag, d)
}

// HoldTransactions implements admin.Archiver.
func (ops *Service) HoldTransactions(ctx context.Context, h operations.Hold) error {
	// A node that waits for its turn to join has no rows.
	absent := slices.DeleteFunc(ops.opts.Cluster.Metadata().Queued(), ops.opts.Cluster.Alive)
	switch {
	// The cluster has never had transactions, so other nodes may run a version that does not know this request.
	case !ops.opts.Cluster.HasTransactions():
		return nil
	case h.Seconds == 0:
		return ops.opts.Replica.Voter().Release(ctx, ops.opts.Coordinator, h.ID, absent...)
	}
	return ops.opts.Replica.Voter().Hold(ctx, ops.opts.Coordinator, h.ID, time.Duration(h.Seconds)*time.Second, absent...)
}

// OpenSnapshotFile implements admin.Archiver.
func (ops *Service) OpenSnapshotFile(a operations.SnapshotFile) (io.ReadCloser, int64, error) {
	if err := ops.checkBackupTool(a.Tag); err != nil {
		return nil, 0, err
	}
	f, err := ops.opts.Engine.Snapshots().OpenFile(a.Keyspace, a.Table, a.TableID, a.Tag, a.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, operations.Failed("snapshot %s of %s.%s has been cleared or has expired, so its backup cannot be continued: make a new one", a.Tag, a.Keyspace, a.Table)
	}
	if err != nil {
		return nil, 0, err
	}
	size, err := f.Size()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return struct {
		io.Reader
		io.Closer
	}{bufio.NewReaderSize(io.NewSectionReader(f, 0, size), int(min(size, vfs.BulkRead))), f}, size, nil
}

// restoreStaging returns the target table of a restore, and the staging area that collects the restore's files. If the table is truncated
// or the node's ranges change, the restore gets a new staging area and begins again.
func (ops *Service) restoreStaging(r operations.RestoreTarget) (*schema.Table, *transfer.Staging, error) {
	ops.lastRestoreStep.Store(new(time.Now()))
	s := ops.opts.Cluster.State()
	t := s.Snapshot.ByID.At(r.TableID)
	if t == nil {
		return nil, nil, operations.Refused("table %s does not exist", r.TableID)
	}
	if mayMove(&s.Meta.Motion, t.Keyspace) || r.Spans != operations.HashSpans(ops.ownSpans(s.Placements.Of(t.Keyspace))) {
		return nil, nil, operations.Failed("the replicas of keyspace %s have changed during the restore", t.Keyspace)
	}
	area, err := ops.opts.Engine.Transfers().Staging(t.ID, r.Backup, r.Spans, ops.opts.Events.EmptiedAt(t.ID))
	if errors.Is(err, storage.ErrUnknownTable) {
		err = transfer.ErrDiscarded
	}
	return t, area, err
}

// mayMove reports whether a move that is under way or waiting can change the replicas of a keyspace. A new replication of another keyspace
// cannot. A young ring makes such a move by itself, for its roles.
func mayMove(m *metadata.Motion, keyspace string) bool {
	changesRing := func(move *metadata.Move) bool { return move.Kind != metadata.Replicating }
	return m.Placed[keyspace] != nil || len(m.Lost) > 0 || slices.ContainsFunc(m.Moves, changesRing)
}

// Stage implements admin.Archiver.
func (ops *Service) Stage(f operations.StagedFile, size int64, r io.Reader) error {
	_, area, err := ops.restoreStaging(f.RestoreTarget)
	if err != nil {
		return err
	}
	return area.Put(f.Name, size, r)
}

// Restore implements admin.Archiver.
func (ops *Service) Restore(ctx context.Context, r operations.RestoreStep) (state operations.RestoreState, err error) {
	t, area, err := ops.restoreStaging(r.RestoreTarget)
	if err != nil {
		return state, err
	}
	if r.Step != operations.RestoreTally && r.Step != operations.RestoreEnd {
		end, err := ops.opts.Bar.BeginRestore(t.Keyspace, t.ID, r.Backup)
		if err != nil {
			return state, err
		}
		defer end()
	}
	switch r.Step {
	case operations.RestoreLook:
		state.Occupied, state.Begun = area.Occupied(), area.Begun()
	case operations.RestoreBegin:
		state.Staged, state.Imported, err = area.Begin(ctx)
		state.Largest = area.Largest()
	case operations.RestoreImport:
		var release func()
		if release, err = ops.opts.Members.HoldStreams(t); err != nil {
			return state, err
		}
		defer release()
		err = area.Import(ctx, func() error {
			_, err := ops.follow(ctx, restoreArrived, t)
			return err
		})
		if err != nil { // some files may be live all the same
			ops.followAll(restoreFailed, []*schema.Table{t})
		}
	case operations.RestoreEnd:
		err = area.End(ctx)
		ops.followAll(restoreEnded, []*schema.Table{t})
	case operations.RestoreTally:
		var all row.Tally
		all, err = ops.Tally(ctx, t, r.Now, max(r.Latest, row.LastExpiry))
		state.Partitions, state.Rows, state.Sum = all.Partitions, all.Rows, all.Sum
	default:
		err = operations.Argument("unknown step %q", r.Step)
	}
	return state, err
}

// A restore counts as abandoned when it has sent a table no file for abandonedAfter. The node looks for such restores soon after its
// start, and then at the interval abandonedEvery.
const abandonedAfter, abandonedEvery = 7 * 24 * time.Hour, 6 * time.Hour

// ExpireRestores removes the files of abandoned restores until the node ends.
func (ops *Service) ExpireRestores() {
	for wait := expireEvery; pulse.Sleep(ops.opts.Life, wait) == nil; wait = abandonedEvery {
		// The times of files cannot tell that a restore is running, if their file system has another clock.
		if last := ops.lastRestoreStep.Load(); last != nil && time.Since(*last) < time.Hour {
			continue
		}
		if err := ops.opts.Engine.Transfers().ExpireStaged(ops.opts.Clock.Earliest().Add(-abandonedAfter), ops.opts.Log); err != nil {
			ops.opts.Log.Error("Removal of the files of abandoned restores", slog.String("error", err.Error()))
		}
	}
}

// Tally counts this node's rows of a table, and computes their checksum. It includes only the rows that are live at the time "now".
// In the checksum, expiry times are capped at "latest". Both times are in Unix seconds.
func (ops *Service) Tally(ctx context.Context, t *schema.Table, now, latest int64) (all row.Tally, err error) {
	it, err := ops.opts.Engine.ReadAll(ctx, t.ID)
	if err == nil {
		err = row.EachTally(it, t, now, latest, all.Add)
	}
	return all, err
}
