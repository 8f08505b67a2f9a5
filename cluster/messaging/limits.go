package messaging

import (
	"cmp"
	"time"

	"github.com/helenusdb/helenus/cql/tuning"
)

// Limits bounds the send and receive queues and sets connection timeouts. A zero field means Cassandra's default, given
// in parentheses.
type Limits struct {
	// Send is the number of bytes that may wait to be sent on each of the three connections to a peer. Its setting is
	// internode_application_send_queue_capacity (4 MiB). A queue that needs more borrows from two reserves. The connections to one peer
	// share SendPeer bytes, and all connections share SendAll bytes. Their settings end in _reserve_endpoint_capacity (128 MiB) and
	// _reserve_global_capacity (512 MiB). A message for which there is no room fails at once.
	Send, SendPeer, SendAll int64
	// Receive, ReceivePeer and ReceiveAll limit the bytes of received requests that are not answered yet. They work like the three send
	// limits, and have the same defaults: internode_application_receive_queue_capacity and its two reserves. A connection that is at its
	// limit is not read.
	Receive, ReceivePeer, ReceiveAll int64
	// MaxMessage is the largest body in bytes: internode_max_message_size (128 MiB).
	MaxMessage int
	// ConnectTimeout limits the time for opening a connection, including its handshake: internode_tcp_connect_timeout (2 s).
	ConnectTimeout time.Duration
	// UserTimeout is how long sent data may stay unacknowledged: internode_tcp_user_timeout (30 s).
	UserTimeout time.Duration
	// SendBuffer and ReceiveBuffer are the sizes of a socket's buffers in bytes: internode_socket_send_buffer_size and
	// internode_socket_receive_buffer_size. If they are 0, the operating system chooses.
	SendBuffer, ReceiveBuffer int
}

// Within returns the limits for a node with the given memory limit, in bytes. Each queue size that is not set becomes a fraction of the
// memory, but no more than its default. The queue to one peer gets as much memory as all client requests together may use. So client
// requests alone cannot fill that queue.
func (l Limits) Within(memory int64) Limits {
	usual := Limits{}.withDefaults()
	own, peer, all := min(memory/64, usual.Send), min(memory/8, usual.SendPeer), min(memory/4, usual.SendAll)
	l.Send, l.SendPeer, l.SendAll = cmp.Or(l.Send, own), cmp.Or(l.SendPeer, peer), cmp.Or(l.SendAll, all)
	l.Receive, l.ReceivePeer, l.ReceiveAll = cmp.Or(l.Receive, own), cmp.Or(l.ReceivePeer, peer), cmp.Or(l.ReceiveAll, all)
	return l
}

// Patience holds the connection timeouts that can change at run time: Limits.ConnectTimeout and UserTimeout.
type Patience struct{ Connect, User time.Duration }

// Patience returns the configured timeouts, with defaults filled in.
func (l Limits) Patience() Patience {
	l = l.withDefaults()
	return Patience{l.ConnectTimeout, l.UserTimeout}
}

// Patience returns the current connection timeouts.
func (m *Messenger) Patience() Patience { return *m.patience.Load() }

// SetPatience sets the timeouts of future connections.
func (m *Messenger) SetPatience(p Patience) { m.patience.Store(&p) }

// maxGreeting limits the connections that are in their handshake, and greetingTime limits how long a handshake may take. maxStrangers
// limits the connections from nodes that are not members of the cluster.
const (
	maxGreeting   = 256
	maxStrangers  = 256
	greetingTime  = 5 * time.Second
	strangerTime  = time.Minute // idle timeout for a node without a cluster
	minRetry      = 100 * time.Millisecond
	maxPeers      = 8192
	forgetTime    = 10 * time.Minute // a peer without traffic is forgotten after this
	addressWait   = 3 * time.Second  // after this much silence, another host may take over a peer's address
	keepAliveTime = 10 * time.Second
	// stallTime is how long a reader waits for the next part of a large message.
	stallTime = 30 * time.Second
)

// maxRetry is the longest delay between two attempts to connect, for each of the three connections to a peer. The connection for urgent
// messages retries fastest. When it finds that the peer is back, the other two stop waiting.
var maxRetry = [lanes]time.Duration{Urgent: minRetry, Small: 10 * time.Second, Large: 10 * time.Second}

func (l Limits) withDefaults() Limits {
	for _, d := range []struct {
		to    *int64
		value int64
	}{
		{&l.Send, 4 << 20}, {&l.SendPeer, 128 << 20}, {&l.SendAll, 512 << 20},
		{&l.Receive, 4 << 20}, {&l.ReceivePeer, 128 << 20}, {&l.ReceiveAll, 512 << 20},
	} {
		*d.to = cmp.Or(*d.to, d.value)
	}
	l.MaxMessage = cmp.Or(l.MaxMessage, DefaultMaxMessage)
	l.ConnectTimeout = cmp.Or(l.ConnectTimeout, time.Duration(tuning.ConnectTimeout.Default))
	l.UserTimeout = cmp.Or(l.UserTimeout, time.Duration(tuning.UserTimeout.Default))
	return l
}

// DefaultMaxMessage is the default of Limits.MaxMessage.
const DefaultMaxMessage = 128 << 20
