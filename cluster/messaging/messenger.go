package messaging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/workers"
)

// Options configure a Messenger.
type Options struct {
	// Address is the address advertised to peers (broadcast_address and storage_port).
	Address netip.AddrPort
	Limits  Limits
	// Dial connects to a peer. Nil means the default dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Distance says how far away a peer is. If nil, all peers are remote.
	Distance func(peer netip.AddrPort) Distance
	// Compression says to which peers frames are compressed: internode_compression.
	Compression Scope
	// Encryption is server_encryption_options; nil encrypts nothing.
	Encryption *Encryption
	// HostAt, if set, returns the host id of the member that is known to be at an address, or zero. See Message.To.
	HostAt func(addr netip.AddrPort) [16]byte
	// Knocked, if set, is called when a member of another cluster connects. While this node has no cluster yet, that means a member of any
	// cluster. The argument sameName is true if the name of the peer's cluster equals ClusterName. Knocked must not block.
	Knocked     func(from netip.AddrPort, sameName bool)
	ClusterName string
	// FlushLog, if set, is called before each write to a connection, so that peers never see state that this node would lose if its
	// process were killed. If it returns an error, nothing is sent.
	FlushLog func() error
	// LogFlushed, if set, reports whether FlushLog has nothing to do. It must not block. A lone message is then written by its sender.
	LogFlushed func() bool
	// Log records refused and lost connections. It may be nil.
	Log *slog.Logger
}

// Messenger sends requests to peers over TCP, and passes the peers' requests to their handlers. DESIGN.md describes its frames and its
// handshake.
//
// Call New, then Handle, Epoch and Watch, and then Start. Calls fail before Start and after Close.
type Messenger struct {
	opts     Options
	limits   Limits
	log      *slog.Logger
	handlers [256]Handler
	epoch    func() uint64
	watch    func(peer netip.AddrPort, failed bool)
	streams  func(from netip.AddrPort, c net.Conn)
	admin    atomic.Pointer[func(from netip.AddrPort, c net.Conn)]
	id       atomic.Pointer[identity]
	stats    stats
	patience atomic.Pointer[Patience]

	// This is the zero point of Messenger.clock.
	began time.Time
	// This is the time of the last periodic deadline check, as read from Messenger.clock.
	ticked atomic.Int64
	rest   rest
	// These two byte budgets limit the send queues and the receive queues. All peers share them.
	send, receive reserve
	turnstile     turnstile
	stall         time.Duration // stallTime, except in tests

	self *peer // for calls to the node itself
	// peers is copied on each change, so it can be read without the lock.
	peers atomic.Pointer[map[netip.AddrPort]*peer]
	ctx   context.Context // cancels connection attempts on Close
	stop  context.CancelFunc

	mu        sync.Mutex // guards the fields below and updates of peers; taken before a peer's lock
	closed    bool
	listeners []net.Listener
	greeting  []net.Conn // connections in the handshake, oldest first
	inbound   map[*inbound]struct{}
	// This is the number of inbound connections from nodes that are not members of the cluster.
	strangers int
	running   sync.WaitGroup
	writers   workers.Pool
}

// identity holds the host id and the cluster id. The host id is zero until Start is called, and the cluster id is zero until Join is
// called.
type identity struct{ host, cluster [16]byte }

// These errors give further reasons why a request was not sent.
var (
	errOtherHost = fmt.Errorf("%w: another node has its address", ErrUnreachable)
	// ErrTooLarge is returned for a message that exceeds the size limit. It wraps ErrUnreachable, but retrying cannot help.
	ErrTooLarge = fmt.Errorf("%w: the message is larger than internode_max_message_size", ErrUnreachable)
)

// New returns a Messenger that does nothing yet.
func New(o Options) *Messenger {
	m := &Messenger{
		rest: rest{ticker: make(chan struct{}, 1), observer: make(chan struct{}, 1)},
		opts: o, limits: o.Limits.withDefaults(), log: o.Log, epoch: func() uint64 { return 0 }, watch: func(netip.AddrPort, bool) {},
		began: time.Now(), stall: stallTime, inbound: map[*inbound]struct{}{},
	}
	m.log = cmp.Or(m.log, slog.New(slog.DiscardHandler))
	if m.opts.LogFlushed == nil {
		m.opts.LogFlushed = func() bool { return o.FlushLog == nil }
	}
	if m.opts.FlushLog == nil {
		m.opts.FlushLog = func() error { return nil }
	}
	if m.opts.HostAt == nil {
		m.opts.HostAt = func(netip.AddrPort) (host [16]byte) { return host }
	}
	m.id.Store(&identity{})
	m.SetPatience(m.limits.Patience())
	m.send.limit, m.receive.limit = m.limits.SendAll, m.limits.ReceiveAll
	m.peers.Store(&map[netip.AddrPort]*peer{})
	m.self = m.newPeer(o.Address)
	m.ctx, m.stop = context.WithCancel(context.Background())
	return m
}

// Handle sets the handler of a verb. Call it before Start.
func (m *Messenger) Handle(v Verb, f Handler) { m.handlers[v] = f }

// Epoch sets the source of the metadata epoch that requests carry. Call it before Start.
func (m *Messenger) Epoch(f func() uint64) { m.epoch = f }

// Watch sets a function that is called when a peer connects, or when a connection to it fails or is lost. f runs on
// many goroutines and must not block. Call Watch before Start.
func (m *Messenger) Watch(f func(peer netip.AddrPort, failed bool)) { m.watch = f }

// clock returns the time since the start in nanoseconds.
func (m *Messenger) clock() int64 { return int64(time.Since(m.began)) }

func (m *Messenger) handler(v Verb) Handler {
	if int(v) < len(m.handlers) {
		return m.handlers[v]
	}
	return nil
}

// Start begins to accept connections from the listeners. Messenger.Close closes the listeners. The parameter "host" is this node's host
// id.
func (m *Messenger) Start(host [16]byte, listeners ...net.Listener) {
	m.identify(func(id *identity) { id.host = host })
	for _, p := range *m.peers.Load() {
		p.retry()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.listeners = listeners
	m.ticked.Store(m.clock())
	m.running.Go(m.tick)
	for _, l := range listeners {
		m.running.Go(func() { m.accept(l) })
	}
}

// Call sends a request to a peer. If the address is this node's own, the request goes to the local handler. The callback "done" is called
// exactly once, from another goroutine, and must not block. If "done" is nil, no answer is wanted. An error passed to "done" is a
// *Failure, ErrTimeout or ErrUnreachable, or wraps one of them.
func (m *Messenger) Call(to netip.AddrPort, msg Message, done func(reply []byte, err error)) {
	if to == m.opts.Address {
		m.callSelf(&msg, done)
		return
	}
	if msg.AsGuest {
		m.callAsGuest(to, msg, done)
		return
	}
	p := (*m.peers.Load())[to]
	if p == nil {
		p = m.peer(to)
	}
	p.call(&msg, done)
}

// peer returns the peer with the given address, and creates it if it does not exist yet.
func (m *Messenger) peer(addr netip.AddrPort) *peer {
	m.mu.Lock()
	defer m.mu.Unlock()
	old := *m.peers.Load()
	if p := old[addr]; p != nil {
		return p
	}
	p := m.newPeer(addr)
	p.closed = m.closed
	peers := maps.Clone(old)
	peers[addr] = p
	m.peers.Store(&peers)
	return p
}

// Traffic returns when this node last received anything from a peer, or the zero time if nothing has come yet. It also reports whether any
// calls to the peer are waiting for answers.
func (m *Messenger) Traffic(peer netip.AddrPort) (heard time.Time, waiting bool) {
	p := (*m.peers.Load())[peer]
	if p == nil {
		return heard, false
	}
	at, waiting := p.traffic()
	if at != 0 {
		heard = m.began.Add(time.Duration(at))
	}
	return heard, waiting
}

// callSelf passes a message to the node's own handler.
func (m *Messenger) callSelf(msg *Message, done func(reply []byte, err error)) {
	now, verb, f := m.clock(), msg.Verb, m.handler(msg.Verb)
	deadline := now + int64(msg.Timeout)
	q := &Request{
		From: m.opts.Address, Epoch: cmp.Or(msg.Epoch, m.epoch()), Trace: msg.Trace, Tag: msg.Tag, Deadline: m.began.Add(time.Duration(deadline)),
		Body: msg.Body, Cost: msg.Cost,
	}
	id, ok := uint64(0), msg.To == [16]byte{} || msg.To == m.id.Load().host
	if ok {
		id, ok = m.self.begin(call{done: done, verb: verb, begun: now}, deadline)
	}
	if !ok {
		if done != nil {
			go done(nil, ErrUnreachable)
		}
		return
	}
	go func() {
		defer m.running.Done()
		switch {
		case f == nil:
			m.self.end(id, nil, unserved(verb))
		case done == nil:
			f(q, nil)
		default:
			f(q, func(reply []byte, err error) {
				if err != nil {
					err = FailureOf(err)
				}
				m.self.end(id, reply, err)
			})
		}
	}()
}

// forget removes long-idle peers, because nodes leave or change their addresses.
func (m *Messenger) forget(now int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	peers := maps.Clone(*m.peers.Load())
	maps.DeleteFunc(peers, func(_ netip.AddrPort, p *peer) bool { return p.retire(now) })
	m.peers.Store(&peers)
}

// connections returns the inbound connections.
func (m *Messenger) connections() []*inbound {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Keys(m.inbound))
}

// identify updates the node's identity.
func (m *Messenger) identify(change func(*identity)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id := *m.id.Load()
	change(&id)
	m.id.Store(&id)
}

// Join sets the node's cluster id. Until then, only the verbs needed for joining work. Join closes all connections, so that the new
// handshakes carry the id. Pending calls are lost.
func (m *Messenger) Join(cluster [16]byte) {
	if m.id.Load().cluster == cluster {
		return
	}
	m.identify(func(id *identity) { id.cluster = cluster })
	for _, c := range m.connections() {
		c.hangUp()
	}
	for _, p := range *m.peers.Load() {
		p.disconnect(func(net.Conn) bool { return true })
	}
}

// Close ends all connections, and returns when all goroutines of the Messenger have ended. Calls that are under way fail with ErrLost.
func (m *Messenger) Close() error {
	m.mu.Lock()
	m.closed = true
	var errs []error
	for _, l := range m.listeners {
		if err := l.Close(); !errors.Is(err, net.ErrClosed) {
			errs = append(errs, err)
		}
	}
	for _, c := range m.greeting {
		// An error from Close does not matter, because the handshake is abandoned.
		_ = c.Close()
	}
	m.mu.Unlock()
	m.stop()
	for _, c := range m.connections() {
		c.hangUp()
	}
	m.self.close()
	for _, p := range *m.peers.Load() {
		p.close()
	}
	m.running.Wait()
	m.writers.Close()
	return errors.Join(errs...)
}

// unserved is the answer to a request that has no handler.
func unserved(v Verb) *Failure {
	return &Failure{Reason: cql.ReasonUnknown, Text: string(Unserved) + v.String()}
}
