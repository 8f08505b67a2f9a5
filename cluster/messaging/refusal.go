package messaging

import (
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"
	"time"
)

// refusal is the error that says why a peer's connection is refused.
type refusal struct {
	verdict verdict
	reason  string
}

// Error implements error.
func (r *refusal) Error() string { return r.reason }

// logEvery is the least time between two log lines of one kind, because refused peers retry at once.
const logEvery = 30 * time.Second

// seldom limits the rate of a log message.
type seldom struct{ next atomic.Int64 }

func (s *seldom) ok(now int64, every time.Duration) bool {
	next := s.next.Load()
	return now >= next && s.next.CompareAndSwap(next, now+int64(every))
}

// This method counts a refused connection and logs it at a limited rate.
func (m *Messenger) refused(from net.Addr, err error) {
	s := &m.stats
	count := &s.strangers
	if r, ok := errors.AsType[*refusal](err); ok {
		switch r.verdict {
		case wrongCluster:
			count = &s.cluster
		case wrongVersion:
			count = &s.version
		case refusedHost:
			count = &s.host
		case notSecure:
			count = &s.insecure
		}
	}
	n := count.Add(1)
	if m.ctx.Err() == nil && s.told.ok(m.clock(), logEvery) {
		m.log.Warn("refused a connection between nodes", slog.String("from", from.String()), slog.String("reason", err.Error()),
			slog.Int64("count", n))
	}
}

// This method logs a corrupt connection at a limited rate. Ordinary disconnects are not logged, because gossip reports nodes that are
// down.
func (m *Messenger) broken(c net.Conn, err error) bool {
	if !errors.Is(err, errCorrupt) {
		return false
	}
	if m.stats.garbled.ok(m.clock(), logEvery) {
		m.log.Warn("closed a connection between nodes", slog.String("with", c.RemoteAddr().String()), slog.String("reason", err.Error()))
	}
	return true
}

// This method logs, at a limited rate, why a peer refused this node. An unreachable peer is not logged.
func (m *Messenger) unconnected(to netip.AddrPort, err error) {
	e, network := errors.AsType[*net.OpError](err)
	if err == nil || m.ctx.Err() != nil || network && (e.Op == "dial" || e.Op == "read" || e.Op == "write") {
		return
	}
	if m.stats.unconnected.ok(m.clock(), logEvery) {
		m.log.Warn("cannot connect to a node", slog.String("node", to.String()), slog.String("reason", err.Error()))
	}
}
