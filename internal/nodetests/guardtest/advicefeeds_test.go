package guardtest

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/sinks"
	"github.com/helenusdb/helenus/cluster/operations"
)

var feedSituations = []situation{
	{"a paused feed", []string{"is in the state"}, func(t *testing.T) *operator {
		o, _ := operatorWithFeed(t, "json")
		o.run("ALTER CHANGEFEED f PAUSE")
		o.remedies["resume the feed"] = func(string) { o.run("ALTER CHANGEFEED f RESUME") }
		return o
	}},
	{"a sink that is down", []string{"meets an error"}, func(t *testing.T) *operator {
		o, sink := operatorWithFeed(t, "json")
		sink.down.Store(true)
		o.run("INSERT INTO k.t (p) VALUES (0)")
		time.Sleep(time.Minute)
		o.remedies[errSinkDown.Error()] = func(string) { sink.down.Store(false) }
		return o
	}},
	{"a feed without its consumer", []string{"is behind by"}, func(t *testing.T) *operator {
		o := newOperator(t, "a b c", threeReplicas)
		o.run("CREATE CHANGEFEED f FOR k.t WITH expiry = false", "INSERT INTO k.t (p) VALUES (0)")
		time.Sleep(5 * time.Minute)
		o.remedies["See that its consumer runs"] = func(string) {
			var consumer sync.WaitGroup
			t.Cleanup(consumer.Wait)
			consumer.Go(func() { // it ends with the test, and the checkup shows whether it works
				_ = admin.FollowFeed(t.Context(), "f", o.machines[0].run.Node.Feeds.PullFeed, func([]operations.FeedMessage) error { return nil })
			})
		}
		return o
	}},
	{"a consumer that keeps truncated rows", []string{"Do what the warning says"}, func(t *testing.T) *operator {
		o, _ := operatorWithFeed(t, "debezium")
		o.run("TRUNCATE k.t", "INSERT INTO k.t (p) VALUES (0)")
		o.rows["k.t"] = 1
		time.Sleep(time.Minute)
		o.remedies["Pause the feed, empty its topics and the consumers' copies, and run ALTER CHANGEFEED f RESET"] = func(string) {
			o.run("ALTER CHANGEFEED f PAUSE", "ALTER CHANGEFEED f RESET")
		}
		return o
	}},
}

// operatorWithFeed starts a ring with a feed of k.t into a mock of Kafka.
func operatorWithFeed(t *testing.T, envelope string) (*operator, *mockSink) {
	o, sink := hireOperator(t, "feed_sinks", "{events: {kafka: ['127.0.0.1:9092']}}"), new(mockSink)
	o.adjust = func(_ *machine, _ *config.Config, options *instance.Options) {
		options.Kafka = func(*sinks.Settings) feed.Connector {
			return func(context.Context, feed.Target) (feed.Connection, feed.Topics, error) {
				return sink, feed.Topics{}, nil
			}
		}
	}
	o.found("a b c", threeReplicas).run("CREATE CHANGEFEED f FOR k.t INTO 'events' WITH envelope = '" + envelope + "'")
	time.Sleep(10 * time.Second)
	return o, sink
}

var errSinkDown = errors.New("the broker is down")

// mockSink takes all messages, unless it is down.
type mockSink struct{ down atomic.Bool }

func (s *mockSink) Send(context.Context, []envelope.Message) error {
	if s.down.Load() {
		return errSinkDown
	}
	return nil
}

func (*mockSink) Close() {}
