package coordinator

import (
	"fmt"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cluster/internal/stuck"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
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
	nodes  []*ring.Node
	// answers[i] is the encoded answer of nodes[i]. It is nil if that node has sent only a digest.
	answers [][]byte
	done    func(*answer.Answer, error)

	mu sync.Mutex // guards the rest
	// This is the number of pending requests in the current phase. A read repair has two phases: reading the missing answers, and writing
	// the repairs.
	left int
	// This is the number of further failures that the read can tolerate and still meet its consistency level.
	spare  int
	result *answer.Answer
	// This callback runs when the current phase has no pending request. The field is nil once the callback was called.
	next func()
	// standIns lists replicas that were not part of the read. Each of them was sent the whole result, in place of a replica that refused
	// its read repair.
	standIns []*ring.Node
}

// This method begins the read repair. It asks for data from the replicas that have sent only a digest.
func (m *readRepair) start() {
	m.c.repairs.Add(1)
	m.spare = len(m.nodes) - m.need
	m.await(m.merge)
	for i, n := range m.nodes {
		if m.answers[i] == nil {
			m.expect()
			m.c.ask(m.ctx, m.epoch, n, m.rd, AskData, func(reply []byte, err error) {
				m.mu.Lock()
				if err == nil {
					m.answers[i] = reply
				}
				m.mu.Unlock()
				m.end(err)
			})
		}
	}
	m.end(nil)
}

// This method starts a phase of the read repair. The callback "next" runs when all requests of the phase have ended, or when too many have
// failed. After sending the requests, the caller must call the method "end" once.
func (m *readRepair) await(next func()) { m.left, m.next = 1, next }

func (m *readRepair) expect() {
	m.mu.Lock()
	m.left++
	m.mu.Unlock()
}

func (m *readRepair) end(err error) {
	m.mu.Lock()
	if m.left--; err != nil {
		m.spare--
	}
	next := m.next
	switch {
	case next == nil || m.left > 0 && m.spare >= 0:
		next = nil
	case m.spare < 0:
		m.next = nil
		next = func() { m.done(nil, m.acks.ReadTimeout(true)) }
	default:
		m.next = nil
	}
	m.mu.Unlock()
	if next != nil {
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
	for i, b := range m.answers {
		if b == nil {
			continue
		}
		a, err := answer.DecodeFor(m.rd.Memory, b, m.rd.Table)
		if err != nil {
			m.done(nil, fmt.Errorf("answer of %v: %w", m.nodes[i].Internode, err))
			return
		}
		answers, from = append(answers, a), append(from, m.nodes[i])
	}
	merged, err := m.merged(answers)
	defer m.c.Depart().Add(-1)
	if err != nil || m.rd.Table.Options.ReadRepair == "NONE" && !m.levels || m.c.truncating(m.rd.Table.ID, m.begun) {
		m.done(merged, err)
		return
	}
	m.result = merged
	m.await(func() { m.done(m.result, nil) })
	for i, a := range answers {
		ms := answer.Diff(m.layout, merged, a, m.rd.Columns, m.rd.Reversed)
		if len(ms) == 0 {
			continue
		}
		m.expect()
		m.write(from[i], ms)
	}
	m.end(nil)
}

// This method sends a read repair to a replica. If that replica refuses the repair, the whole result is written instead to a replica that
// was not part of the read.
func (m *readRepair) write(to *ring.Node, ms []request.Mutation) {
	m.c.writeRepair(to, m.epoch, ms, func(err error) {
		if m.blame(to, err); !isRefusal(err) || !m.writeElsewhere() {
			m.end(err)
		}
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
	if c.isSelf(to) {
		end(nil, c.fenced(epoch, func() error { return c.local.ApplyDecided(stuck.BatchOrRepair, ms) }))
		return
	}
	c.call(to, messaging.Message{Verb: messaging.ReadRepair, Body: request.EncodeMutations(nil, ms), Timeout: c.timeouts.Load().Write, Epoch: epoch}, end)
}

// writeElsewhere sends the whole result of the read to a replica that was not part of the read. It reports whether it has sent the result.
// Source: BlockingPartitionRepair.maybeSendAdditionalWrites.
func (m *readRepair) writeElsewhere() bool {
	defer m.c.Depart().Add(-1)
	var ms []request.Mutation
	m.mu.Lock()
	i := slices.IndexFunc(m.replicas, func(n *ring.Node) bool { return !slices.Contains(m.nodes, n) && !slices.Contains(m.standIns, n) })
	// If m.next is nil, the read is over, and the memory of its result may have been reused.
	if i >= 0 && m.next != nil && !m.c.truncating(m.rd.Table.ID, m.begun) {
		m.standIns, ms = append(m.standIns, m.replicas[i]), answer.Diff(m.layout, m.result, &answer.Answer{}, m.rd.Columns, m.rd.Reversed)
	}
	m.mu.Unlock()
	if len(ms) > 0 {
		m.write(m.replicas[i], ms)
	}
	return len(ms) > 0
}
