package server

import (
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/wake"
)

// noDeadline removes a deadline.
var noDeadline time.Time

// now returns the server's coarse time in nanoseconds, accurate to one tick and never 0.
func (s *Server) now() int64 {
	if now := s.coarse.Load(); now != 0 {
		return now
	}
	return s.rouse()
}

// rouse ends the janitor's rest, and returns the time.
func (s *Server) rouse() int64 {
	now := int64(time.Since(s.began)) + 1
	if s.coarse.CompareAndSwap(0, now) {
		wake.Up(s.roused)
	}
	return now
}

// restTicks is the number of ticks that the janitor sleeps while no connection has a timeout running.
const restTicks = 10

// janitor runs once per tick: it advances the coarse time and checks the timeouts of every connection. While it rests, the coarse time is
// 0, and the first goroutine that needs the time wakes it. It returns when the server has stopped and the last connection has ended.
func (s *Server) janitor() {
	tick := s.limits.tick()
	timer := time.NewTimer(tick)
	defer timer.Stop()
	for {
		select {
		case <-s.ended:
			return
		case <-s.roused:
			timer.Reset(tick)
			continue
		case <-timer.C:
		}
		now, idle := int64(time.Since(s.began))+1, true
		s.coarse.Store(now)
		for _, c := range s.all() {
			c.check(now)
			idle = idle && c.rests(now)
		}
		if idle {
			s.coarse.Store(0)
			timer.Reset(pulse.Until(time.Now(), restTicks*tick))
		} else {
			timer.Reset(pulse.Until(time.Now(), tick))
		}
	}
}

// rests reports whether the connection has done nothing since the last tick, and no timeout of it can end soon.
func (c *Conn) rests(now int64) bool {
	l := &c.srv.limits
	return c.active != now && stage(c.stage.Load()) == stageReady && c.inWrite.Load() == 0 && c.parked.Load() == 0 &&
		(l.IdleTimeout <= 0 || time.Duration(now-c.active) < l.IdleTimeout-restTicks*l.tick())
}

// This method closes the connection if a timeout has expired. It also wakes an idle connection that holds unneeded memory, so that the
// connection frees that memory.
func (c *Conn) check(now int64) {
	l := &c.srv.limits
	late := func(since int64, limit time.Duration) bool { return since != 0 && now-since > int64(limit) }
	if n := c.served.Load(); n != c.activeServed || c.active == 0 || c.flying.Load() > 0 || c.inFrame.Load() != 0 || c.waiting.Load() {
		c.active, c.activeServed = now, n
	}
	switch {
	case stage(c.stage.Load()) != stageReady && late(c.born, l.HandshakeTimeout), late(c.inFrame.Load(), l.FrameTimeout),
		late(c.inWrite.Load(), l.WriteTimeout), l.IdleTimeout > 0 && late(c.active, l.IdleTimeout):
		c.Close()
	case late(c.parked.Load(), idleTime):
		_ = c.net.SetReadDeadline(past)
	}
	c.watches.check(now)
	c.expireAcks(now)
}

// logFault logs a protocol error that closes a connection. It logs at most one such error a minute, because anybody can cause them. Some
// errors also happen with correct clients, and those are logged only at debug level.
func (s *Server) logFault(c *Conn, f *wire.Fault) {
	if f.Usual {
		s.log.Debug("client uses an unsupported protocol version", slog.String("client", c.remote.String()),
			slog.String("error", f.Err.Message))
		return
	}
	last, now := s.lastFault.Load(), s.now()
	if last != 0 && now-last < int64(time.Minute) || !s.lastFault.CompareAndSwap(last, now) {
		return
	}
	s.log.Warn("client sent a malformed message", slog.String("client", c.remote.String()), slog.String("error",
		f.Err.Message))
}
