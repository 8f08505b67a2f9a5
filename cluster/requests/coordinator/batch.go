package coordinator

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
)

// WriteLogged applies a logged batch, which may span keyspaces. If any mutation is applied, all eventually are. The
// batch is first stored on two other nodes, which replay it unless this node reports completion.
//
// Source: org.apache.cassandra.service.StorageProxy.mutateAtomically, batchlog.BatchlogManager.
func (c *Coordinator) WriteLogged(ms []request.Mutation, cl cql.Consistency) error {
	return wait(func(done func(error)) { c.StartLogged(ms, cl, done) })
}

// StartLogged is the asynchronous form of WriteLogged.
func (c *Coordinator) StartLogged(ms []request.Mutation, cl cql.Consistency, done func(error)) {
	var topology *ring.Topology
	for i := range ms {
		p := c.cluster.Placement(ms[i].Table)
		if p == nil {
			done(cql.Invalidf("keyspace %s does not exist", ms[i].Table.Keyspace))
			return
		}
		topology = p.Topology
	}
	keepers, spares, level, err := c.keepers(topology, cl)
	if err != nil {
		done(err)
		return
	}
	if err := cmp.Or(c.SufficientForAll(ms, cl), c.checkWrite(ms)); err != nil {
		done(err)
		return
	}
	ms = request.Clone(ms)
	made := c.made()
	b := &batch{c: c, id: c.chance.NewID()}
	b.store(request.EncodeMutations(nil, ms), keepers, spares, level, func(err error) {
		if err != nil {
			done(err)
			return
		}
		c.writeAll(ms, cl, made, func(err error) {
			if err == nil {
				b.remove()
			}
			done(err)
		})
	})
}

// writeAll writes the mutations of a logged batch, which may belong to several keyspaces, to their replicas.
func (c *Coordinator) writeAll(ms []request.Mutation, cl cql.Consistency, made time.Time, done func(error)) {
	var parts [][]request.Mutation
	for start := 0; start < len(ms); {
		end := start + 1
		for end < len(ms) && ms[end].Table.Keyspace == ms[start].Table.Keyspace {
			end++
		}
		parts = append(parts, ms[start:end])
		start = end
	}
	all := &joined{errs: make([]error, len(parts)), left: len(parts), done: done, partly: func(err error) error { return c.PartlyApplied(err, cl, cql.WriteBatch) }}
	for i, part := range parts {
		c.startWrites(c.cluster.Placement(part[0].Table), part, cl, cql.WriteBatch, made, func(err error) { all.end(i, err) })
	}
}

// This method chooses the keepers, which are the nodes that store a logged batch before it is applied. It also returns the consistency
// level for storing the batch. In a data center of one or two nodes, all nodes are chosen, whether they are up or down. In a larger data
// center the BatchlogStrategy chooses two other live nodes.
//
// The result "spares" lists the nodes to ask if a keeper fails or is silent: the remaining live nodes, followed by this node.
func (c *Coordinator) keepers(t *ring.Topology, cl cql.Consistency) (keepers, spares []*ring.Node, _ cql.Consistency, _ error) {
	var here, near, far []*ring.Node
	for _, n := range t.Nodes() {
		if n.DC != c.self.DC || (len(n.Tokens) == 0 && !c.isSelf(n)) { // TRUNCATE does without a node that waits to join
			continue
		}
		here = append(here, n)
		if !c.isSelf(n) && c.net.Alive(n) {
			if n.Rack == c.self.Rack {
				near = append(near, n)
			} else {
				far = append(far, n)
			}
		}
	}
	if len(here) <= 2 {
		if len(here) == 1 {
			return here, nil, cql.One, nil
		}
		return here, nil, cql.Two, nil
	}
	found := c.rankKeepers(near, far)
	switch {
	case len(found) >= 2:
		return found[:2:2], append(found[2:], c.self), cql.Two, nil
	case len(found) == 1:
		return found, nil, cql.One, nil
	// At the level ANY, the error says that two nodes are required and one is alive. That imitates Cassandra, which falls back to storing
	// the batch on this node alone, and then fails because it needs two nodes.
	case cl == cql.Any:
		return nil, nil, 0, cql.UnavailableError(cql.Two, "", 2, 1)
	}
	err := cql.UnavailableError(cql.Two, "", 2, 0)
	err.Message = "Cannot achieve consistency level TWO for batchlog in local DC, required:2, available:0"
	return nil, nil, 0, err
}

// BatchlogStrategy is the setting batchlog_endpoint_strategy. It chooses the nodes that store a logged batch before the batch is applied.
// Source: org.apache.cassandra.config.Config.BatchlogEndpointStrategy. Deviation: the default is DynamicRemote.
type BatchlogStrategy string

// The batchlog strategies. Each strategy chooses two nodes from different racks if it can. The zero value means DynamicRemote.
const (
	RandomRemote  BatchlogStrategy = "random_remote"  // random nodes, in other racks if possible
	PreferLocal   BatchlogStrategy = "prefer_local"   // a random node in this rack, and one in another rack
	DynamicRemote BatchlogStrategy = "dynamic_remote" // the fastest nodes, in other racks if possible
	Dynamic       BatchlogStrategy = "dynamic"        // the fastest nodes; one of them may be in this rack
)

// When nodes are chosen to store a logged batch, all nodes with a latency below evenMicros count as equally fast. The batches are spread
// over those nodes. The unit is microseconds.
const evenMicros = 2000

// rankKeepers orders the candidates for storing a logged batch, best first, according to the BatchlogStrategy. The list "near" holds the
// live nodes in this node's rack, and the list "far" holds the live nodes in other racks.
func (c *Coordinator) rankKeepers(near, far []*ring.Node) []*ring.Node {
	slowness := func(n *ring.Node) int { return bucket(c.speeds.of(n.ID).micros.Load() / evenMicros) }
	rank := func(list []*ring.Node) []*ring.Node {
		for i := len(list) - 1; i > 0; i-- {
			j := c.chance.Random(int64(i + 1))
			list[i], list[j] = list[j], list[i]
		}
		if c.batchlog != RandomRemote && c.batchlog != PreferLocal {
			slices.SortStableFunc(list, func(a, b *ring.Node) int { return cmp.Compare(slowness(a), slowness(b)) })
		}
		return list
	}
	near, far = rank(near), twoRacksFirst(rank(far))
	switch {
	case len(near) > 0 && c.batchlog == PreferLocal:
		return slices.Concat(near[:1], far, near[1:])
	case len(near) > 0 && c.batchlog == Dynamic:
		return append(twoRacksFirst(rank(append(far, near[0]))), near[1:]...)
	}
	return append(far, near...)
}

// twoRacksFirst reorders ranked nodes so that the first two are in different racks, if possible. It moves the best node of another rack to
// the second position.
func twoRacksFirst(nodes []*ring.Node) []*ring.Node {
	if i := slices.IndexFunc(nodes, func(n *ring.Node) bool { return n.Rack != nodes[0].Rack }); i > 1 {
		other := nodes[i]
		copy(nodes[2:], nodes[1:i])
		nodes[1] = other
	}
	return nodes
}

// This struct is the coordinator's state for one logged batch. The field "keepers" lists the nodes that store the batch in their batch
// logs.
type batch struct {
	c    *Coordinator
	id   schema.UUID
	body []byte // the id and the mutations

	keepers []*ring.Node

	mu   sync.Mutex // guards acks
	acks *Acks
}

// store sends the batch to the nodes that keep it in their batch logs. It calls "done" when as many nodes have stored the batch as there
// are keepers, or when the attempt has failed. Suspected nodes are asked last.
func (b *batch) store(record []byte, keepers, spares []*ring.Node, level cql.Consistency, done func(error)) {
	nodes := slices.Concat(keepers, spares)
	if suspects := sliceutil.Filter(nodes, b.c.Suspect); suspects != nil {
		nodes = append(slices.DeleteFunc(nodes, func(n *ring.Node) bool { return slices.Contains(suspects, n) }), suspects...)
	}
	b.body, b.acks = append(b.id[:], record...), newCount(level, len(keepers), len(nodes))
	(&kOfN{c: b.c, nodes: nodes, need: len(keepers), patient: true, ask: b.ask, done: func(met bool, asked []*ring.Node) {
		switch b.keepers = asked; {
		case met:
			done(nil)
		case b.acks.Status() == Failed:
			done(b.acks.WriteFailure(cql.WriteBatchLog))
		default:
			done(b.acks.WriteTimeout(cql.WriteBatchLog))
		}
	}}).start()
}

// ask asks one node to store the batch in its batch log.
func (b *batch) ask(n *ring.Node, done func(error)) {
	end := func(err error) {
		if b.mu.Lock(); err == nil {
			b.acks.Ack(n)
		} else if !IsSilent(err) {
			b.acks.Fail(n, failure(n, err))
		}
		b.mu.Unlock()
		done(err)
	}
	if b.c.inline(n) && !b.c.syncsWrites {
		end(b.c.local.KeepBatch(b.id, b.body[len(b.id):]))
		return
	}
	m := messaging.Message{Verb: messaging.BatchStore, Body: b.body, Timeout: b.c.timeouts.Load().Write}
	begun := b.c.clock.Now()
	b.c.Call(n, m, func(_ []byte, err error) {
		b.c.speeds.add(n, b.c.clock.Now().Sub(begun), err)
		end(err)
	})
}

// This method asks the nodes that store the batch to delete it, because the batch has been applied. No lock is needed, because b.keepers
// no longer changes at this point.
func (b *batch) remove() {
	for _, n := range b.keepers {
		if b.c.inline(n) {
			_ = b.c.local.DropBatch(b.id) // on failure the batch is replayed, which is harmless
			continue
		}
		b.c.Call(n, messaging.Message{Verb: messaging.BatchRemove, Body: b.id[:], Timeout: b.c.timeouts.Load().Write}, nil)
	}
}

// KeptBatch is a batch in a node's batch log.
type KeptBatch struct {
	ID schema.UUID
	// Made and At both say when the node stored the batch. Made is read from the node's own counter (see Time.Count), and At from the
	// node's trusted clock.
	Made, At time.Time
	Record   []byte
}

// ReplayBatches applies the stored batches whose coordinators have not reported completion in time. Part of such a batch may already have
// been applied, so the replicas must not refuse the rest. They therefore use ApplyDecided instead of Apply.
func (c *Coordinator) ReplayBatches() error {
	replayer := *c
	replayer.replaying = true
	return c.local.Batches(2*c.timeouts.Load().Write, func(b KeptBatch) {
		id, made := b.ID, b.Made
		ms, err := request.DecodeMutations(b.Record, c.cluster.Table)
		defer c.Depart().Add(-1)
		if slices.ContainsFunc(ms, func(m request.Mutation) bool { return m.Table != nil && c.Truncating(m.Table.ID) }) {
			// The batch is skipped while a TRUNCATE is under way. The next replay can tell whether the truncation has made the batch
			// obsolete.
			return
		}
		known := ms[:0]
		for _, m := range ms {
			if m.Table != nil && c.cluster.Placement(m.Table) != nil && made.UnixMilli() > c.store.TruncatedAt(m.Table.ID) && !c.outlived(m.Table, b.At) {
				known = append(known, m)
			}
		}
		if err != nil || len(known) == 0 {
			_ = c.local.DropBatch(id) // its tables were dropped or truncated
			return
		}
		drop := func(ok bool) {
			if ok {
				_ = c.local.DropBatch(id) // on failure it is replayed again
			}
		}
		replayer.writeAll(known, cql.All, made, func(err error) {
			if e, ok := errors.AsType[*cql.Error](err); ok && e.Code == cql.CodeWriteTimeout {
				c.hints.Save(drop) // the hints for replicas that did not answer must be on disk before the batch is dropped
				return
			}
			drop(err == nil)
		})
	})
}

// ReplayEvery is how often ReplayBatches should be called.
const ReplayEvery = 10 * time.Second

// This method reports whether a stored batch is too old to be replayed. Replaying an old batch could bring back deleted rows, because
// their tombstones may have been purged.
//
// A batch is too old if its age exceeds both gc_grace_seconds and one hour. It is also too old if some node may have purged tombstones
// that are newer than the batch. The test for purged tombstones is skipped if the table's gc_grace_seconds is 0.
func (c *Coordinator) outlived(t *schema.Table, made time.Time) bool {
	return c.time.Trusted().Sub(made) > max(time.Duration(t.Options.GCGraceSeconds)*time.Second, time.Hour) ||
		t.Options.GCGraceSeconds > 0 && made.Unix() < c.store.Purged(t)
}
