package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/helenusdb/helenus/cluster/feed"
)

// clusterHeader is the header in which each record names its cluster. A topic belongs to the cluster that has written its last records.
const clusterHeader = "helenus.cluster"

// checkOwner returns feed.ErrForeign if a topic belongs to another cluster. A feed that has used the topic before needs no permission to read it.
func (c *connection) checkOwner(ctx context.Context, t *topic, cluster string, used bool) error {
	starts, err := c.offsets(ctx, t, atStart)
	for p := 0; err == nil && p < len(t.ends); p++ {
		var last *kgo.Record
		// The last records may be those of aborted transactions, so the search goes back in growing steps.
		for end, step := t.ends[p], int64(8); err == nil && last == nil && end > starts[p]; end, step = end-step, 4*step {
			last, err = c.lastRecord(ctx, t, int32(p), max(end-step, starts[p]), end)
		}
		if last == nil {
			continue
		}
		for _, h := range last.Headers {
			if h.Key == clusterHeader && string(h.Value) != cluster {
				return fmt.Errorf("%w, and %s has the messages of the cluster %.40s", feed.ErrForeign, t.name, h.Value)
			}
		}
	}
	switch {
	case !errors.Is(err, kerr.TopicAuthorizationFailed):
		return err
	case used:
		return nil
	}
	return fmt.Errorf("%w, and the feed lacks the permission to read whose messages %s has", feed.ErrForeign, t.name)
}

// lastRecord reads a partition from one offset at least to another, and returns the last committed record, or nil.
func (c *connection) lastRecord(ctx context.Context, t *topic, partition int32, from, to int64) (last *kgo.Record, err error) {
	for from < to {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, from, usualBatch
		r := kmsg.NewPtrFetchRequest()
		r.IsolationLevel, r.Topics = 1, []kmsg.FetchRequestTopic{{Topic: t.name, TopicID: t.id, Partitions: []kmsg.FetchRequestTopicPartition{p}}} // 1 is read_committed
		got, err := r.RequestWith(ctx, c.client.Broker(int(t.leaders[partition])))
		if err != nil || len(got.Topics) != 1 || len(got.Topics[0].Partitions) != 1 {
			return nil, cmp.Or(err, errAnswer)
		}
		options := kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: kgo.ReadCommitted(), Topic: t.name, Partition: partition}
		read, next := kgo.ProcessFetchPartition(options, &got.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
		if len(read.Records) > 0 {
			last = read.Records[len(read.Records)-1]
		}
		if read.Err != nil || next <= from {
			return last, read.Err
		}
		from = next
	}
	return last, nil
}
