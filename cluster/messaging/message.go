// Package messaging carries requests between the nodes of a cluster. A Message is a request, its Verb says what is asked, and a Handler
// answers it.
//
// A node is identified by its host id, and its address only says where to look for it. A message may be lost, delayed or reordered, but is
// never duplicated, which counters and Paxos rely on. A caller gets exactly one result. Timeouts use the caller's clock.
//
// Real nodes use a Messenger. For tests, internal/testutil/simulator has a Host with the same methods.
//
// Within this module, the package may import only cql, cql/certs, internal/latency, internal/socket, and small utilities such as internal/sliceutil. Source:
// org.apache.cassandra.net.
package messaging

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/cost"
	"github.com/helenusdb/helenus/internal/fair"
)

// Message is a request to a peer.
type Message struct {
	Verb Verb
	// To is the host id of the receiver. The request is not sent if another host answers at the address.
	//
	// If this field is zero, the receiver must be the host that Options.HostAt names for the address. The exception is a verb that nodes
	// outside the cluster may use. A request with such a verb goes to whichever host answers at the address.
	To [16]byte
	// Body must not be changed after the message is sent.
	Body []byte
	// Timeout is how long the caller waits. After it, the receiver may drop the request.
	Timeout time.Duration
	// Trace is the id of the trace that the request belongs to; zero for none.
	Trace [16]byte
	// Epoch is the metadata epoch on which the request is based. 0 means the current one.
	Epoch uint64
	// Tag names the client's request for which a read is made.
	Tag fair.Tag
	// Cost, unless nil, learns what the receiver has read for the request.
	Cost cost.Sink
	// AsGuest sends the request as from a node that has joined no cluster, so that a node of any cluster answers it. The verb must be open
	// to such nodes, and the caller must want the answer. Each such request opens a connection of its own.
	AsGuest bool
}

// Request is a Message on the receiving side.
type Request struct {
	From  netip.AddrPort // the sender's internode address
	Epoch uint64         // the sender's metadata epoch
	Trace [16]byte
	Tag   fair.Tag
	// Deadline is the arrival time plus the sender's remaining timeout.
	Deadline time.Time
	Body     []byte // the handler may keep it
	// Note, if set, adds a line to the trace that the request belongs to.
	Note func(activity string)
	// Cost counts what the handler reads before it replies. It is nil if the sender has not asked for that.
	Cost cost.Sink
}

// Handler answers the requests of one verb, and must not block. It may call the reply function at most once, from any goroutine, even
// after the handler has returned. The body of the reply must not be changed after that call. The reply function is nil if the sender wants
// no answer. An error reaches the caller as a *Failure.
type Handler func(r *Request, reply func(body []byte, err error))

// Failure is an error that a peer sends back when it refuses a request or fails to carry it out.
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

// These are the errors of a call that no peer answered.
var (
	// ErrTimeout is returned when no answer came in time. The request may have been carried out, or may still be carried out later.
	ErrTimeout = errors.New("no answer in time")
	// ErrLost is returned when the connection ended after the request was sent. It wraps ErrTimeout, because the outcome of the request is
	// unknown.
	ErrLost = fmt.Errorf("%w: the connection was lost", ErrTimeout)
	// ErrUnreachable is returned when the request was not sent: it will not be carried out.
	ErrUnreachable = errors.New("the node cannot be reached")
	// ErrOverload is returned when the send queue has no room for a request. It wraps ErrUnreachable, because the request was not sent.
	ErrOverload = fmt.Errorf("%w: its send queue is full", ErrUnreachable)
)
