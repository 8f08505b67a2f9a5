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

// stranger returns the id of the other cluster that has written a record, or "". The record may be nil.
func (c *connection) stranger(r *kgo.Record) string {
	for _, h := range cmp.Or(r, new(kgo.Record)).Headers {
		if h.Key == clusterHeader && string(h.Value) != c.target.Cluster {
			return fmt.Sprintf("%.40s", h.Value)
		}
	}
	return ""
}

// checkOwner returns feed.ErrForeign if the last records of a topic show that it belongs to another cluster.
func (c *connection) checkOwner(ctx context.Context, t *topic) error {
	starts, err := c.offsets(ctx, t, atStart)
	for p := 0; err == nil && p < len(t.ends); p++ {
		var last *kgo.Record
		// The last records may be those of aborted transactions, so the search goes back in growing steps.
		for end, step := t.ends[p], int64(8); err == nil && last == nil && end > starts[p]; end, step = end-step, 4*step {
			err = c.read(ctx, t, int32(p), max(end-step, starts[p]), end, kgo.ReadCommitted(), func(r *kgo.Record) { last = r })
		}
		if other := c.stranger(last); other != "" {
			return fmt.Errorf("%w, and %s has the messages of the cluster %s", feed.ErrForeign, t.name, other)
		}
	}
	return t.unlessForbidden(err)
}

// checkGap returns an error if another cluster has written to a watched topic between the feed's previous record and a new one. The next
// connection then finds out whose topic it is. A gap alone proves nothing: the end of a transaction takes one offset, and on Redpanda its
// beginning takes another.
func (c *connection) checkGap(ctx context.Context, t *topic, produced *kgo.Record) error {
	from, other := t.ends[produced.Partition], ""
	if !t.watched || produced.Offset <= from+1 {
		return nil
	}
	err := c.read(ctx, t, produced.Partition, from, produced.Offset, kgo.ReadUncommitted(), func(r *kgo.Record) { other = cmp.Or(other, c.stranger(r)) })
	if other != "" {
		return fmt.Errorf("another producer, the cluster %s, has written to the topic %s", other, t.name)
	}
	return t.unlessForbidden(err)
}

// unlessForbidden returns the error of a read, or nil if the feed may not read the topic. The feed then takes the topic for its own.
func (t *topic) unlessForbidden(err error) error {
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.watched = false
		return nil
	}
	return during(err, "reading the topic %s", t.name)
}

// read calls "each" with the records of a partition, from one offset at least to another.
func (c *connection) read(ctx context.Context, t *topic, partition int32, from, to int64, level kgo.IsolationLevel, each func(*kgo.Record)) error {
	for from < to {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, from, usualBatch
		r := kmsg.NewPtrFetchRequest()
		r.Topics = []kmsg.FetchRequestTopic{{Topic: t.name, TopicID: t.id, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
		if level == kgo.ReadCommitted() {
			r.IsolationLevel = 1
		}
		leader, _, err := c.client.PartitionLeader(t.name, partition)
		if leader < 0 || err != nil { // the client follows the leaders only of topics to which it has written
			leader = t.leaders[partition]
		}
		got, err := r.RequestWith(ctx, c.client.Broker(int(leader)))
		if err != nil || len(got.Topics) != 1 || len(got.Topics[0].Partitions) != 1 {
			return cmp.Or(err, errAnswer)
		}
		options := kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: level, Topic: t.name, Partition: partition}
		read, next := kgo.ProcessFetchPartition(options, &got.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
		if read.EachRecord(each); read.Err != nil || next <= from {
			return read.Err
		}
		from = next
	}
	return nil
}
