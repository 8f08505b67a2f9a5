package migration

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/origin"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// question is what one node asks another.
type question struct {
	Ask string `json:"ask"`
	// Version is that of the record which holds the writes.
	Version uint64 `json:"version,omitempty"`
	// ID names Login. With Origin they are what askReach tries.
	ID     schema.UUID       `json:"id,omitzero"`
	Login  admin.OriginLogin `json:"login,omitzero"`
	Origin []string          `json:"origin,omitempty"`
	// Keyspaces are those of askBar.
	Keyspaces []string `json:"keyspaces,omitempty"`
}

// The questions. An error is a no.
const (
	askReach    = "reach"    // can you connect to the origin; if so, remember the login
	askBar      = "bar"      // is no import running; if so, begin none and take no write in these keyspaces for barTime
	askLogin    = "login"    // tell me the login
	askStatus   = "status"   // how far have you come
	askServing  = "serving"  // do you mirror writes
	askReady    = "ready"    // can a pass begin
	askVerified = "verified" // is a hold worth trying
	askQuiet    = "quiet"    // answer when your writes have ended
	askDrain    = "drain"    // answer when your keys are closed
	askClock    = "clock"    // answer when the other side's timestamps will be later than all so far
	askSent     = "sent"     // answer when your writes have ended, with what you have sent to the origin
	// An earlier version does not know the following ones.
	askIdle   = "idle"   // answer when you no longer copy, mend or import rows
	askRetry  = "retry"  // try again at once what an obstacle has stopped
	askForget = "forget" // delete the login, because the migration has ended
)

type answer struct {
	Error       string              `json:"error,omitempty"`
	Node        admin.MigrationNode `json:"node,omitzero"`
	Connections []netip.AddrPort    `json:"connections,omitempty"`
	Login       admin.OriginLogin   `json:"login,omitzero"`
	Sent        origin.Sent         `json:"sent,omitzero"`
}

// askTime is the longest wait for an answer.
const askTime = 15 * time.Second

// ask puts a question to a node, which may be this one.
func (s *Service) ask(ctx context.Context, n *ring.Node, q question) (a answer, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	body, err := json.Marshal(q)
	if deadline, _ := ctx.Deadline(); err == nil && n.ID != s.port.Self().ID {
		body, err = s.port.Call(n, body, max(time.Until(deadline), time.Millisecond))
	} else if err == nil {
		body, err = s.serve(ctx, body)
	}
	if err == nil {
		err = json.Unmarshal(body, &a)
	}
	if err != nil {
		a.Error = err.Error()
	}
	if a.Node.Address = n.Internode.Addr().String(); a.Error != "" {
		return a, fmt.Errorf("node %s: %s", a.Node.Address, a.Error)
	}
	return a, nil
}

// askAll asks all nodes at once. It returns every answer, and the first error.
func (s *Service) askAll(ctx context.Context, q question) ([]answer, error) {
	state, _ := s.port.State()
	nodes := members(state)
	answers := make([]answer, len(nodes))
	var g errgroup.Group
	for i, n := range nodes {
		g.Go(func() (err error) {
			answers[i], err = s.ask(ctx, n, q)
			return err
		})
	}
	return answers, g.Wait()
}

func (s *Service) serve(ctx context.Context, body []byte) ([]byte, error) {
	var q question
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, err
	}
	var a answer
	if err := s.answer(ctx, &q, &a); err != nil {
		a.Error = err.Error()
	}
	return json.Marshal(a)
}

func (s *Service) answer(ctx context.Context, q *question, a *answer) (err error) {
	switch q.Ask {
	case askReach:
		c, err := s.dial(q.Origin, q.Login)
		if err != nil {
			return err
		}
		defer c.Close()
		if err = s.checkClocks(ctx, c); err == nil {
			s.logins.offered.Store(&savedLogin{q.ID, q.Login})
		}
		return err
	case askBar:
		return s.port.Bar(ctx, q.Keyspaces, barTime)
	case askIdle:
		return s.awaitIdle(ctx)
	case askForget:
		if s.Active() {
			return errChanged
		}
		return s.forgetLogin()
	case askLogin:
		a.Login, err = s.logins.find(q.ID)
		return err
	case askStatus:
		a.Node, a.Connections = s.nodeStatus(), s.dialer.Addresses()
		return nil
	}
	p, err := s.enter(ctx, toAnswer)
	if p == nil {
		return cmp.Or(err, errChanged)
	}
	s.gate.leave()
	switch q.Ask {
	case askServing:
		return nil
	case askRetry:
		return p.tryAgain(ctx)
	case askReady:
		return cmp.Or(s.port.CheckBatchLog(inFlightTime), s.checkHints())
	case askVerified:
		return p.checkCanClose()
	case askQuiet, askDrain, askClock:
		return p.answerInHold(ctx, q)
	case askSent:
		err := p.answerInHold(ctx, q)
		a.Sent = p.origin.Sent()
		return err
	}
	return fmt.Errorf("unknown question %q", q.Ask)
}
