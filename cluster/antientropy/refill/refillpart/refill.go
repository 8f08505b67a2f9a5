// Package refillpart replaces a node's damaged SSTables, and connects package refill to the node, which fetches the lost rows.
package refillpart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/repair/repairpart"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents/peerevents"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos/ballots"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/topology/handover"
	"github.com/helenusdb/helenus/cluster/topology/mover"
	"github.com/helenusdb/helenus/cluster/topology/stream"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options name what a Service needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Meta        *metadata.Service
	Net         internode.Network
	Peers       *internode.Peers `nil:"on a standalone node"`
	Engine      *storage.Engine
	Store       *localdata.Store
	Coordinator *coordinator.Coordinator
	Gaps        *refill.Gaps
	Events      *tableevents.Log
	Ballots     *ballots.Fetcher
	// PlainFS is the file system without the node's wrappers.
	PlainFS vfs.FS

	Debts     *handover.Keeper
	MoverData *mover.Data
	Repairs   *repairpart.Service
	Salvager  *Salvager

	NewPeerEvents func() *peerevents.Fetcher

	// These values come from node.Options, which describes them.
	ChecksLogins bool
	Log          *slog.Logger
	Partitioner  token.Partitioner
	Restored     bool
}

// New returns a Service that fetches nothing until StartRefills is called.
func New(o Options) *Service {
	rf := &Service{opts: needs.All(o)}
	rf.Filler = rf.newFiller()
	return rf
}

// SalvagerOptions name what a Salvager needs.
type SalvagerOptions struct {
	Self    *ring.Node
	Cluster *ringview.View
	Gaps    *refill.Gaps

	Log         *slog.Logger
	Partitioner token.Partitioner
}

// NewSalvager returns a Salvager. It needs no engine yet, because the engine reports damage while it opens.
func NewSalvager(o SalvagerOptions) *Salvager {
	return &Salvager{opts: needs.All(o), found: make(chan struct{}, 1)}
}

// refillWait is how long a starting node waits while the rows that it has lost are fetched. After that it serves clients anyway, and other
// replicas answer for the missing rows.
const refillWait = 3 * time.Second

// Service finds out which rows this node has lost, and fetches them from other replicas. A gap is a token range of a table in which
// rows were lost. The salvager records the gaps, and the filler fetches their rows.
type Service struct {
	opts   Options
	Filler *refill.Filler
}

// newFiller creates the refill.Filler, which fetches the rows that this node has lost.
func (rf *Service) newFiller() *refill.Filler {
	return refill.NewFiller(refill.Options{
		Gaps: rf.opts.Gaps, Self: rf.opts.Self.ID, Engine: rf.opts.Engine, Coordinator: rf.opts.Coordinator,
		Alive: rf.opts.Cluster.Alive, Rejoin: rf.rejoin, Log: rf.opts.Log,
		Placement: rf.opts.Cluster.PlacementOf,
		Lost:      func(x *ring.Node) bool { return rf.opts.Cluster.Metadata().IsLost(x.ID) },
		Others:    func() refill.Others { return rf.opts.NewPeerEvents() },
		Testify:   rf.testify, Snapshot: rf.snapshot, NeedsConsent: rf.needsConsent,
		Refilled: func(ctx context.Context, t *schema.Table, done token.Ranges) error {
			return errors.Join(rf.opts.Repairs.Refilled(t), rf.opts.Debts.EndRegained(ctx, t.Keyspace, done))
		},
		Abandoned: func(ctx context.Context, t *schema.Table, ranges token.Ranges) error {
			return rf.opts.Debts.Doubt(ctx, t.Keyspace, ranges)
		},
	})
}

// needsConsent implements refill.Options.NeedsConsent. It reports whether an operator must agree before the node serves a table from an
// older copy of its data folder. Such a copy would bring back deleted rows and dropped roles. No consent is needed after a restore from a
// snapshot, because the operator has then asked for the old state.
func (rf *Service) needsConsent(t *schema.Table) bool {
	return !rf.opts.Restored && (!schema.IsSystem(t.Keyspace) || t.Keyspace == "system_auth" && rf.opts.ChecksLogins)
}

// AwaitRefill waits up to refillWait for lost rows to be fetched, so that a node with small losses starts with all its data.
func (rf *Service) AwaitRefill(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, refillWait)
	defer cancel()
	rf.Filler.Await(ctx)
}

// snapshot implements refill.Options.Snapshot. The snapshot never expires, because it may have the last copy of valid rows.
func (rf *Service) snapshot(ctx context.Context, t *schema.Table) error {
	tag, err := rf.opts.Store.KeepSnapshot(ctx, refill.SnapshotPrefix, "-"+t.Name, 0, t)
	rf.opts.Log.Warn("This node has old rows that the other replicas lack, and may have deleted and purged. It moves them into a snapshot",
		slog.String("table", t.Keyspace+"."+t.Name), slog.String("snapshot", tag))
	return err
}

// CloseRegained must be called before the node serves requests by a metadata state. A node that becomes the replica of its doubtful rows
// without a copy, as after nodetool assassinate, has missed their deletions. So it treats those ranges as if it had lost tombstones.
func (rf *Service) CloseRegained(s *metadata.State) {
	var gaps []refill.Gap
	for keyspace := range s.Debts {
		regained := rf.opts.Debts.Regained(s, keyspace)
		if len(regained) == 0 {
			continue
		}
		for _, t := range localdata.TablesOf(s.Schema, keyspace) {
			if ranges := regained.Without(rf.opts.Gaps.Of(t)); len(ranges) > 0 {
				gaps = append(gaps, refill.Gap{Table: t.ID, Ranges: ranges, Discards: true})
			}
		}
	}
	if len(gaps) == 0 {
		return
	}
	if err := rf.opts.Gaps.Lose(gaps...); err != nil {
		rf.opts.Log.Warn("Cannot record that this node must fetch the ranges which it has regained", slog.Any("reason", err))
		rf.opts.Gaps.LoseInMemory(gaps...) // the next start finds the ranges in the metadata again
	}
}

// rejoin updates a node after it was started from an older copy of its folder. It repeats the truncations, drops and cleanups that have
// happened since the copy was made.
func (rf *Service) rejoin(ctx context.Context) error {
	rf.opts.Engine.CounterIDs().ForgetAll() // the node may have led increments after the copy was made
	// A node without peers has nothing to catch up with. But the old copy of the folder may date from a time when the node was still
	// alone. So the node can be sure that it has no peers only after it has fetched the current metadata.
	relearning := rf.opts.Meta.Relearning()
	// The node applies fetched metadata in the background. Wait for that, or the node would still believe that it is the only replica.
	if rf.opts.Meta.Reapply(); len(rf.opts.Cluster.Nodes()) <= 1 {
		if relearning {
			return errors.New("it has yet to learn which other nodes there are")
		}
		return nil
	}
	late, cancel := context.WithTimeout(ctx, ringview.CatchUpTimeout)
	defer cancel()
	others, err := rf.fetchTableEvents(late)
	if err != nil {
		return err
	}
	if err := rf.opts.Meta.CatchUp(late, rf.opts.Cluster.Others()); err != nil {
		return fmt.Errorf("the cluster's metadata: %w", err)
	}
	for _, t := range rf.opts.Engine.Tables() {
		truncated, dropped := rf.opts.Events.MissedTruncation(t.ID), rf.opts.Events.MissedDrop(others, t.ID)
		if truncated == nil && dropped == nil {
			continue
		}
		rf.opts.Log.Warn("A table was truncated or dropped after this folder was copied, and is truncated now", slog.String("table", t.Keyspace+"."+t.Name))
		if err := localdata.UnlessDropped(rf.opts.Engine.Truncate(t.ID, nil)); err != nil {
			return err
		}
		if err := rf.opts.Events.NoteCaughtUp(rf.opts.Cluster.WithViews(t.ID), truncated, dropped); err != nil {
			return err
		}
	}
	return errors.Join(rf.opts.MoverData.Clean(ctx, rf.opts.Engine.Tables(), 0), rf.opts.Engine.Sync())
}

// errNoPeer means that this node needs to ask another node, and none is up.
var errNoPeer = errors.New("no other node is up: start one")

// fetchTableEvents asks the nodes that are up what was truncated, dropped and repaired.
func (rf *Service) fetchTableEvents(ctx context.Context) (heard []tableevents.Records, err error) {
	failed := errNoPeer
	for _, x := range rf.opts.Cluster.Nodes() {
		if x.ID == rf.opts.Self.ID || !rf.opts.Cluster.Alive(x) {
			continue
		}
		if theirs, err := rf.opts.NewPeerEvents().Ask(ctx, x); err != nil {
			failed = err
		} else {
			heard = append(heard, theirs)
		}
	}
	if len(heard) == 0 {
		return nil, failed
	}
	return heard, nil
}

// StartRefills begins to replace damaged SSTables and to fetch lost rows.
func (rf *Service) StartRefills() {
	rf.opts.Salvager.recall(rf.opts.Engine)
	rf.opts.Life.Go(func() { rf.Filler.Run(rf.opts.Life) })
	rf.opts.Life.Go(func() { rf.opts.Salvager.run(rf.opts.Life, rf.opts.Engine) })
	if rf.opts.Peers == nil {
		return
	}
	s := rf.opts.Cluster.Metadata()
	if err := errors.Join(rf.opts.Ballots.NoteBareJoin(), rf.opts.Events.NoteFirstStart(s.Generation, s.Epoch, s.Schema.Epoch)); err != nil {
		rf.opts.Log.Warn("Cannot record the node's first start", slog.Any("reason", err))
	}
	rf.opts.Life.Go(rf.keepPaxosSmall)
	rf.endOlderPeers()
	// Fetch the other nodes' records of truncations, drops and repairs. A node that was down needs the repair times to replay its batch
	// log, and a new node needs the truncations.
	rf.opts.Life.Go(func() {
		for _, err := rf.fetchTableEvents(rf.opts.Life); err != nil; _, err = rf.fetchTableEvents(rf.opts.Life) {
			if backoff.Sleep(rf.opts.Life, time.Second) != nil {
				return
			}
		}
	})
}

// TablesWithGaps returns the tables in which this node refuses some reads.
func (rf *Service) TablesWithGaps() []*schema.Table {
	if !rf.opts.Gaps.Any() {
		return nil
	}
	return sliceutil.Filter(rf.opts.Engine.Tables(), func(t *schema.Table) bool { return len(rf.opts.Gaps.Of(t)) > 0 })
}

// damagedTables returns the tables in which a node without peers has a damaged SSTable. A node with peers records a gap for it.
func (rf *Service) damagedTables() []*schema.Table {
	if rf.opts.Cluster.HasPeers() {
		return nil
	}
	return rf.opts.Engine.Damaged()
}

// sortedNames returns the names of tables with their keyspaces.
func sortedNames(tables []*schema.Table) []string {
	names := sliceutil.Map(tables, func(t *schema.Table) string { return t.Keyspace + "." + t.Name })
	slices.Sort(names)
	return slices.Compact(names)
}

// Facts returns what nodetool checkup shows of the refills.
func (rf *Service) Facts() checkup.Refills {
	f := checkup.Refills{Waits: rf.Filler.Waits(), Tables: sortedNames(rf.TablesWithGaps()), Damaged: sortedNames(rf.damagedTables())}
	all, _ := rf.opts.Engine.Snapshots().List() // a folder that cannot be listed must not hide the other facts
	for _, s := range all {
		if strings.HasPrefix(s.Tag, refill.SnapshotPrefix) {
			dir, _ := rf.opts.PlainFS.Abs(s.Dir())
			f.Snapshots = append(f.Snapshots, checkup.RefillSnapshot{Tag: s.Tag, Keyspace: s.Keyspace, Table: s.Table, Dir: cmp.Or(dir, s.Dir())})
		}
	}
	return f
}

// CheckNoGaps implements stream.Options.Whole.
func (rf *Service) CheckNoGaps(w stream.Want) error {
	if t := rf.opts.Cluster.Schema().ByID.At(w.Table); t != nil && len(rf.opts.Gaps.Of(t).Within(w.Ranges)) > 0 {
		return errors.New(strings.Join(rf.Filler.Waits(), " "))
	}
	return nil
}

// The node checks the SSTables of system.paxos every paxosLook, and rewrites the SSTables that are older than paxosAge. Otherwise expired
// Paxos state would stay on disk when conditional writes stop.
const (
	paxosLook = time.Hour
	paxosAge  = 24 * time.Hour
)

func (rf *Service) keepPaxosSmall() {
	for rf.opts.Engine.HasFiles() && backoff.Sleep(rf.opts.Life, paxosLook) == nil {
		err := rf.opts.Engine.Compactions().Rewrite(rf.opts.Life, localdata.PaxosID, 1,
			func(t *compaction.Table) bool { return time.Since(time.UnixMilli(t.CreationMs)) > paxosAge })
		if err != nil && rf.opts.Life.Err() == nil {
			rf.opts.Log.Warn("Expired Paxos state was not removed", slog.Any("reason", err))
		}
	}
}

// AddMetrics implements report.Metered.
func (rf *Service) AddMetrics(m *metrics.Node) {
	lost := sortedNames(slices.Concat(rf.TablesWithGaps(), rf.damagedTables()))
	m.Own("lost_rows_tables", "Tables in which this node has lost rows, and refuses reads of them.", int64(len(lost)))
}

// AddFacts implements report.Checked.
func (rf *Service) AddFacts(_ context.Context, _ time.Time, f *checkup.Facts) error {
	f.Refills = rf.Facts()
	return nil
}
