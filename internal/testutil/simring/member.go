package simring

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/topology/mover"
	"github.com/helenusdb/helenus/cluster/topology/stream"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
)

// Member adds the metadata log, the mover and streams to a simulated node, as package node does to a real one.
type Member struct {
	*Node
	cluster *MovingRing
	options metadata.Options
	// departs says that an operator has asked for the node to go.
	departs bool
	// Gone says that it is dead for good, left that it is no longer in the directory.
	Gone, Left bool

	Machine *metadata.Machine
	mover   *mover.Mover // nil until the node has a cluster and its data are open
	placed  atomic.Pointer[ring.Placement]
	// state is the metadata of that placement, for the goroutines of the engine.
	state   atomic.Pointer[metadata.State]
	waiting []func() bool
	Feeds   *feed.Service // nil unless the test has a feed
}

// Boot begins a life of the node.
func (m *Member) Boot() {
	o := m.options
	m.mover, m.waiting, m.Away, m.Engine, m.Feeds = nil, nil, true, nil, nil
	m.Life, m.End = context.WithCancel(context.Background())
	o.FS, o.Applied, o.Log = m.Host.FS(), m.applied, m.Logger()
	var err error
	if m.Machine, err = metadata.New(m.Host, o); err != nil {
		m.Ring.T.Fatal(err)
	}
	m.Self = &ring.Node{ID: m.Machine.HostID(), Internode: m.Host.Addr(), DC: o.Self.Node.DC}
	m.Machine.Join(func(err error) {
		if err != nil {
			m.Ring.T.Errorf("%v: %v", m.Host.Addr(), err)
			return
		}
		m.Host.AfterFunc(0, m.open)
	})
}

func (m *Member) open() {
	m.place(m.Machine.State())
	ledger := &autorepair.Ledger{Self: m.Self.ID, Partitioner: token.Murmur3{}, ByTime: func(*schema.Table) bool { return false }}
	m.purgeLimit = func(t *schema.Table) compaction.Limit {
		l := ledger.PurgeLimit(t, m.placed.Load())
		l.From = feed.PurgeLimit(m.state.Load(), m.Self.ID, t, l.From)
		return l
	}
	m.End()
	m.Start()
	log := m.Logger()
	streams := stream.New(stream.Options{
		Engine: m.Engine, Dial: m.dial, Now: m.Host.Now, NewID: m.NewID, Log: log, Remote: func(netip.AddrPort) bool { return false },
		Admit: func(_ context.Context, p stream.Plan) error { return mover.Admit(m.Machine.State(), p) },
	})
	m.serveStreams(streams)
	var widen func()
	if m.cluster.Joint {
		widen = m.widen
	}
	m.mover = mover.New(m.Host, mover.Options{
		Widen: widen, HasRoom: func() bool { return m.cluster.Joint },
		Work: m.work, Propose: func(step *metadata.MoveStep, done func()) {
			m.Propose(&metadata.Command{Move: step}, func(metadata.Outcome) { done() })
		},
		Data: &mover.Data{
			Audit:    func(context.Context) error { return nil }, // these nodes record no debts
			Snapshot: func(context.Context, string, []*schema.Table) (string, error) { return "", nil },
			Self:     m.Self.ID, Partitioner: token.Murmur3{}, State: m.Machine.State, Alive: m.Alive, Engine: m.Engine, Coordinator: m.Coord,
			Placement: func(t *schema.Table) *ring.Placement {
				return map[string]*ring.Placement{"ks": m.KnownPlacement()}[t.Keyspace]
			},
			Acceptor: m.Replica, Streams: streams, Sessions: 1, Receipts: mover.Receipts{FS: m.Host.FS(), Dir: "receipts"}, Log: log,
		},
	})
	m.Host.Epoch(func() uint64 { return m.Machine.State().Epoch })
	m.Host.Handle(messaging.Sees, func(_ *messaging.Request, reply func([]byte, error)) { reply([]byte{1}, nil) })
	m.Host.Handle(messaging.LogAwait, func(q *messaging.Request, reply func([]byte, error)) {
		m.Await(q.Epoch, q.Deadline, func() { reply(nil, nil) })
	})
	if m.cluster.Opened != nil {
		m.cluster.Opened(m)
	}
	m.mover.Join(&m.options.Self, func(err error) { m.Away = err != nil })
}

// widen brings the cluster to the format for joint moves.
func (m *Member) widen() {
	s := m.Machine.State()
	step := &metadata.Step{Format: metadata.WideFormat, Ready: sliceutil.Map(s.Topology.Nodes(), func(n *ring.Node) schema.UUID { return n.ID })}
	m.Propose(&metadata.Command{Schema: s.Carrying(step, "ks")}, func(metadata.Outcome) {})
}

// Propose gives a command an id, and proposes it to the metadata log.
func (m *Member) Propose(c *metadata.Command, done func(metadata.Outcome)) {
	c.ID = m.NewID()
	m.Host.AfterFunc(0, func() { m.Machine.Propose(c, done) })
}

func (m *Member) place(s *metadata.State) {
	m.state.Store(s)
	if ks := s.Schema.Keyspaces.At("ks"); ks != nil {
		p, err := s.Placement(ks, m.Self)
		if err != nil {
			m.Ring.T.Fatal(err)
		}
		m.placed.Store(p)
	}
}

func (m *Member) applied(_, next *metadata.State, _ []schema.Event) {
	m.cluster.reached(next, m)
	if m.mover == nil {
		return
	}
	if next.Schema.ByID.At(AlteredTable) != m.TableOf(AlteredTable) {
		m.Engine.SetSchema(m.Ring.schemaWith(next))
	}
	m.Engine.Notices().SetFeeds(next.Epoch, feed.Queues(next, m.Self))
	m.place(next)
	m.Host.AfterFunc(0, func() {
		if m.Feeds != nil {
			m.Feeds.Look()
		}
		m.waiting = slices.DeleteFunc(m.waiting, func(try func() bool) bool { return try() })
		m.mover.Look()
	})
}

// Await calls a function once the member has reached an epoch, unless the deadline has passed.
func (m *Member) Await(epoch uint64, deadline time.Time, then func()) {
	try := func() bool {
		known := m.Machine.State().Epoch >= epoch
		if known && !m.Host.Now().After(deadline) {
			then()
		}
		return known
	}
	if !try() {
		m.waiting = append(m.waiting, try)
	}
}

// work runs a job on a goroutine. Only events of their own start and cancel it, so a seed gives the same run.
func (m *Member) work(job func(context.Context) error, done func(error)) func() {
	life := m.Life
	ctx, cancel := context.WithCancel(life)
	m.Host.AfterFunc(0, func() {
		go func() {
			defer cancel()
			if err := job(ctx); life.Err() == nil {
				m.Host.AfterFunc(0, func() { done(err) })
			}
		}()
	})
	return func() { m.Host.AfterFunc(0, cancel) }
}

// streamVerb carries the connections of streams: a request is the pipe's number and what was written to it.
const streamVerb messaging.Verb = math.MaxUint8

// pipe is a simulated stream connection.
type pipe struct {
	from    *Member
	to      netip.AddrPort
	ctx     context.Context
	number  int
	in, out bytes.Buffer
	closed  atomic.Bool
}

func (m *Member) dial(ctx context.Context, to netip.AddrPort, _ schema.UUID) (io.ReadWriteCloser, error) {
	p := &pipe{from: m, to: to, ctx: ctx, number: len(m.cluster.pipes)}
	m.cluster.pipes = append(m.cluster.pipes, p)
	return p, ctx.Err()
}

func (p *pipe) Write(b []byte) (int, error) { return p.out.Write(b) }

func (p *pipe) Close() error {
	p.closed.Store(true)
	return nil
}

// frameHeader is the size of the header of a frame of a stream. The length of its payload follows the first byte.
const frameHeader = 9

// Read sends the next request that was written if it has nothing to read, and waits for the answer.
func (p *pipe) Read(b []byte) (int, error) {
	if p.in.Len() > 0 {
		return p.in.Read(b)
	}
	c, host, answered := p.from.cluster, p.from.Host, make(chan error, 1)
	_, kind, _ := strings.Cut(p.out.String(), `"kind":"`)
	kind, _, _ = strings.Cut(kind, `"`)
	c.point("stream "+kind, p.from)
	body := append(IntBytes(p.number), p.out.Next(frameHeader+int(binary.LittleEndian.Uint32(p.out.Bytes()[1:])))...)
	there, back := time.Duration(host.Rand().Int64N(int64(c.streamDelay))), time.Duration(0)
	switch kind { // a file takes its time after the sender has admitted it, so its move may end and its tombstones age meanwhile
	case "FILE":
		there, back = 0, 3*there
	case "RECEIVED":
		there = 0
	}
	host.AfterFunc(there, func() {
		host.Call(p.to, messaging.Message{Verb: streamVerb, Body: body, Timeout: time.Second}, func(b []byte, err error) {
			host.AfterFunc(back, func() {
				c.streamed(p, kind)
				p.in.Write(b)
				answered <- err
			})
		})
	})
	select {
	case err := <-answered:
		if err != nil {
			return 0, err
		}
		return p.in.Read(b)
	case <-p.ctx.Done():
		return 0, p.ctx.Err()
	}
}

func (m *Member) serveStreams(s *stream.Service) {
	conns, buf := map[*pipe]*stream.Conn{}, new(bytes.Buffer)
	m.Host.Handle(streamVerb, func(q *messaging.Request, reply func([]byte, error)) {
		for p, c := range conns {
			if p.closed.Load() {
				c.Close()
				delete(conns, p)
			}
		}
		p := m.cluster.pipes[types.Int32(q.Body[:4])]
		if conns[p] == nil {
			conns[p] = s.Accept(q.From, buf)
		}
		buf.Reset()
		buf.Write(q.Body[4:])
		_ = conns[p].Answer(m.Life) // the answer says so too
		reply(slices.Clone(buf.Bytes()), nil)
	})
}

func (m *Member) String() string { return fmt.Sprint(m.Host.Addr()) }

// Logger returns a logger that writes to the test's output if HELENUS_LOG is set.
func (m *Member) Logger() *slog.Logger {
	if os.Getenv("HELENUS_LOG") == "" {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(m.Ring.T.Output(), &slog.HandlerOptions{Level: slog.LevelDebug})).With(slog.Any("node", m.Host.Addr()))
}
