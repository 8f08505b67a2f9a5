package feed_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/testutil/simring"
)

// sinkLimits describes an imperfect sink. The zero value takes everything.
type sinkLimits struct {
	// The sink takes one request in oneIn, at random, and no request of several messages with more than "largest" bytes.
	oneIn, largest int
	// retryAfter, unless 0, is how long the sink asks a runner to wait whose request it does not take.
	retryAfter time.Duration
	// vague says that the sink answers a large request like any other failure. It takes one request in the time "every", the last one at "last".
	vague bool
	every time.Duration
	last  time.Time
	// cutOff, unless nil, is a node that never reaches the sink.
	cutOff *simring.Member
	// losses counts how often the sink has lost its topics, and offered counts the messages about rows in all requests.
	losses, offered int
}

func drawLimits(f *fed) sinkLimits {
	random := f.World.Rand()
	l := sinkLimits{oneIn: random.IntN(3), largest: []int{0, 800, 4000}[random.IntN(3)], retryAfter: time.Duration(random.IntN(2)) * 300 * time.Millisecond}
	if random.IntN(6) == 0 {
		l.cutOff = f.Members[0]
	}
	return l
}

// simulatedSink is the connection of one runner to the consumer.
type simulatedSink struct {
	*consumer
	on *simring.Member
	// connection is the number that the consumer has given this connection. life counts the calls of Close.
	connection, life int
	// knownLosses is sinkLimits.losses as of the last Open. The runner has been asked to send nothing before notBefore.
	knownLosses int
	notBefore   time.Time
}

var errSink = errors.New("the sink has failed")

// call runs work at the consumer after a while. The work may be done although the runner gets an error, and even after it has got that error.
func (s *simulatedSink) call(work func() error, done func(error)) {
	w, life, of := s.World, s.life, s.on.Feeds
	delay := time.Duration(w.Rand().Int64N(int64(s.slow)))
	reply := func(err error) {
		if s.on.Host.Up() && s.on.Feeds == of {
			s.on.Host.AfterFunc(time.Millisecond, func() {
				if s.life == life {
					done(err)
				}
			})
		}
	}
	switch rough := s.downUntil.After(w.Now().Add(-10 * time.Second)); {
	case s.downUntil.After(w.Now()) || s.on == s.cutOff:
		reply(errSink)
	case rough && w.Rand().IntN(20) == 0:
		reply(errSink)
		w.After(delay*5, func() { _ = work() }) // nobody waits for the result any more
	case rough && w.Rand().IntN(60) == 0: // another runner may have taken over by then
		w.After(8*time.Second, func() { reply(work()) })
	default:
		w.After(delay, func() { reply(work()) })
	}
}

func (s *simulatedSink) Open(t feed.Target, done func(feed.Topics, error)) {
	life, topics := s.life, feed.Topics{Found: map[string]metadata.Topic{}}
	s.call(func() error {
		if s.opened++; s.life == life {
			s.connection, s.knownLosses = s.opened, s.losses
		}
		for _, name := range t.Topics {
			topics.Found[name] = metadata.Topic{ID: fmt.Sprint(s.losses), Partitions: 1}
		}
		return nil
	}, func(err error) { done(topics, err) })
}

func (s *simulatedSink) Close() { s.life++ }

func (s *simulatedSink) Send(batch []envelope.Message, done func(error)) {
	if s.World.Now().Before(s.notBefore) {
		s.T.Error("the runner does not wait as long as the sink has asked")
	}
	s.offered += sliceutil.Count(batch, func(m envelope.Message) bool { return m.Op != envelope.Resolved })
	connection, losses := s.connection, s.knownLosses
	s.call(func() error {
		switch {
		case s.fences && connection != s.opened:
			s.seen["batches that the sink has fenced"]++
			return errSink
		case s.largest > 0 && len(batch) > 1 && sliceutil.Sum(batch, func(m envelope.Message) int { return len(m.Value) }) > s.largest:
			if s.seen["batches that were too large"]++; s.vague {
				return errSink
			}
			return &feed.Refusal{Reason: errSink}
		case s.World.Now().Sub(s.last) < s.every:
			return &feed.Busy{Reason: errSink}
		case s.oneIn > 1 && s.World.Rand().IntN(s.oneIn) > 0:
			if s.seen["batches beyond the sink's rate"]++; s.retryAfter > 0 {
				return &feed.Busy{Reason: errSink, Wait: s.retryAfter}
			}
			return errSink
		case losses != s.losses && batch[len(batch)-1].Op == envelope.Resolved: // as with Kafka, only a mark checks the topics
			return errSink
		}
		s.last = s.World.Now()
		for i := range batch {
			s.take(&batch[i])
		}
		return nil
	}, func(err error) {
		if busy, ok := errors.AsType[*feed.Busy](err); ok {
			s.notBefore = s.World.Now().Add(busy.Wait)
		}
		done(err)
	})
}

// TestFeedsWithBacklog works off a backlog into a sink that takes one request in two. Tier 3 adds sinks that are harder to please.
func TestFeedsWithBacklog(t *testing.T) {
	harness.Tier2(t)
	sinks := []struct {
		sinkLimits
		rows, batch int
		within      time.Duration
	}{
		{sinkLimits{oneIn: 2}, 300, 1000, time.Hour},
		{sinkLimits{oneIn: 20}, 8, 1000, 2 * time.Hour},
		{sinkLimits{every: 10 * time.Second}, 500, 20_000, 20 * time.Minute},
		{sinkLimits{largest: 4000, vague: true}, 500, 0, 20 * time.Minute},
	}
	for seed := range harness.Seeds(t, harness.ByTier(1, 1, 6)) {
		for _, sink := range sinks[:harness.ByTier(1, 1, len(sinks))] {
			synctest.Test(t, func(t *testing.T) {
				f := newFed(simring.Empty(t, seed, simring.NewTable(1, types.TInt)), seed, feedSetup{batch: sink.batch}, map[string]int{})
				defer f.Close()
				f.create()
				f.pause()
				for key := range sink.rows {
					f.send(f.holder(), &fedWrite{key: key, timestamp: 1000, level: cql.LocalQuorum})
				}
				f.Run(time.Second)
				c, began := f.consumer, f.World.Now()
				c.sinkLimits = sink.sinkLimits
				earlierRunners := c.seen["runners"]
				if f.state(schema.ResumeFeed); !f.Until(sink.within, func() bool { return len(c.rows) == sink.rows }) {
					t.Fatalf("a sink with %+v has only %d rows", sink, len(c.rows))
				}
				if sink.oneIn == 2 {
					f.awaitMark()
					// By chance the sink may fail for stallTime. The runner then gives up, and a second one repeats the round.
					runners := min(c.seen["runners"]-earlierRunners, 2)
					if c.offered > 3*sink.rows*runners {
						t.Errorf("%d runners have each offered the sink more than three messages for a row", runners)
					}
				}
				t.Logf("%d rows take %d messages and %v", sink.rows, c.offered, f.World.Now().Sub(began).Round(time.Second))
			})
		}
	}
}
