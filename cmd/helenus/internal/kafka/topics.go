package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// topic is a topic of the feed.
type topic struct {
	name string
	// id is zero if the broker is older than Kafka 2.8.
	id [16]byte
	// leaders has the broker of each partition. ends has the offset behind the last record of each partition into which the feed writes.
	leaders []int32
	ends    []int64
	// watched is true if the feed must notice that another cluster writes to the topic. It becomes false if the feed may not read.
	watched bool
}

// openTopics finds or creates the topics of a feed, and checks that they are not those of another cluster.
func (c *connection) openTopics(ctx context.Context, target feed.Target) (feed.Topics, error) {
	all := feed.Topics{Found: map[string]metadata.Topic{}}
	for i, name := range target.Topics {
		t, created, err := c.openTopic(ctx, name, i == 0)
		if errors.Is(err, errCollides) { // no table has a hyphen in its name
			dot := strings.LastIndexByte(name, '.')
			t, created, err = c.openTopic(ctx, name[:dot]+"-"+name[dot+1:], i == 0)
		}
		if err != nil {
			return all, err
		}
		id, old := fmt.Sprintf("%x", t.id), target.Known[name]
		if old.ID == id { // a row must stay in its partition, even if the topic has got further ones
			t.ends = t.ends[:min(len(t.ends), old.Partitions)]
		}
		if t.watched = i == 0; !target.Claims && (t.watched || old.ID != id) {
			if err := c.checkOwner(ctx, t); err != nil {
				return all, err
			}
		}
		if c.topics[name], c.topics[t.name], all.Found[name] = t, t, (metadata.Topic{ID: id, Partitions: len(t.ends)}); created {
			all.Created = append(all.Created, name)
		}
	}
	return all, nil
}

// openTopic returns a topic. If the topic does not exist, it is created as a compacted one. It then has the broker's default number of
// partitions, or one if "single" is true.
func (c *connection) openTopic(ctx context.Context, name string, single bool) (t *topic, created bool, err error) {
	for pause := (backoff.Pause{First: 10 * time.Millisecond, Most: time.Second}); ; {
		if t, err = c.ask(ctx, name); err == nil {
			return t, created, nil
		}
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			if err = during(c.create(ctx, name, single), "creating the topic %s", name); err == nil {
				created = true
			}
		}
		// The brokers need a moment until all of them know a new topic and its leaders.
		if err != nil && !kerr.IsRetriable(err) && !errors.Is(err, kerr.TopicAlreadyExists) || backoff.Sleep(ctx, pause.Next()) != nil {
			return nil, false, cmp.Or(err, during(ctx.Err(), "waiting for the new topic %s", name))
		}
	}
}

// describe returns the metadata of some topics, in any order.
func (c *connection) describe(ctx context.Context, names ...string) ([]kmsg.MetadataResponseTopic, error) {
	about := kmsg.NewPtrMetadataRequest()
	about.Topics = sliceutil.Map(names, func(name string) kmsg.MetadataRequestTopic { return kmsg.MetadataRequestTopic{Topic: &name} })
	found, err := about.RequestWith(ctx, c.client)
	if err != nil || len(found.Topics) != len(names) {
		return nil, during(cmp.Or(err, errAnswer), "describing the topics %.500s", strings.Join(names, ", "))
	}
	for _, t := range found.Topics {
		err = cmp.Or(err, during(kerr.ErrorForCode(t.ErrorCode), "describing the topic %s", nameOf(t)))
	}
	return found.Topics, err
}

func nameOf(t kmsg.MetadataResponseTopic) string { return *cmp.Or(t.Topic, new("")) }

// checkTopics returns an error if a topic has been deleted since the connection was opened, even if it exists again.
func (c *connection) checkTopics(ctx context.Context) error {
	ids := map[string][16]byte{}
	for _, t := range c.topics {
		ids[t.name] = t.id
	}
	found, err := c.describe(ctx, slices.Collect(maps.Keys(ids))...)
	for _, t := range found {
		if err == nil && t.TopicID != ids[nameOf(t)] {
			return fmt.Errorf("the topic %s has been deleted and created again", nameOf(t))
		}
	}
	return err
}

// ask returns a topic that exists.
func (c *connection) ask(ctx context.Context, name string) (*topic, error) {
	found, err := c.describe(ctx, name)
	if err != nil || len(found[0].Partitions) == 0 {
		return nil, cmp.Or(err, during(kerr.LeaderNotAvailable, "describing the topic %s", name))
	}
	partitions := slices.SortedFunc(slices.Values(found[0].Partitions), func(a, b kmsg.MetadataResponseTopicPartition) int { return cmp.Compare(a.Partition, b.Partition) })
	t := &topic{name: name, id: found[0].TopicID, leaders: sliceutil.Map(partitions, func(p kmsg.MetadataResponseTopicPartition) int32 { return p.Leader })}
	t.ends, err = c.offsets(ctx, t, atEnd)
	return t, err
}

// These are Kafka's timestamps for the two ends of a partition.
const atEnd, atStart = -1, -2

// offsets returns the offset that each partition of a topic has at a timestamp.
func (c *connection) offsets(ctx context.Context, t *topic, timestamp int64) ([]int64, error) {
	list := kmsg.NewPtrListOffsetsRequest()
	list.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: t.name}}
	for p := range t.leaders {
		one := kmsg.NewListOffsetsRequestTopicPartition()
		one.Partition, one.Timestamp = int32(p), timestamp
		list.Topics[0].Partitions = append(list.Topics[0].Partitions, one)
	}
	listed, err := list.RequestWith(ctx, c.client)
	if err != nil {
		return nil, during(err, "listing the offsets of the topic %s", t.name)
	}
	offsets := make([]int64, len(t.leaders))
	for _, topic := range listed.Topics {
		for _, p := range topic.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return nil, during(err, "listing the offsets of partition %d of the topic %s", p.Partition, t.name)
			}
			if p.Partition >= 0 && int(p.Partition) < len(offsets) {
				offsets[p.Partition] = p.Offset
			}
		}
	}
	return offsets, nil
}

func (c *connection) create(ctx context.Context, name string, single bool) error {
	topic := kmsg.NewCreateTopicsRequestTopic()
	if topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, -1, -1; single { // -1 asks for the broker's default
		topic.NumPartitions = 1
	}
	topic.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: new("compact")}}
	r := kmsg.NewPtrCreateTopicsRequest()
	r.Topics = append(r.Topics, topic)
	created, err := r.RequestWith(ctx, c.client)
	if err != nil || len(created.Topics) != 1 {
		return cmp.Or(err, errAnswer)
	}
	if why := created.Topics[0].ErrorMessage; why != nil && strings.Contains(*why, " collides ") {
		return errCollides
	}
	return brokerError(created.Topics[0].ErrorCode, created.Topics[0].ErrorMessage)
}
