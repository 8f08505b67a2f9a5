package migration

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/migration/origin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// question is a request from one node of this cluster to another node about the migration.
type question struct {
	Ask string `json:"ask"`
	// Version is set in the questions that are asked while clients' writes are paused. It is the version that the migration record had
	// when the pause began.
	Version uint64 `json:"version,omitempty"`
	// ID is the id of a login. For askReach, Login and Origin are the credentials and the addresses to try.
	ID     schema.UUID            `json:"id,omitzero"`
	Login  operations.OriginLogin `json:"login,omitzero"`
	Origin []string               `json:"origin,omitempty"`
	// Keyspaces lists the keyspaces in which askBar blocks writes and imports.
	Keyspaces []string `json:"keyspaces,omitempty"`
	// Late lists writes with old timestamps. They come with askServing, which older versions answer too.
	Late []period `json:"late,omitempty"`
}

// These are the values of question.Ask. A node that wants to answer "no" returns an error.
const (
	// askReach asks the node to connect to the origin and, if that works, to remember the login.
	askReach = "reach"
	// askBar fails if an import is running. Otherwise the node refuses imports and writes in the keyspaces for barTime.
	askBar = "bar"
	// askLogin asks for the login with the given id.
	askLogin = "login"
	// askStatus asks for the node's progress.
	askStatus = "status"
	// askServing asks whether the node mirrors writes.
	askServing = "serving"
	// askReady asks whether a comparison pass can begin.
	askReady = "ready"
	// askVerified asks whether the node could reconcile its possibly differing rows right now. Pausing the clients' writes is pointless
	// unless every node could.
	askVerified = "verified"
	// askQuiet is answered when the node's running writes have ended.
	askQuiet = "quiet"
	// askDrain is answered when the node has reconciled all rows that may still differ between the clusters.
	askDrain = "drain"
	// askClock is sent when one cluster is about to take over from the other. The node answers once the clocks of the cluster that takes
	// over have passed all timestamps that the other cluster has used so far.
	askClock = "clock"
	// askSent asks how many requests the node has sent to the origin. The node answers once its running writes have ended.
	askSent = "sent"
	// askIdle is answered when the node no longer copies, reconciles or imports rows.
	askIdle = "idle"
	// askRetry makes the node retry at once the work that has stopped on an error which needs the operator.
	askRetry = "retry"
	// askForget makes the node delete the login, because the migration has ended.
	askForget = "forget"
)

type answer struct {
	Error       string                   `json:"error,omitempty"`
	Node        operations.MigrationNode `json:"node,omitzero"`
	Connections []netip.AddrPort         `json:"connections,omitempty"`
	Login       operations.OriginLogin   `json:"login,omitzero"`
	Sent        origin.Sent              `json:"sent,omitzero"`
	// Run is a random number that identifies the node's process. Release 0.5.0 takes a node without it for one that records no flaws.
	Run uint64 `json:"run,omitempty"`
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
	a := answer{Run: s.process}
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
		return p.judgeLatecomers(ctx, q.Late)
	case askRetry:
		p.open.retryStuck()
		return p.tryAgain(ctx)
	case askReady:
		return cmp.Or(s.port.CheckBatchLog(inFlightTime), s.checkHints())
	case askVerified:
		return p.checkCanClose()
	case askQuiet, askDrain, askClock:
		return p.answerInHold(ctx, q)
	case askSent:
		err := p.answerInHold(ctx, q)
		a.Sent = p.origin.Sent().Plus(p.sentBefore)
		return err
	}
	return fmt.Errorf("unknown question %q", q.Ask)
}
