package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/transfer"
)

// Layout implements admin.Archiver.
func (ops *tableOps) Layout() admin.Layout {
	s := ops.state.Load()
	l := admin.Layout{
		Host: ops.self.ID, Cluster: s.cluster.Name, ClusterID: s.cluster.ID, Partitioner: s.cluster.Partitioner, Epoch: s.epoch,
		Moving: !s.meta.AtRest(), Spans: map[string][]admin.Span{}, LateExpiry: ops.folder.Version() >= format.V7,
		Encrypted: ops.encryption.Encrypts(),
		Migrating: s.meta.Migration.Keyspaces,
		Feeds:     sliceutil.Map(s.meta.Feeds, func(f *metadata.Feed) admin.SavedFeed { return feed.Save(s.meta, f) }),
	}
	for name := range s.meta.Debts {
		if s.meta.Debts.Any(name, metadata.Owed, metadata.Doubtful) {
			l.Owed = append(l.Owed, name)
		}
	}
	if len(l.Migrating) > 0 {
		l.Switched = new(s.meta.Migration.Phase == metadata.Deciding)
	}
	for _, x := range s.topology.Nodes() {
		if len(x.Tokens) > 0 {
			l.Nodes = append(l.Nodes, admin.LayoutNode{Host: x.ID, Address: x.Internode.Addr(), DC: x.DC, Up: ops.alive(x)})
		}
	}
	l.Schema = sliceutil.Append(l.Schema, s.snapshot.Changes(), func(c schema.Change) []byte { return schema.AppendChange(nil, c) })
	for name, p := range s.placements.All() {
		if !schema.IsOwnSystem(name) {
			l.Spans[name] = ops.ownSpans(p)
		}
	}
	return l
}

func (ops *tableOps) ownSpans(p *ring.Placement) []admin.Span {
	return SpansOf(p, ops.self.ID, ops.opts.Partitioner)
}

// SpansOf returns the token ranges that the given node replicates. Adjacent ranges are joined.
func SpansOf(p *ring.Placement, host schema.UUID, by token.Partitioner) (out []admin.Span) {
	joined := false
	for _, s := range p.Spans() {
		if !ring.Has(s.Replicas, host) {
			joined = false
			continue
		}
		var span admin.Span
		if !s.OpenStart {
			span.Start = new(by.Format(s.Start))
		}
		if !s.OpenEnd {
			span.End = new(by.Format(s.End))
		}
		if joined {
			out[len(out)-1].End = span.End
		} else {
			out, joined = append(out, span), true
		}
	}
	return out
}

// checkBackupTool refuses to give the decrypted files of a backup to a tool that knows nothing of encryption, and would store them in plain
// text without asking the operator. Tools do not send their version. But every tool that demands --encrypt or --plain also holds its
// snapshot, and no earlier tool does.
func (ops *tableOps) checkBackupTool(tag string) error {
	if ops.encryption.Encrypts() && strings.HasPrefix(tag, admin.BackupTagPrefix) && !ops.engine.Snapshots().IsHeld(tag) {
		return admin.Refused("this node encrypts its files, and the backup might be plain: run helenus backup of this node's version, " +
			"with --encrypt or --plain. If you did, the backup has lost contact with this node for a while: run it again")
	}
	return nil
}

// SnapshotSSTables implements admin.Archiver.
func (ops *tableOps) SnapshotSSTables(tag string) (admin.SSTables, error) {
	out := admin.SSTables{Tables: []admin.TableContent{}}
	if err := ops.checkBackupTool(tag); err != nil {
		return out, err
	}
	all, err := ops.engine.Snapshots().Tagged(tag)
	if err != nil {
		return out, err
	}
	for _, s := range all {
		if t := ops.Schema().ByID.At(s.ID); s.Tag != tag || t != nil && t.View != nil {
			continue
		}
		list, err := ops.engine.Snapshots().SSTables(&s)
		if err != nil {
			return out, admin.Failed("snapshot %s of %s.%s is no longer whole: %v", tag, s.Keyspace, s.Table, err)
		}
		content := admin.TableContent{TableID: s.ID}
		for _, x := range list {
			content.SSTables = append(content.SSTables, x.Descriptor.String())
			out.SSTables = append(out.SSTables, admin.SSTable{
				Keyspace: s.Keyspace, Table: s.Table, TableID: s.ID, Name: x.Descriptor.String(), Fingerprint: x.Fingerprint, Sizes: x.Sizes,
			})
		}
		out.Tables = append(out.Tables, content)
	}
	return out, nil
}

// HoldSnapshot implements admin.Archiver.
func (ops *tableOps) HoldSnapshot(tag string, d time.Duration) { ops.engine.Snapshots().Hold(tag, d) }

// HoldTransactions implements admin.Archiver.
func (ops *tableOps) HoldTransactions(ctx context.Context, h admin.Hold) error {
	switch {
	// The cluster has never had transactions, so other nodes may run a version that does not know this request.
	case !ops.hasTransactions():
		return nil
	case h.Seconds == 0:
		return ops.replica.Voter().Release(ctx, ops.coord, h.ID)
	}
	return ops.replica.Voter().Hold(ctx, ops.coord, h.ID, time.Duration(h.Seconds)*time.Second)
}

// OpenSnapshotFile implements admin.Archiver.
func (ops *tableOps) OpenSnapshotFile(a admin.SnapshotFile) (io.ReadCloser, int64, error) {
	if err := ops.checkBackupTool(a.Tag); err != nil {
		return nil, 0, err
	}
	f, err := ops.engine.Snapshots().OpenFile(a.Keyspace, a.Table, a.TableID, a.Tag, a.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, admin.Failed("snapshot %s of %s.%s has been cleared or has expired, so its backup cannot be continued: make a new one", a.Tag, a.Keyspace, a.Table)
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
	}{io.NewSectionReader(f, 0, size), f}, size, nil
}

// restoreStaging returns the target table of a restore, and the staging area that collects the restore's files. If the table is truncated
// or the node's ranges change, the restore gets a new staging area and begins again.
func (ops *tableOps) restoreStaging(r admin.RestoreTarget) (*schema.Table, *transfer.Staging, error) {
	s := ops.state.Load()
	t := s.snapshot.ByID.At(r.TableID)
	if t == nil {
		return nil, nil, admin.Refused("table %s does not exist", r.TableID)
	}
	if !s.meta.AtRest() || r.Spans != admin.HashSpans(ops.ownSpans(s.placements.Of(t.Keyspace))) {
		return nil, nil, admin.Failed("the replicas of keyspace %s have changed during the restore", t.Keyspace)
	}
	area, err := ops.engine.Transfers().Staging(t.ID, r.Backup, fmt.Sprintf("%s_%d", r.Spans, ops.events.EmptiedAt(t.ID)))
	if errors.Is(err, storage.ErrUnknownTable) {
		err = transfer.ErrDiscarded
	}
	return t, area, err
}

// Stage implements admin.Archiver.
func (ops *tableOps) Stage(f admin.StagedFile, size int64, r io.Reader) error {
	_, area, err := ops.restoreStaging(f.RestoreTarget)
	if err != nil {
		return err
	}
	return area.Put(f.Name, size, r)
}

// Restore implements admin.Archiver.
func (ops *tableOps) Restore(ctx context.Context, r admin.RestoreStep) (state admin.RestoreState, err error) {
	t, area, err := ops.restoreStaging(r.RestoreTarget)
	if err != nil {
		return state, err
	}
	if r.Step != admin.RestoreTally && r.Step != admin.RestoreEnd {
		end, err := ops.beginRestore(t.Keyspace, t.ID, r.Backup)
		if err != nil {
			return state, err
		}
		defer end()
	}
	switch r.Step {
	case admin.RestoreLook:
		state.Occupied = ops.engine.Holds(t.ID) && !area.Begun()
	case admin.RestoreBegin:
		state.Staged, state.Imported, err = area.Begin(ctx)
	case admin.RestoreImport:
		var release func()
		if release, err = ops.members.holdStreams(t); err != nil {
			return state, err
		}
		defer release()
		err = area.Import(ctx, func() error { return ops.views.refillViews(ctx, t) })
		ops.replica.Voter().Distrust()
	case admin.RestoreEnd:
		err = area.End(ctx)
	case admin.RestoreTally:
		var all row.Tally
		all, err = ops.tally(ctx, t, r.Now, max(r.Latest, row.LastExpiry))
		state.Partitions, state.Rows, state.Sum = all.Partitions, all.Rows, all.Sum
	default:
		err = admin.Argument("unknown step %q", r.Step)
	}
	return state, err
}

// This method counts this node's rows of a table, and computes their checksum. It includes only the rows that are live at the time "now".
// In the checksum, expiry times are capped at "latest". Both times are in Unix seconds.
func (ops *tableOps) tally(ctx context.Context, t *schema.Table, now, latest int64) (all row.Tally, err error) {
	it, err := ops.engine.ReadAll(ctx, t.ID)
	if err == nil {
		err = row.EachTally(it, t, now, latest, all.Add)
	}
	return all, err
}
