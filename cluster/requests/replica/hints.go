package replica

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
)

// HintEnv implements hint.Env for a node's hint.Keeper. It takes its time from the node's monotonic counter (see package clock), and
// removes outdated mutations from each hint before sending it.
//
// Only the sender can tell whether a hint is older than a truncation, because both times come from the sender's counter. The body of a
// SiftedHint message has the format of a stored hint, but begins with the hint's age in milliseconds instead of its time.
type HintEnv struct {
	hint.Env
	Count func() int64
	// Node returns the node's replica and coordinator. Both are nil until the node's data are open.
	Node func() (*Replica, *coordinator.Coordinator)
}

// Now implements hint.Env.
func (e HintEnv) Now() time.Time { return time.UnixMicro(e.Count()) }

// Call implements hint.Env. It fails while the node cannot know whether the hint is still valid, so that the hint.Keeper tries again
// later.
func (e HintEnv) Call(to netip.AddrPort, m messaging.Message, done func([]byte, error)) {
	end := func(err error) { e.AfterFunc(0, func() { done(nil, err) }) }
	r, c := e.Node()
	if r == nil || r.gaps.Outdated() {
		end(errNotYet)
		return
	}
	flying := c.Depart()
	defer flying.Add(-1)
	made, ms, err := r.decodeHint(m.Body)
	if err != nil || slices.ContainsFunc(ms, func(m request.Mutation) bool { return c.Truncating(m.Table.ID) }) {
		end(cmp.Or[error](err, errNotYet))
		return
	}
	age := max(e.Count()/1000-made, 0)
	if slices.ContainsFunc(ms, func(m request.Mutation) bool { return outlived(m, age) }) {
		report := done
		done = func(b []byte, err error) { report(b, cmp.Or(err, hint.ErrExpired)) }
	}
	if ms = r.sift(ms, made, age); len(ms) == 0 {
		end(nil)
		return
	}
	if !to.IsValid() {
		var heir *ring.Node
		if p := r.cluster.Placement(ms[0].Table); p != nil && p.Other() == nil { // a running move may already have copied the range
			heir = sliceutil.Find(p.Replicas(ms[0].Token), r.alive)
		}
		if heir == nil {
			end(errNotYet)
			return
		}
		to, m.To = heir.Internode, heir.ID
	}
	m.Verb = messaging.SiftedHint
	m.Body = request.EncodeMutations(binary.LittleEndian.AppendUint64(nil, uint64(age)), ms)
	flying.Add(1)
	e.Env.Call(to, m, func(b []byte, err error) {
		r.noteDelivery(to, ms, err)
		done(b, err)
		flying.Add(-1)
	})
}

// noteDelivery updates the list of stuck writes after an attempt to deliver a hint. A hint is stuck if the target node refuses it, or if
// the hint is too large for a message. All later hints for that node wait until the stuck hint is delivered.
func (r *Replica) noteDelivery(to netip.AddrPort, ms []request.Mutation, err error) {
	refusal, refused := errors.AsType[*messaging.Failure](err)
	switch {
	case err == nil:
		r.stuck.Clear(stuck.Hint, ms[0].Table.ID, ms[0].Key)
	case errors.Is(err, messaging.ErrTooLarge), refused && refusal.Reason == cql.ReasonUnknown && *refusal != *errNotYet:
		r.stuck.Note(stuck.Hint, ms[0].Table, ms[0].Key, fmt.Errorf("node %v: %w", to, err))
	}
}

var errNotYet = &messaging.Failure{Text: "it is not known yet whether the hint is still valid"}

// decodeHint returns the number with which a hint begins, and the hint's mutations. That number, "head", is the hint's creation time or
// its age. The mutations of dropped tables are left out.
func (r *Replica) decodeHint(body hint.Body) (head int64, ms []request.Mutation, err error) {
	head, record, ok := body.Created()
	if !ok {
		return 0, nil, errEmpty
	}
	ms, err = request.DecodeMutations(record, r.cluster.Table)
	return head, slices.DeleteFunc(ms, func(m request.Mutation) bool { return m.Table == nil }), err
}

// sift removes outdated mutations from a hint. A mutation is outdated if the hint was made before the last truncation of the mutation's
// table. It is also outdated if the hint is older than gc_grace_seconds, because tombstones that cover the mutation may have been purged.
// The parameters "made" and "age" are the hint's creation time and age, in milliseconds. Source: org.apache.cassandra.hints.Hint.apply.
func (r *Replica) sift(ms []request.Mutation, made, age int64) []request.Mutation {
	return slices.DeleteFunc(ms, func(m request.Mutation) bool {
		return outlived(m, age) || made <= r.events.EmptiedAt(m.Table.ID)
	})
}

func outlived(m request.Mutation, age int64) bool {
	return age >= int64(m.Table.Options.GCGraceSeconds)*1000
}

// takeHint applies a hint from which the sender has already removed the outdated mutations.
func (r *Replica) takeHint(q *messaging.Request) (unsynced.Sync, error) {
	age, ms, err := r.decodeHint(q.Body)
	if err != nil {
		return nil, err
	}
	r.replaying.RLock()
	defer r.replaying.RUnlock()
	if slices.ContainsFunc(ms, func(m request.Mutation) bool { return r.cluster.Remade(m.Table.ID, q.Epoch) }) {
		// The table may have been dropped and created again, and the sender of the hint does not know that yet.
		return nil, errNotYet
	}
	return r.applyHint(ms, age)
}

// applyHint writes the mutations of a hint, which belong to one partition. The hint's age is given in milliseconds.
func (r *Replica) applyHint(ms []request.Mutation, age int64) (unsynced.Sync, error) {
	if len(ms) == 0 {
		return nil, nil
	}
	if p := r.cluster.Placement(ms[0].Table); p == nil || ring.Has(p.Writers(ms[0].Token), r.self.ID) {
		return r.ApplyDecided(stuck.Hint, ms)
	}
	// This node is no longer a replica of the partition. It stores the hint as a batch, which is replayed to the current replicas and
	// expires when the hint would.
	age = max(age, 0)
	made := r.clock.Count()/1000 - age
	for _, m := range ms {
		made = max(made, r.events.EmptiedAt(m.Table.ID)+1)
	}
	return r.ApplyDecided(stuck.Hint, []request.Mutation{r.batchRow(coordinator.KeptBatch{
		ID: r.env.NewID(), Made: time.UnixMilli(made), At: time.UnixMilli(r.clock.Trusted().UnixMilli() - age), Record: request.EncodeMutations(nil, ms),
	})})
}
