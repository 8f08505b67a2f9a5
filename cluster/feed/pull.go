package feed

import (
	"cmp"
	"encoding/json"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
)

// pullWait is how long a pull waits for messages.
const pullWait = time.Second

// mailbox is the Sink of a feed whose consumer pulls. It holds one batch until the consumer has acknowledged it.
type mailbox struct {
	batch []envelope.Message
	done  func(error)
	// arrived, unless nil, answers a pull that waits.
	arrived func()
}

// Open implements Sink.
func (*mailbox) Open(_ Target, done func(Topics, error)) { done(Topics{}, nil) }

// Send implements Sink.
func (m *mailbox) Send(batch []envelope.Message, done func(error)) {
	m.batch, m.done = batch, done
	m.wake()
}

// Close implements Sink.
func (m *mailbox) Close() { m.batch, m.done = nil, nil }

func (m *mailbox) wake() {
	if answer := m.arrived; answer != nil {
		m.arrived = nil
		answer()
	}
}

// Pull acknowledges a batch, and asks the feed's runner for the next one. The batch is empty if the runner has none, or cannot be reached.
func (s *Service) Pull(p operations.FeedPull, done func(operations.FeedBatch, error)) {
	state, none := s.opts.State(), operations.FeedBatch{Messages: []operations.FeedMessage{}}
	later := func() { s.env.AfterFunc(pullWait/4, func() { done(none, nil) }) }
	switch f := state.Feed(p.Feed); {
	case f == nil:
		done(none, operations.Argument("there is no change feed %q", p.Feed))
	case f.Sink != "":
		done(none, operations.Refused("the change feed %s sends its messages to the sink %q", f.Name, f.Sink))
	case f.State == metadata.FeedFailed:
		done(none, operations.Refused("the change feed %s has failed: %s", f.Name, f.Reason))
	case f.State == metadata.FeedPaused:
		none.Paused = cmp.Or(f.Reason, "an operator has paused it")
		later()
	case state.Node(f.Runner) == nil:
		later()
	default:
		m := messaging.Message{Verb: messaging.FeedPull, Body: encode(p), Epoch: state.Epoch, Timeout: pullWait + fetchTime}
		s.call(state.Node(f.Runner), m, func(b []byte, err error) {
			var batch operations.FeedBatch
			if err != nil || json.Unmarshal(b, &batch) != nil {
				later()
				return
			}
			done(batch, nil)
		})
	}
}

func (s *Service) servePull(body []byte, reply func([]byte, error)) {
	var p operations.FeedPull
	if err := json.Unmarshal(body, &p); err != nil {
		reply(nil, err)
		return
	}
	w := s.watchOf(p.Feed)
	if w == nil || w.runner == nil {
		reply(nil, errStaleTerm)
		return
	}
	r := w.runner
	m, ok := r.sink.(*mailbox)
	if !ok {
		reply(nil, errStaleTerm)
		return
	}
	if done := m.done; done != nil && p.Ack == (operations.FeedPlace{Term: r.encoder.Term, Seq: m.batch[len(m.batch)-1].Seq}) {
		m.Close()
		done(nil)
	}
	m.wake()
	var stop func()
	m.arrived = func() {
		stop()
		batch := operations.FeedBatch{Messages: make([]operations.FeedMessage, len(m.batch)), Now: s.opts.Trusted()}
		for i, x := range m.batch {
			batch.Messages[i], batch.Last = operations.FeedMessage{Key: x.Key, Value: x.Value}, operations.FeedPlace{Term: r.encoder.Term, Seq: x.Seq}
		}
		reply(batch.JSON(), nil)
	}
	if stop = s.env.AfterFunc(pullWait, m.wake); m.batch != nil {
		m.wake()
	}
}
