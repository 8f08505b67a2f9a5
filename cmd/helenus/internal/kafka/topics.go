package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/helenusdb/helenus/internal/backoff"
)

// topics creates the topics of a feed, and knows where they end.
type topics struct {
	client *kgo.Client
	// ends has an entry for each topic that is known to exist. It holds, for each partition, the offset behind the last record.
	ends map[string][]int64
}

func (t *topics) note(r *kgo.Record) {
	t.ends[r.Topic][r.Partition] = max(t.ends[r.Topic][r.Partition], r.Offset+1)
}

// partitions returns the number of a topic's partitions. If the topic does not exist, it is created as a compacted one. It then has the
// broker's default number of partitions, or one if "single" is true.
func (t *topics) partitions(ctx context.Context, name string, single bool) (int32, error) {
	for pause := (backoff.Pause{First: 10 * time.Millisecond, Most: time.Second}); t.ends[name] == nil; {
		ends, err := t.ask(ctx, name)
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			err = t.create(ctx, name, single)
		}
		// The brokers need a moment until all of them know a new topic and its leaders.
		if t.ends[name] = ends; err != nil && !kerr.IsRetriable(err) || ends == nil && backoff.Sleep(ctx, pause.Next()) != nil {
			return 0, fmt.Errorf("topic %s: %w", name, errors.Join(err, ctx.Err()))
		}
	}
	return int32(len(t.ends[name])), nil //nolint:gosec // Kafka counts partitions in 32 bits
}

var errAnswer = errors.New("the broker's answer lacks the topic")

// ask returns the end of each partition of a topic.
func (t *topics) ask(ctx context.Context, name string) ([]int64, error) {
	about := kmsg.NewPtrMetadataRequest()
	about.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
	found, err := about.RequestWith(ctx, t.client)
	if err != nil || len(found.Topics) != 1 {
		return nil, cmp.Or(err, errAnswer)
	}
	if err := kerr.ErrorForCode(found.Topics[0].ErrorCode); err != nil {
		return nil, err
	}
	list := kmsg.NewPtrListOffsetsRequest()
	list.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: name}}
	for _, p := range found.Topics[0].Partitions {
		last := kmsg.NewListOffsetsRequestTopicPartition()
		last.Partition, last.Timestamp = p.Partition, -1 // the end
		list.Topics[0].Partitions = append(list.Topics[0].Partitions, last)
	}
	listed, err := list.RequestWith(ctx, t.client)
	if err != nil {
		return nil, err
	}
	var ends []int64
	ends = append(ends, make([]int64, len(list.Topics[0].Partitions))...)
	for _, topic := range listed.Topics {
		for _, p := range topic.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return nil, err
			}
			if p.Partition >= 0 && int(p.Partition) < len(ends) {
				ends[p.Partition] = p.Offset
			}
		}
	}
	return ends, nil
}

func (t *topics) create(ctx context.Context, name string, single bool) error {
	topic := kmsg.NewCreateTopicsRequestTopic()
	if topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, -1, -1; single { // -1 asks for the broker's default
		topic.NumPartitions = 1
	}
	topic.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: new("compact")}}
	r := kmsg.NewPtrCreateTopicsRequest()
	r.Topics = append(r.Topics, topic)
	created, err := r.RequestWith(ctx, t.client)
	if err != nil || len(created.Topics) != 1 {
		return cmp.Or(err, errAnswer)
	}
	if err := kerr.ErrorForCode(created.Topics[0].ErrorCode); !errors.Is(err, kerr.TopicAlreadyExists) {
		return err
	}
	return nil
}
