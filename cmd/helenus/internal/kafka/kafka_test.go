package kafka

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/instance/sinks"
	"github.com/helenusdb/helenus/internal/harness"
)

// broker is the client library's stand-in for Kafka. "make feeds" tests against real brokers.
type broker struct {
	*kfake.Cluster
	t   *testing.T
	ctx context.Context //nolint:containedctx // it only ends a test that hangs
}

func newBroker(t *testing.T) broker {
	ctx, cancel := context.WithTimeout(t.Context(), harness.Patience)
	t.Cleanup(cancel)
	b := broker{kfake.MustCluster(kfake.NumBrokers(1), kfake.DefaultNumPartitions(1)), t, ctx}
	t.Cleanup(b.Close)
	return b
}

// open connects the feed f of a cluster, and sends a row and a mark.
func (b broker) open(cluster string, claims bool) (*connection, error) {
	target := feed.Target{Cluster: cluster, Feed: "f", Topics: []string{"f.resolved", "f.k.t"}, Claims: claims}
	c, _, err := Connector(&sinks.Settings{Brokers: b.ListenAddrs()})(b.ctx, target)
	if err != nil {
		return nil, err
	}
	b.t.Cleanup(c.Close)
	return c.(*connection), b.send(c)
}

func (b broker) mustOpen(cluster string, claims bool) *connection {
	b.t.Helper()
	c, err := b.open(cluster, claims)
	matches(b.t, err, "<nil>")
	return c
}

func (b broker) send(c feed.Connection) error {
	row := envelope.Message{Op: envelope.Updated, Topic: "f.k.t", Partition: []byte{1}, Key: []byte("{}"), Value: []byte("{}")}
	return c.Send(b.ctx, []envelope.Message{row, (&envelope.Encoder{Stem: "f"}).Mark(time.Now(), "ALL", 0, nil)})
}

func (b broker) refuse(request kmsg.Key, why *kerr.Error) {
	b.Fault(kfake.Fault{Keys: []kmsg.Key{request}, Err: why, Count: -1})
}

func matches(t *testing.T, got any, pattern string) {
	if t.Helper(); !regexp.MustCompile(pattern).MatchString(fmt.Sprint(got)) {
		t.Fatalf("%q does not match %s", fmt.Sprint(got), pattern)
	}
}

// TestOnlyEvidenceMakesTopicForeign checks that neither a gap in the offsets nor a refused read counts as another cluster.
func TestOnlyEvidenceMakesTopicForeign(t *testing.T) {
	b := newBroker(t)
	c := b.mustOpen("ours", false)
	plain, err := kgo.NewClient(kgo.SeedBrokers(b.ListenAddrs()...))
	matches(t, err, "<nil>")
	defer plain.Close()
	matches(t, plain.ProduceSync(b.ctx, &kgo.Record{Topic: "f.resolved", Key: []byte("gap")}).FirstErr(), "<nil>")
	matches(t, b.send(c), "<nil>")

	if _, err := b.open("theirs", false); !errors.Is(err, feed.ErrForeign) {
		t.Fatal("another cluster gets", err)
	}
	b.mustOpen("theirs", true)
	matches(t, b.send(c), "the cluster theirs, has written to the topic f.resolved")
	b.refuse(kmsg.Fetch, kerr.TopicAuthorizationFailed)
	b.mustOpen("theirs", false)
}

func TestTopicThatForgets(t *testing.T) {
	for _, x := range []struct{ policy, age, size, want string }{
		{"delete", "9000000", "-1", `topic f.k.t \(retention.ms=9000000\).* f RESCAN`}, {"compact,delete", "-1", "900000", `\(retention.bytes=900000\)`},
		{"compact", "9000000", "900000", `^{\[] }$`}, {"delete", "-1", "-1", `^{\[] }$`},
	} {
		b := newBroker(t)
		matches(t, b.CreateTopic("f.resolved", 1, nil), "<nil>")
		matches(t, b.CreateTopic("f.k.t", 1, map[string]string{"cleanup.policy": x.policy, "retention.ms": x.age, "retention.bytes": x.size}), "<nil>")
		c := b.mustOpen("ours", false)
		remarks := func(pattern string) {
			harness.Await(t, pattern, func() bool {
				c.reviewed = time.Time{}
				matches(t, b.send(c), "<nil>")
				return regexp.MustCompile(pattern).MatchString(fmt.Sprint(*c.remarks.Load()))
			})
		}
		remarks(x.want)
		b.refuse(kmsg.DescribeConfigs, kerr.TopicAuthorizationFailed)
		remarks(`^{\[] The feed cannot tell.*DescribeConfigs of the topic f.k.t: TOPIC_AUTH`)
	}
}

func TestErrorsNameTheirCause(t *testing.T) {
	for request, want := range map[kmsg.Key]string{
		kmsg.InitProducerID: "taking the transactional id helenus.ours.f", kmsg.Metadata: "describing the topic f.resolved", kmsg.CreateTopics: "creating the topic f.resolved",
		kmsg.ListOffsets: "listing the offsets of partition 0 of the topic f.resolved", kmsg.Produce: "writing to partition 0 of the topic f.k.t",
		kmsg.EndTxn: "committing a transaction of helenus.ours.f",
	} {
		b := newBroker(t)
		b.refuse(request, kerr.PolicyViolation)
		_, err := b.open("ours", false)
		matches(t, err, want+": .*POLICY_VIOLATION")
	}
	b := newBroker(t)
	b.ControlKey(kmsg.CreateTopics.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		answer := r.ResponseKind().(*kmsg.CreateTopicsResponse)
		answer.Topics = []kmsg.CreateTopicsResponseTopic{{ErrorCode: kerr.PolicyViolation.Code, ErrorMessage: new("ask the platform team")}}
		return answer, nil, true
	})
	_, err := b.open("ours", false)
	matches(t, err, "The broker says: ask the platform team")
}

// TestRecordsThatArePutOff lets a broker put records off for ever. With the library's defaults, the feed would get only a timeout.
func TestRecordsThatArePutOff(t *testing.T) {
	harness.Tier2(t)
	b := newBroker(t)
	b.refuse(kmsg.Produce, kerr.NotEnoughReplicas)
	_, err := b.open("ours", false)
	matches(t, err, "^writing to partition 0 of the topic f.k.t: NOT_ENOUGH_REPLICAS")
}
