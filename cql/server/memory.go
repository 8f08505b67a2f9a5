package server

import (
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/ram"
)

// A role, one of its client addresses, and a connection may each hold at most so many times the memory that they leave free.
const roleFactor, addressFactor, connFactor = 8, 4, 2

// memoryParts divides Limits.Memory between the roles and addresses that are connected.
type memoryParts struct {
	mu    sync.Mutex // guards roles
	roles map[string]*memoryPart
}

type memoryPart struct {
	pool  *ram.Pool
	conns int
	// overflowing counts the requests of an address that run although the server's budget is used up.
	overflowing atomic.Int32
	addresses   map[netip.Addr]*memoryPart // only in a role
}

// join returns the part of a new connection's role and address. The connection must call leave at its end.
func (m *memoryParts) join(all *ram.Pool, role string, from netip.Addr) *memoryPart {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.roles == nil {
		m.roles = map[string]*memoryPart{}
	}
	if m.roles[role] == nil {
		m.roles[role] = &memoryPart{pool: all.Part(roleFactor), addresses: map[netip.Addr]*memoryPart{}}
	}
	r := m.roles[role]
	if r.addresses[from] == nil {
		r.addresses[from] = &memoryPart{pool: r.pool.Part(addressFactor)}
	}
	r.addresses[from].conns++
	return r.addresses[from]
}

func (m *memoryParts) leave(role string, from netip.Addr) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.roles[role]
	if r.addresses[from].conns--; r.addresses[from].conns == 0 {
		delete(r.addresses, from)
	}
	if len(r.addresses) == 0 {
		delete(m.roles, role)
	}
}

const (
	// Beyond the server's budget, there are seats for 1/overflowPart as many requests again, and at least leastOverflow.
	overflowPart, leastOverflow = 8, 256
	// seatless is how many such requests of one role and address need no seat.
	seatless = 8
	// leastBusyChunk is the read buffer of a busy connection among very many.
	leastBusyChunk = 2 << 10
)

// enterOverflow is called before a request gets a goroutine. Each connection may run a few requests beyond the server's budget, which
// thousands of connections would add up to any amount of memory. So their requests wait for a seat.
func (r *Request) enterOverflow() {
	c, b := r.conn, &r.conn.srv.budget
	if r.overflows = b.used.Reaches(b.limit); r.overflows && c.addressPart.overflowing.Add(1) > seatless {
		r.Flush()
		r.seated = c.srv.overflow.Enter(c.ctx, c.meter.Party(), movedWork) == nil
	}
}

func (r *Request) leaveOverflow() {
	if r.overflows {
		r.conn.addressPart.overflowing.Add(-1)
	}
	if r.seated {
		r.conn.srv.overflow.Leave()
	}
}

// busySize returns the size of a busy connection's read buffer. It shrinks as the connections get more, so that their buffers together
// take about Limits.MaxLargeBytes.
func (s *Server) busySize() int {
	return int(min(max(s.limits.MaxLargeBytes/s.connections.Load(), leastBusyChunk), busyChunk))
}
