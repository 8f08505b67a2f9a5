package coordinator

import (
	"fmt"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// readRepair carries out a blocking read repair. It merges the differing answers, and sends each replica the data that the replica lacks.
// The client sees the result only afterwards, so reads are monotonic. Tables with read_repair = 'NONE' are not written to.
//
// Source: org.apache.cassandra.service.reads.repair.BlockingReadRepair.
type readRepair struct {
	*block
	layout *row.Layout
	// nodes lists the replicas that have answered the read.
	nodes []*ring.Node
	done  func(*answer.Answer, error)

	mu sync.Mutex // guards the rest
	// answers[i] is the encoded answer of block.replicas[i]. It is nil if that replica has sent no rows.
	answers [][]byte
	// result is the merged answer. It is nil again when the read is over, because its memory may then be reused.
	result *answer.Answer
}

// start begins the read repair. It asks for data from the replicas that have sent only a digest, or from spares in their place.
func (m *readRepair) start() {
	m.c.repairs.Add(1)
	digested := sliceutil.Filter(m.nodes, func(n *ring.Node) bool { return m.answers[slices.Index(m.replicas, n)] == nil })
	(&kOfN{
		c: m.c, nodes: append(digested, m.replicasBut(m.nodes)...), need: m.need - (len(m.nodes) - len(digested)),
		ask: m.fetch, done: m.orTimeout(m.merge),
	}).start()
}

func (m *readRepair) replicasBut(some []*ring.Node) []*ring.Node {
	return sliceutil.Filter(m.replicas, func(n *ring.Node) bool { return !slices.Contains(some, n) })
}

func (m *readRepair) fetch(from *ring.Node, done func(error)) {
	m.c.ask(m.ctx, m.epoch, from, m.rd, AskData, func(reply []byte, err error) {
		if err == nil {
			m.mu.Lock()
			m.answers[slices.Index(m.replicas, from)] = reply
			m.mu.Unlock()
		}
		done(err)
	})
}

// orTimeout returns the callback for the end of a phase. It calls "next" if enough replicas have answered, and fails the read otherwise.
func (m *readRepair) orTimeout(next func()) func(bool, []*ring.Node) {
	return func(met bool, _ []*ring.Node) {
		m.mu.Lock()
		m.result = nil
		if m.mu.Unlock(); !met {
			m.done(nil, m.acks.ReadTimeout(true))
			return
		}
		next()
	}
}

// This method merges the replicas' answers into one. The result shares the answers' bytes, and is no larger than all answers together. So
// the memory that the request has reserved for the answers covers the result too.
func (m *readRepair) merged(answers []*answer.Answer) (*answer.Answer, error) {
	paid, sum := m.rd.Memory.Tab(), 0
	for _, a := range answers {
		sum += a.Paid.Mark()
		defer a.Paid.Close()
	}
	if err := paid.Take(sum); err != nil {
		return nil, err
	}
	merged, err := answer.Merge(m.layout, answers, m.rd.Reversed)
	if err == nil {
		merged.Paid = paid
	}
	return merged, err
}

// This method merges the answers and repairs stale replicas. The merged result must end up on as many replicas as the consistency level
// requires.
func (m *readRepair) merge() {
	var answers []*answer.Answer
	var from []*ring.Node
	m.mu.Lock()
	encoded := slices.Clone(m.answers)
	m.mu.Unlock()
	for i, b := range encoded {
		if b == nil {
			continue
		}
		a, err := answer.DecodeFor(m.rd.Memory, b, m.rd.Table)
		if err != nil {
			m.done(nil, fmt.Errorf("answer of %v: %w", m.replicas[i].Internode, err))
			return
		}
		answers, from = append(answers, a), append(from, m.replicas[i])
	}
	merged, err := m.merged(answers)
	defer m.c.Depart().Add(-1)
	if err != nil || m.rd.Table.Options.ReadRepair == "NONE" && !m.levels || m.c.RefuseCopy(m.rd.Table.ID, m.begun) != nil {
		m.done(merged, err)
		return
	}
	var stale []*ring.Node
	lacking := map[*ring.Node][]request.Mutation{}
	for i, a := range answers {
		if ms := answer.Diff(m.layout, merged, a, m.rd.Columns, m.rd.Reversed); len(ms) > 0 {
			stale, lacking[from[i]] = append(stale, from[i]), ms
		}
	}
	m.result = merged
	(&kOfN{
		c: m.c, nodes: append(stale, m.replicasBut(from)...), need: m.need - (len(from) - len(stale)), first: len(stale),
		ask:  func(to *ring.Node, done func(error)) { m.write(to, lacking[to], done) },
		done: m.orTimeout(func() { m.done(merged, nil) }),
	}).start()
}

// write sends a replica the mutations that it lacks. If they are nil, the replica was not part of the read, and gets the whole result in
// place of a replica that has failed or is silent. Source: BlockingPartitionRepair.maybeSendAdditionalWrites.
func (m *readRepair) write(to *ring.Node, ms []request.Mutation, done func(error)) {
	defer m.c.Depart().Add(-1)
	m.mu.Lock()
	if ms == nil && m.result != nil && m.c.RefuseCopy(m.rd.Table.ID, m.begun) == nil {
		ms = answer.Diff(m.layout, m.result, &answer.Answer{}, m.rd.Columns, m.rd.Reversed)
	}
	m.mu.Unlock()
	if ms == nil {
		done(errNotRepaired)
		return
	}
	m.c.writeRepair(to, m.epoch, ms, func(err error) {
		m.blame(to, err)
		done(err)
	})
}

// writeRepair sends a read repair to a replica, which may be this node. Until the callback "done" has returned, the repair counts among
// the running writes that a TRUNCATE waits for.
func (c *Coordinator) writeRepair(to *ring.Node, epoch uint64, ms []request.Mutation, done func(error)) {
	flying := c.Depart()
	end := func(_ []byte, err error) {
		defer flying.Add(-1)
		done(err)
	}
	if c.writesInline(to) {
		s, err := c.applyHere(epoch, ms, true)
		unsynced.Then(s, err, func(err error) { end(nil, err) })
		return
	}
	c.Call(to, messaging.Message{Verb: messaging.ReadRepair, Body: request.EncodeMutations(nil, ms), Timeout: c.timeouts.Load().Write, Epoch: epoch}, end)
}
