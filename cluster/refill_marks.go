package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/internal/refill"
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

// purging implements storage.Hooks.Purging.
func (rf *refillService) purging(t *schema.Table, timestamp int64) error {
	if !hasMark(t) {
		return nil
	}
	if t.Counter { // the tombstone of a counter also hides later increments
		timestamp = math.MaxInt64
	}
	return rf.events.NotePurge(rf.life, t.ID, timestamp)
}

// takeOver must be called after a version has run that keeps no purge marks. It also frees the records that such a version keeps instead.
func (rf *refillService) takeOver() error {
	err := rf.events.TakeOver(sliceutil.Filter(rf.engine.Tables(), hasMark))
	if hashes := schema.TableID("system", "transferred_ranges"); rf.engine.MaxTimestamp(hashes) != row.NoTimestamp {
		err = errors.Join(err, rf.engine.Truncate(hashes, nil))
	}
	return errors.Join(err, rf.engine.Sync(), rf.engine.Snapshots().Clear(func(s *snapshot.Snapshot) bool {
		return strings.HasPrefix(s.Tag, "unrepaired-import-") || s.Keyspace == "system" && s.Table == "transferred_ranges" && strings.HasPrefix(s.Tag, "truncated-")
	}))
}

// serveKeepsMarks handles messaging.KeepsMarks. A node without files purges its memtables without a record.
func (rf *refillService) serveKeepsMarks(_ *messaging.Request, reply func([]byte, error)) {
	if reply != nil {
		reply(strconv.AppendBool(nil, rf.engine.HasFiles()), nil)
	}
}

func (rf *refillService) keepsMarks(x *ring.Node) (keeps bool, err error) {
	done := make(chan error, 1)
	rf.net.Call(x.Internode, messaging.Message{Verb: messaging.KeepsMarks, To: x.ID, Timeout: rf.coord.Timeouts().Read}, func(b []byte, err error) {
		keeps = string(b) == "true"
		done <- err
	})
	if err := <-done; !messaging.IsUnserved(err) {
		return keeps, err
	}
	return false, nil
}

// testify implements refill.Options.Testify. It asks all nodes that are up, because a former replica may have purged a tombstone before it
// handed the range over. But only the sources must answer.
func (rf *refillService) testify(ctx context.Context, t *schema.Table, sources []*ring.Node) (refill.Testimony, error) {
	s, p := rf.metadata(), rf.placementOf(t)
	if p == nil {
		return refill.Testimony{}, storage.ErrUnknownTable
	}
	mark, incomplete := row.NoTimestamp, s.Held(rf.self.ID, t.Keyspace, metadata.Owed)
	for _, x := range rf.nodes() {
		common := p.Ranges(rf.opts.Partitioner, func(replicas []*ring.Node) bool { return ring.Has(replicas, x.ID) && ring.Has(replicas, rf.self.ID) })
		switch peer := (&peerEvents{core: rf.core}); {
		case s.IsLost(x.ID):
			incomplete = append(incomplete, common...)
		case ring.Has(sources, x.ID):
			theirs, err := peer.ask(ctx, x)
			keeps, failed := rf.keepsMarks(x)
			if err = cmp.Or(err, failed); err != nil {
				return refill.Testimony{}, fmt.Errorf("%v: %w", x.Internode, err)
			}
			if incomplete = append(incomplete, rf.events.IncompleteOn(theirs, t.ID, !keeps).Within(common)...); !keeps {
				mark = math.MaxInt64
			}
		case x.ID != rf.self.ID && rf.alive(x):
			_, _ = peer.ask(ctx, x)
		}
	}
	// The answers have raised this node's own mark.
	return refill.Testimony{Mark: max(mark, rf.events.Records().PurgeMark(t.ID)), Incomplete: token.Union(rf.opts.Partitioner, incomplete...)}, nil
}
