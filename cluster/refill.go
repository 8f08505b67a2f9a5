package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/checkup"
	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/stream"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
)

// refillWait is how long a starting node waits while the rows that it has lost are fetched. After that it serves clients anyway, and other
// replicas answer for the missing rows.
const refillWait = 3 * time.Second

// refillService finds out which rows this node has lost, and fetches them from other replicas. A gap is a token range of a table in which
// rows were lost. The salvager records the gaps, and the filler fetches their rows.
type refillService struct {
	*core
	members  *membership
	salvager *salvager
	// filler is set before the engine counts as open.
	filler *refill.Filler
}

func newRefillService(n *core, members *membership) *refillService {
	return &refillService{core: n, members: members, salvager: &salvager{core: n, found: make(chan struct{}, 1)}}
}

// newFiller creates the refill.Filler, which fetches the rows that this node has lost.
func (rf *refillService) newFiller(refilled func(*schema.Table) error) *refill.Filler {
	return refill.NewFiller(refill.Options{
		Gaps: rf.gaps, Self: rf.self.ID, Engine: rf.engine, Coordinator: rf.coord, Alive: rf.alive, Rejoin: rf.rejoin, Log: rf.opts.Log,
		Placement: rf.placementOf,
		Lost:      func(x *ring.Node) bool { return rf.metadata().IsLost(x.ID) },
		Others:    func() refill.Others { return &peerEvents{core: rf.core} },
		Testify:   rf.testify, Snapshot: rf.snapshot, NeedsConsent: rf.needsConsent,
		Refilled: func(ctx context.Context, t *schema.Table, done token.Ranges) error {
			return errors.Join(refilled(t), rf.members.debts.EndRegained(ctx, t.Keyspace, done))
		},
		Abandoned: func(ctx context.Context, t *schema.Table, ranges token.Ranges) error {
			return rf.members.debts.Doubt(ctx, t.Keyspace, ranges)
		},
	})
}

// needsConsent implements refill.Options.NeedsConsent. It reports whether an operator must agree before the node serves a table from an
// older copy of its data folder. Such a copy would bring back deleted rows and dropped roles. No consent is needed after a restore from a
// snapshot, because the operator has then asked for the old state.
func (rf *refillService) needsConsent(t *schema.Table) bool {
	return !rf.opts.Storage.Restored && (!schema.IsSystem(t.Keyspace) || t.Keyspace == "system_auth" && rf.opts.ChecksLogins)
}

// awaitRefill waits up to refillWait for lost rows to be fetched, so that a node with small losses starts with all its data.
func (rf *refillService) awaitRefill(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, refillWait)
	defer cancel()
	rf.filler.Await(ctx)
}

// snapshot implements refill.Options.Snapshot.
func (rf *refillService) snapshot(ctx context.Context, t *schema.Table) error {
	tag, err := rf.keepSnapshot(ctx, refill.SnapshotPrefix, "-"+t.Name, rf.opts.Snapshots.AutoTTL, t)
	rf.opts.Log.Warn("This node has old rows that the other replicas lack, and may have deleted and purged. It moves them into a snapshot",
		slog.String("table", t.Keyspace+"."+t.Name), slog.String("snapshot", tag))
	return err
}

// closeRegained must be called before the node serves requests by a metadata state. A node that becomes the replica of its doubtful rows
// without a copy, as after nodetool assassinate, has missed their deletions. So it treats those ranges as if it had lost tombstones.
func (rf *refillService) closeRegained(s *metadata.State) {
	var gaps []refill.Gap
	for keyspace := range s.Debts {
		regained := rf.members.debts.Regained(s, keyspace)
		if len(regained) == 0 {
			continue
		}
		for _, t := range tablesOf(s.Schema, keyspace) {
			if ranges := regained.Without(rf.gaps.Of(t)); len(ranges) > 0 {
				gaps = append(gaps, refill.Gap{Table: t.ID, Ranges: ranges, Discards: true})
			}
		}
	}
	if len(gaps) == 0 {
		return
	}
	if err := rf.gaps.Lose(gaps...); err != nil {
		rf.opts.Log.Warn("Cannot record that this node must fetch the ranges which it has regained", slog.Any("reason", err))
		rf.gaps.LoseInMemory(gaps...) // the next start finds the ranges in the metadata again
	}
}

// rejoin updates a node after it was started from an older copy of its folder. It repeats the truncations, drops and cleanups that have
// happened since the copy was made.
func (rf *refillService) rejoin(ctx context.Context) error {
	// A node without peers has nothing to catch up with. But the old copy of the folder may date from a time when the node was still
	// alone. So the node can be sure that it has no peers only after it has fetched the current metadata.
	relearning := rf.meta.Relearning()
	// The node applies fetched metadata in the background. Wait for that, or the node would still believe that it is the only replica.
	if rf.meta.Reapply(); len(rf.nodes()) <= 1 {
		if relearning {
			return errors.New("it has yet to learn which other nodes there are")
		}
		return nil
	}
	late, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	others, err := rf.fetchTableEvents(late)
	if err != nil {
		return err
	}
	if err := rf.meta.CatchUp(late, rf.others()); err != nil {
		return fmt.Errorf("the cluster's metadata: %w", err)
	}
	for _, t := range rf.engine.Tables() {
		truncated, dropped := rf.events.MissedTruncation(t.ID), rf.events.MissedDrop(others, t.ID)
		if truncated == nil && dropped == nil {
			continue
		}
		rf.opts.Log.Warn("A table was truncated or dropped after this folder was copied, and is truncated now", slog.String("table", t.Keyspace+"."+t.Name))
		if err := unlessDropped(rf.engine.Truncate(t.ID, nil)); err != nil {
			return err
		}
		if err := rf.events.NoteCaughtUp(rf.withViews(t.ID), truncated, dropped); err != nil {
			return err
		}
	}
	return errors.Join(rf.members.data.Clean(ctx, rf.engine.Tables(), 0), rf.engine.Sync())
}

// errNoPeer means that this node needs to ask another node, and none is up.
var errNoPeer = errors.New("no other node is up: start one")

// fetchTableEvents asks the nodes that are up what was truncated, dropped and repaired.
func (rf *refillService) fetchTableEvents(ctx context.Context) (heard []tableevents.Records, err error) {
	failed := errNoPeer
	for _, x := range rf.nodes() {
		if x.ID == rf.self.ID || !rf.alive(x) {
			continue
		}
		if theirs, err := (&peerEvents{core: rf.core}).ask(ctx, x); err != nil {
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

var paxosID = schema.TableID("system", "paxos")

// startRefills begins to replace damaged SSTables and to fetch lost rows.
func (rf *refillService) startRefills() {
	rf.background.Go(func() { rf.filler.Run(rf.life) })
	rf.background.Go(func() { rf.salvager.run(rf.life, rf.engine) })
	if rf.opts.Peers == nil {
		return
	}
	s := rf.metadata()
	if err := errors.Join(rf.noteBareJoin(), rf.events.NoteFirstStart(s.Generation, s.Epoch, s.Schema.Epoch)); err != nil {
		rf.opts.Log.Warn("Cannot record the node's first start", slog.Any("reason", err))
	}
	rf.background.Go(rf.keepPaxosSmall)
	rf.background.Go(rf.outlastOlderPeers)
	// Fetch the other nodes' records of truncations, drops and repairs. A node that was down needs the repair times to replay its batch
	// log, and a new node needs the truncations.
	rf.background.Go(func() {
		for _, err := rf.fetchTableEvents(rf.life); err != nil; _, err = rf.fetchTableEvents(rf.life) {
			if backoff.Sleep(rf.life, time.Second) != nil {
				return
			}
		}
	})
}

// tablesWithGaps returns the tables in which this node refuses some reads.
func (rf *refillService) tablesWithGaps() []*schema.Table {
	if !rf.gaps.Any() {
		return nil
	}
	return sliceutil.Filter(rf.engine.Tables(), func(t *schema.Table) bool { return len(rf.gaps.Of(t)) > 0 })
}

// facts returns what nodetool checkup shows of the refills.
func (rf *refillService) facts() checkup.Refills {
	f := checkup.Refills{Waits: rf.filler.Waits()}
	f.Tables = sliceutil.Map(rf.tablesWithGaps(), func(t *schema.Table) string { return t.Keyspace + "." + t.Name })
	slices.Sort(f.Tables)
	all, _ := rf.engine.Snapshots().List() // a folder that cannot be listed must not hide the other facts
	for _, s := range all {
		if strings.HasPrefix(s.Tag, refill.SnapshotPrefix) {
			dir, _ := rf.disks.plain.Abs(s.Dir())
			f.Snapshots = append(f.Snapshots, checkup.RefillSnapshot{Tag: s.Tag, Keyspace: s.Keyspace, Table: s.Table, Dir: cmp.Or(dir, s.Dir())})
		}
	}
	return f
}

// checkNoGaps implements stream.Options.Whole.
func (rf *refillService) checkNoGaps(w stream.Want) error {
	if t := rf.Schema().ByID.At(w.Table); t != nil && len(rf.gaps.Of(t).Within(w.Ranges)) > 0 {
		return errors.New(strings.Join(rf.filler.Waits(), " "))
	}
	return nil
}

// The node checks the SSTables of system.paxos every paxosLook, and rewrites the SSTables that are older than paxosAge. Otherwise expired
// Paxos state would stay on disk when conditional writes stop.
const (
	paxosLook = time.Hour
	paxosAge  = 24 * time.Hour
)

func (rf *refillService) keepPaxosSmall() {
	for rf.engine.HasFiles() && backoff.Sleep(rf.life, paxosLook) == nil {
		err := rf.engine.Compactions().Rewrite(rf.life, paxosID, 1, func(t *compaction.Table) bool { return time.Since(time.UnixMilli(t.CreationMs)) > paxosAge })
		if err != nil && rf.life.Err() == nil {
			rf.opts.Log.Warn("Expired Paxos state was not removed", slog.Any("reason", err))
		}
	}
}
