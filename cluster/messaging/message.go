// Package messaging carries requests between the nodes of a cluster. Its nouns are the Verb, which says what is asked, the
// Message, and the Handler that answers it.
//
// A node is its host id; its address is only where to look for it. A message may be lost, late or reordered, but is never duplicated;
// counters and Paxos rely on that. A caller gets exactly one result. Timeouts use the caller's clock.
//
// Real nodes use a Messenger. For tests, cluster/internal/simulator has a Host with the same methods.
//
// Floor: above cql. Source: org.apache.cassandra.net.
package messaging

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cql"
)

// Message is a request to a peer.
type Message struct {
	Verb Verb
	// To is the host id of the receiver. The request is not sent if another host has the address. If To is zero, a verb
	// for members goes to the host that Options.HostAt names, and an open verb goes to any host.
	To [16]byte
	// Body must not be changed after the message is sent.
	Body []byte
	// Timeout is how long the caller waits. After it, the receiver may drop the request.
	Timeout time.Duration
	// Trace is the id of the trace that the request belongs to; zero for none.
	Trace [16]byte
	// Epoch is the metadata epoch on which the request is based. 0 means the current one.
	Epoch uint64
}

// Request is a Message on the receiving side.
type Request struct {
	From  netip.AddrPort // the sender's internode address
	Epoch uint64         // the sender's metadata epoch
	Trace [16]byte
	// Deadline is the arrival time plus the sender's remaining timeout.
	Deadline time.Time
	Body     []byte // the handler may keep it
	// Note, if set, adds a line to the trace that the request belongs to.
	Note func(activity string)
}

// Handler answers requests of one verb. It must not block. reply is called at most once, from any goroutine, also after the handler
// returned; the body is not changed after that. A verb without answers has a nil reply. An error reaches the caller as a *Failure.
type Handler func(r *Request, reply func(body []byte, err error))

// Failure is a peer's refusal or failure to do what it was asked. It crosses the network.
type Failure struct {
	Reason cql.FailureReason
	Text   string
}

// Error returns the peer's text.
func (f *Failure) Error() string { return f.Text }

// reasoned is an error with a failure reason for clients.
type reasoned interface {
	error
	Reason() cql.FailureReason
}

// FailureOf converts err for sending to a peer. It returns the *Failure that err is or wraps, or builds one from err's
// text and Reason.
func FailureOf(err error) *Failure {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f
	}
	if e, ok := errors.AsType[reasoned](err); ok {
		return &Failure{Reason: e.Reason(), Text: err.Error()}
	}
	return &Failure{Reason: cql.ReasonUnknown, Text: err.Error()}
}

// The errors of a call that no peer answered.
var (
	// ErrTimeout is returned when no answer came in time: the request may have been carried out, or may yet be.
	ErrTimeout = errors.New("no answer in time")
	// ErrLost is an ErrTimeout that comes early: the connection ended after the request was sent.
	ErrLost = fmt.Errorf("%w: the connection was lost", ErrTimeout)
	// ErrUnreachable is returned when the request was not sent: it will not be carried out.
	ErrUnreachable = errors.New("the node cannot be reached")
	// ErrOverload is the ErrUnreachable of a request for which the send queue has no room.
	ErrOverload = fmt.Errorf("%w: its send queue is full", ErrUnreachable)
)
