package server

import (
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/backoff"
)

// handshake handles a message before READY. Source: ServerConnection.validateNewMessage, StartupMessage.execute,
// AuthResponse.execute.
func (c *Conn) handshake(e *wire.Envelope) bool {
	if c.unadmitted {
		return false
	}
	if c.early++; c.early > maxEarlyMessages {
		return c.fault(&wire.Fault{Err: cql.Protocolf("Too many messages before STARTUP"), Stream: e.Stream, Version: e.Version,
			Close: true})
	}
	if stage(c.stage.Load()) == stageAuth {
		if e.Opcode != wire.OpAuthResponse {
			return c.unexpected(e, "expecting SASL_RESPONSE")
		}
		return c.login(e)
	}
	switch e.Opcode {
	case wire.OpOptions:
		c.faults = 0
		c.send(e.Version, e.Stream, wire.OpSupported, wire.AppendSupported)
		return true
	case wire.OpStartup:
		return c.startup(e)
	}
	return c.unexpected(e, "expecting STARTUP or OPTIONS")
}

func (c *Conn) startup(e *wire.Envelope) bool {
	s, err := wire.DecodeStartup(e.Body, e.Version)
	if err != nil {
		answer, _ := wire.AsError(err)
		return c.fault(&wire.Fault{Err: answer, Stream: e.Stream, Version: e.Version, Close: s.Options == nil})
	}
	c.faults = 0
	if s.TableGuard != nil {
		c.ofRequests = cql.WithTableGuard(c.ctx, s.TableGuard)
	}
	c.throw = s.ThrowOnOverload
	if _, set := s.Options["THROW_ON_OVERLOAD"]; !set {
		c.throw = c.srv.limits.ThrowOnOverload
	}
	c.version.Store(uint32(e.Version))
	c.srv.history.connected(e.Version, c.remote.Addr())
	c.identity.Store(&identity{options: s.Options})
	c.dec.SetReady(e.Version, s.Compression)
	// All messages after this answer are compressed, and in v5 they are also sent in segments. In v3 and v4 the answer itself is already
	// compressed.
	if e.Version < cql.V5 {
		c.switchOutput(false, s.Compression)
	}
	if c.srv.auth == nil {
		c.send(e.Version, e.Stream, wire.OpReady, nil)
	} else {
		c.stage.Store(uint32(stageAuth))
		class := c.srv.auth.Class()
		c.send(e.Version, e.Stream, wire.OpAuthenticate, func(dst []byte) []byte { return wire.AppendAuthenticate(dst, class) })
	}
	if e.Version >= cql.V5 {
		c.switchOutput(true, s.Compression)
	}
	if c.srv.auth == nil {
		c.ready()
	}
	return true
}

// switchOutput makes later messages use the format agreed on in STARTUP. Buffered messages are written first.
func (c *Conn) switchOutput(framed bool, comp wire.Compression) {
	c.flush()
	c.mu.Lock()
	c.framed, c.compression = framed, comp
	c.mu.Unlock()
}

func (c *Conn) login(e *wire.Envelope) bool {
	token, err := wire.DecodeAuthToken(e.Body)
	if err != nil {
		answer, _ := wire.AsError(err)
		return c.fault(&wire.Fault{Err: answer, Stream: e.Stream, Version: e.Version})
	}
	user, err := c.srv.auth.Login(c, token)
	if err != nil {
		c.authFails++
		c.srv.history.failedLogins.Add(1)
		c.delayRefusal()
		c.refuse(e, err)
		return c.authFails < maxAuthFailures
	}
	c.identity.Store(&identity{options: c.identity.Load().options, user: user})
	c.srv.history.logins.Add(1)
	c.send(e.Version, e.Stream, wire.OpAuthSuccess, nullToken)
	c.ready()
	return true
}

// A failed login takes at least failedLoginTime, and failedLoginStep longer for each other one that is being delayed. The time stays below
// the timeouts of drivers.
const failedLoginTime, failedLoginStep, failedLoginMost = 100 * time.Millisecond, 5 * time.Millisecond, 1500 * time.Millisecond

// delayRefusal slows the clients that retry a login without a pause.
func (c *Conn) delayRefusal() {
	c.leaveSeat()
	others := c.srv.failing.Add(1) - 1
	defer c.srv.failing.Add(-1)
	_ = backoff.Sleep(c.ctx, min(failedLoginTime+time.Duration(others)*failedLoginStep, failedLoginMost)-time.Since(c.arrived)) // a closed connection gets no answer
}

// ready creates the connection's handler.
func (c *Conn) ready() {
	c.dec.Limited = false
	c.meter.Open(c.srv.scheduler, c.Party(c.User()))
	c.addressPart = c.srv.memory.join(c.srv.limits.Memory, c.User(), c.remote.Addr())
	c.memory = c.addressPart.pool.Part(connFactor)
	c.handler = c.srv.handler.NewConn(c)
	c.stage.Store(uint32(stageReady))
	c.leaveHandshake()
}
