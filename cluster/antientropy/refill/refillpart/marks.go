package refillpart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/snapshot"
)

// This file records what a node has purged, and collects those records for a replica that has lost tombstones.

// hasMark reports whether a table can be replicated, and so needs a purge mark.
func hasMark(t *schema.Table) bool {
	return !t.Virtual && t.Keyspace != "system" && t.Keyspace != "system_schema"
}

// NotePurge raises the purge mark of a table, for storage.Hooks.Purging.
func NotePurge(ctx context.Context, events *tableevents.Log, t *schema.Table, timestamp int64) error {
	if !hasMark(t) {
		return nil
	}
	if t.Counter { // the tombstone of a counter also hides later increments
		timestamp = math.MaxInt64
	}
	return events.NotePurge(ctx, t.ID, timestamp)
}

// TakeOver must be called after a version has run that keeps no purge marks. It also frees the records that such a version keeps instead.
func (rf *Service) TakeOver() error {
	err := rf.opts.Events.TakeOver(sliceutil.Filter(rf.opts.Engine.Tables(), hasMark))
	if hashes := schema.TableID("system", "transferred_ranges"); rf.opts.Engine.MaxTimestamp(hashes) != row.NoTimestamp {
		err = errors.Join(err, rf.opts.Engine.Truncate(hashes, nil))
	}
	return errors.Join(err, rf.opts.Engine.Sync(), rf.opts.Engine.Snapshots().Clear(func(s *snapshot.Snapshot) bool {
		return strings.HasPrefix(s.Tag, "unrepaired-import-") || s.Keyspace == "system" && s.Table == "transferred_ranges" && strings.HasPrefix(s.Tag, "truncated-")
	}))
}

// ServeKeepsMarks handles messaging.KeepsMarks. A node without files purges its memtables without a record.
func (rf *Service) ServeKeepsMarks(_ *messaging.Request, reply func([]byte, error)) {
	if reply != nil {
		reply(strconv.AppendBool(nil, rf.opts.Engine.HasFiles()), nil)
	}
}

// keepsMarks asks whether another node records its purges.
func (rf *Service) keepsMarks(ctx context.Context, x *ring.Node) (bool, error) {
	answer, err := internode.Call(ctx, rf.opts.Net, x, messaging.Message{Verb: messaging.KeepsMarks, Timeout: rf.opts.Coordinator.Timeouts().Read})
	return string(answer) == "true", err
}

// endOlderPeers raises the marks if the folder records that this node has run beside a version without marks. Such a node could purge the
// tombstone of any row that this node has. If the marks cannot be stored, the record stays until the next start.
func (rf *Service) endOlderPeers() {
	if err := rf.opts.Events.EndOlderPeers(sliceutil.Filter(rf.opts.Engine.Tables(), hasMark)); err != nil {
		rf.opts.Log.Warn("Cannot record what an earlier version may have purged", slog.Any("reason", err))
	}
}

// testify implements refill.Options.Testify. It asks all nodes that are up, because a former replica may have purged a tombstone before it
// handed the range over. But only the sources must answer.
func (rf *Service) testify(ctx context.Context, t *schema.Table, sources []*ring.Node) (refill.Testimony, error) {
	s, p := rf.opts.Cluster.Metadata(), rf.opts.Cluster.PlacementOf(t)
	if p == nil {
		return refill.Testimony{}, storage.ErrUnknownTable
	}
	mark, incomplete := row.NoTimestamp, s.Held(rf.opts.Self.ID, t.Keyspace, metadata.Owed)
	if rf.opts.Events.Records().HadOlderPeer() {
		mark = math.MaxInt64
	}
	common := func(x *ring.Node) token.Ranges {
		return p.Ranges(rf.opts.Partitioner, func(replicas []*ring.Node) bool {
			return ring.Has(replicas, x.ID) && ring.Has(replicas, rf.opts.Self.ID)
		})
	}
	for _, x := range rf.opts.Cluster.Nodes() {
		switch peer := rf.opts.NewPeerEvents(); {
		case s.IsLost(x.ID):
			incomplete = append(incomplete, common(x)...)
		case ring.Has(sources, x.ID):
			theirs, err := peer.Ask(ctx, x)
			keeps, failed := rf.keepsMarks(ctx, x)
			if err = cmp.Or(err, failed); err != nil {
				return refill.Testimony{}, fmt.Errorf("%v: %w", x.Internode, err)
			}
			if incomplete = append(incomplete, rf.opts.Events.IncompleteOn(theirs, t.ID, !keeps).Within(common(x))...); !keeps {
				mark = math.MaxInt64
			}
		case x.ID != rf.opts.Self.ID && rf.opts.Cluster.Alive(x):
			_, _ = peer.Ask(ctx, x)
		}
	}
	// The answers have raised this node's own mark.
	return refill.Testimony{Mark: max(mark, rf.opts.Events.Records().PurgeMark(t.ID)), Incomplete: token.Union(rf.opts.Partitioner, incomplete...)}, nil
}
