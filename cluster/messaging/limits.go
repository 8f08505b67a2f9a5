package messaging

import (
	"cmp"
	"time"
)

// Limits bounds the send and receive queues and sets connection timeouts. A zero field means Cassandra's default, given
// in parentheses.
type Limits struct {
	// Bytes that may wait for each lane to a peer, and what the lanes of one peer and of all peers may hold beyond that:
	// internode_application_send_queue_capacity (4 MiB), _reserve_endpoint_capacity (128 MiB), _reserve_global_capacity (512 MiB).
	// A message for which there is no room fails at once.
	Send, SendPeer, SendAll int64
	// The same limits for received requests: internode_application_receive_queue_capacity and so on. A connection at
	// its limit is not read.
	Receive, ReceivePeer, ReceiveAll int64
	// MaxMessage is the largest body in bytes: internode_max_message_size (128 MiB).
	MaxMessage int
	// ConnectTimeout is for a connection and its handshake: internode_tcp_connect_timeout (2 s).
	ConnectTimeout time.Duration
	// UserTimeout is how long sent data may stay unacknowledged: internode_tcp_user_timeout (30 s).
	UserTimeout time.Duration
	// SendBuffer and ReceiveBuffer are the sizes of sockets' buffers in bytes: internode_socket_send_buffer_size,
	// internode_socket_receive_buffer_size. 0 leaves them to the system.
	SendBuffer, ReceiveBuffer int
}

// Within returns the limits for a node with some bytes of memory. Queue sizes that are not set follow the memory, up to
// their defaults. The reserve of a peer is as large as the room for clients' requests, so those alone cannot fill it.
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

// Limits on unknown peers: connections in the handshake, connections of nodes without a cluster, and the duration of a
// handshake.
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
	stallTime     = 30 * time.Second // for the next part of a large message
)

// maxRetry is the longest delay between connection attempts. The urgent lane retries fastest and detects a peer's
// return for all lanes.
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
	l.ConnectTimeout = cmp.Or(l.ConnectTimeout, 2*time.Second)
	l.UserTimeout = cmp.Or(l.UserTimeout, 30*time.Second)
	return l
}

// DefaultMaxMessage is the default of Limits.MaxMessage.
const DefaultMaxMessage = 128 << 20
