package feed

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/row"
)

// The requests between nodes are JSON. The answer to a fetch is the length of a fetched in JSON, that JSON, and the notices.

// Verbs lists the verbs that Service.Serve answers.
var Verbs = [...]messaging.Verb{messaging.FeedFetch, messaging.FeedSync, messaging.FeedBeat, messaging.FeedPull}

// fetch is the body of messaging.FeedFetch and of messaging.FeedSync.
type fetch struct {
	Feed string
	ID   schema.UUID
	Term uint64
	// Life is the run of the node to which the cursors belong.
	Life       uint64
	After, Ack notice.Cursor
}

// fetched is the answer to a fetch.
type fetched struct {
	Life      uint64
	Orders    []notice.Order
	Next, End notice.Cursor
	// Schema is the epoch of the node's schema after it has taken the notices. It is 0 from a node of format 10.
	Schema  uint64
	notices []byte
}

// beat is the body of messaging.FeedBeat.
type beat struct {
	Feed     string
	Term     uint64
	Progress operations.FeedProgress
}

// Serve returns the handler of one of the Verbs. Any goroutine may call the handler.
func (s *Service) Serve(v messaging.Verb) messaging.Handler {
	return func(q *messaging.Request, reply func([]byte, error)) {
		if v == messaging.FeedBeat {
			s.opts.Post(func() { s.takeBeat(q.Body) })
			return
		}
		if reply == nil {
			return
		}
		s.opts.Await(q.Epoch, q.Deadline, func() {
			if v == messaging.FeedPull {
				s.opts.Post(func() { s.servePull(q.Body, reply) })
			} else {
				s.opts.Spawn(func() { reply(s.serveRunner(v, q)) })
			}
		})
	}
}

// errRestarted says that a node may have lost writes that the runner has read from it.
var errRestarted = errors.New("the node has restarted")

// serveRunner answers a fetch or a sync. It may block.
func (s *Service) serveRunner(v messaging.Verb, q *messaging.Request) ([]byte, error) {
	var x fetch
	if err := json.Unmarshal(q.Body, &x); err != nil {
		return nil, err
	}
	switch f := s.opts.State().Feed(x.Feed); {
	case f == nil || f.ID != x.ID || f.Term != x.Term:
		return nil, errStaleTerm
	case q.Epoch < s.opts.Fence():
		return nil, coordinator.ErrOutdated
	case v == messaging.FeedSync && x.Life != s.life:
		return nil, errRestarted
	case v == messaging.FeedSync:
		return nil, s.opts.SyncLog()
	case x.Life != s.life:
		x.After, x.Ack = notice.Cursor{}, notice.Cursor{}
	}
	b, err := s.opts.Notices.Fetch(x.ID, x.After, x.Ack)
	if err != nil {
		return nil, err
	}
	return (&fetched{Life: s.life, Orders: b.Orders, Next: b.Next, End: b.End, Schema: s.opts.State().Schema.Epoch, notices: b.Notices}).encode(), nil
}

func (x *fetched) encode() []byte {
	head := encode(x)
	return append(append(binary.AppendUvarint(nil, uint64(len(head))), head...), x.notices...)
}

// cut keeps only the notices that begin within the first so many bytes. A later fetch brings the others again.
func (x *fetched) cut(bytes int) {
	rest := notice.Skip(x.notices, bytes)
	x.notices, x.Next.Notices = x.notices[:len(x.notices)-len(rest)], x.Next.Notices-uint64(len(rest))
}

func decodeFetched(b []byte) (*fetched, error) {
	r, x := row.Reader{B: b}, new(fetched)
	err := json.Unmarshal(r.Bytes(), x)
	x.notices = r.B
	return x, err
}

func encode(v any) []byte {
	b, _ := json.Marshal(v) // the requests have only fields that always encode
	return b
}

// call sends a request to a node, which may be this one.
func (s *Service) call(n *ring.Node, m messaging.Message, done func([]byte, error)) {
	if m.To = n.ID; n.ID != s.opts.Self {
		s.env.Call(n.Internode, m, done)
		return
	}
	// The deadline matters only if the node must wait for an epoch, and this node has the epoch of its own requests.
	s.Serve(m.Verb)(&messaging.Request{Epoch: m.Epoch, Body: m.Body, Deadline: s.env.Now().Add(m.Timeout)}, func(b []byte, err error) {
		s.opts.Post(func() { done(b, err) })
	})
}

// beat tells all other nodes that this node runs a feed.
func (s *Service) beat(w *watch) {
	body := encode(beat{w.name, w.runner.encoder.Term, w.report})
	for _, n := range s.opts.State().Topology.Nodes() {
		if n.ID != s.opts.Self && s.opts.Alive(n) {
			s.env.Call(n.Internode, messaging.Message{Verb: messaging.FeedBeat, To: n.ID, Body: body, Timeout: time.Second}, nil)
		}
	}
}

func (s *Service) takeBeat(body []byte) {
	var b beat
	if json.Unmarshal(body, &b) != nil {
		return
	}
	if w := s.watchOf(b.Feed); w != nil && w.term == b.Term {
		w.heard, w.report = s.env.Now(), b.Progress
	}
}
