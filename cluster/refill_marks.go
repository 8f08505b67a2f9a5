package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/feature"
	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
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

// keepsMarks asks whether another node records its purges, and whether its version is too old for that.
func (rf *refillService) keepsMarks(ctx context.Context, x *ring.Node) (keeps, older bool, err error) {
	answer, err := callPeer(ctx, rf.net, x, messaging.Message{Verb: messaging.KeepsMarks, Timeout: rf.coord.Timeouts().Read})
	if err != nil && !messaging.Lacks(err, feature.PurgeMarks) {
		return false, false, err
	}
	return string(answer) == "true", len(answer) == 0, nil
}

// outlastOlderPeers raises the marks when the last node of an older version is upgraded or gone. Until then, such a node can purge the
// tombstone of any row that this node has.
func (rf *refillService) outlastOlderPeers() {
	open := sliceutil.Filter(rf.nodes(), func(x *ring.Node) bool { return x.ID != rf.self.ID })
	for pause := (backoff.Pause{First: time.Second, Most: time.Minute}); backoff.Sleep(rf.life, pause.Next()) == nil; {
		open = slices.DeleteFunc(open, func(x *ring.Node) bool {
			if x = rf.metadata().Node(x.ID); x == nil || !rf.alive(x) {
				return x == nil
			}
			_, older, err := rf.keepsMarks(rf.life, x)
			if older {
				_ = rf.events.NoteOlderPeer() // the record holds in memory, and the next round writes it again
			}
			return err == nil && !older
		})
		if len(open) == 0 && rf.events.EndOlderPeers(sliceutil.Filter(rf.engine.Tables(), hasMark)) == nil {
			return
		}
	}
}

// testify implements refill.Options.Testify. It asks all nodes that are up, because a former replica may have purged a tombstone before it
// handed the range over. But only the sources must answer.
func (rf *refillService) testify(ctx context.Context, t *schema.Table, sources []*ring.Node) (refill.Testimony, error) {
	s, p := rf.metadata(), rf.placementOf(t)
	if p == nil {
		return refill.Testimony{}, storage.ErrUnknownTable
	}
	mark, incomplete := row.NoTimestamp, s.Held(rf.self.ID, t.Keyspace, metadata.Owed)
	if rf.events.Records().HadOlderPeer() {
		mark = math.MaxInt64
	}
	common := func(x *ring.Node) token.Ranges {
		return p.Ranges(rf.opts.Partitioner, func(replicas []*ring.Node) bool { return ring.Has(replicas, x.ID) && ring.Has(replicas, rf.self.ID) })
	}
	for _, x := range rf.nodes() {
		switch peer := (&peerEvents{core: rf.core}); {
		case s.IsLost(x.ID):
			incomplete = append(incomplete, common(x)...)
		case ring.Has(sources, x.ID):
			theirs, err := peer.ask(ctx, x)
			keeps, _, failed := rf.keepsMarks(ctx, x)
			if err = cmp.Or(err, failed); err != nil {
				return refill.Testimony{}, fmt.Errorf("%v: %w", x.Internode, err)
			}
			if incomplete = append(incomplete, rf.events.IncompleteOn(theirs, t.ID, !keeps).Within(common(x))...); !keeps {
				mark = math.MaxInt64
			}
		case x.ID != rf.self.ID && rf.alive(x):
			_, _ = peer.ask(ctx, x)
		}
	}
	// The answers have raised this node's own mark.
	return refill.Testimony{Mark: max(mark, rf.events.Records().PurgeMark(t.ID)), Incomplete: token.Union(rf.opts.Partitioner, incomplete...)}, nil
}
