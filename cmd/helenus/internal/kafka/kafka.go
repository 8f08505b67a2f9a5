// Package kafka is the sink of change feeds that writes to Apache Kafka. Each batch is a transaction under the feed's id, so the broker refuses
// a former runner once its successor has connected.
package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/instance/sinks"
	"github.com/helenusdb/helenus/cql/token"
)

// These are the sizes of a batch of records for one partition. Brokers take about a MiB by default. A message that is larger goes in a batch
// of its own, which an operator may have allowed for the topic.
const usualBatch, largestBatch = 1_000_000, 64 << 20

// Connector returns the connector of a sink that is Kafka.
func Connector(s *sinks.Settings) feed.Connector {
	return func(ctx context.Context, t feed.Target) (_ feed.Connection, found feed.Topics, _ error) {
		files, err := s.Open()
		if err != nil {
			return nil, found, err
		}
		c := &connection{
			target: t, files: files, id: "helenus." + t.Cluster + "." + t.Feed,
			topics: map[string]*topic{}, headers: []kgo.RecordHeader{{Key: clusterHeader, Value: []byte(t.Cluster)}},
		}
		if c.client, err = newClient(ctx, s, files, c.id); err != nil {
			return nil, found, err
		}
		// Getting the producer's id makes the broker refuse all earlier producers of the feed.
		err = c.within(ctx, func() error {
			if err := c.client.Ping(ctx); err != nil {
				return during(err, "connecting to %s", strings.Join(s.Brokers, ", "))
			}
			if _, _, err := c.client.ProducerID(ctx); err != nil {
				return during(err, "taking the transactional id %s", c.id)
			}
			found, err = c.openTopics(ctx, t)
			return err
		})
		if err != nil {
			c.Close()
			return nil, found, err
		}
		c.review(ctx)
		found.Remarks = func() feed.Remarks { return *c.remarks.Load() }
		return c, found, nil
	}
}

type connection struct {
	client *kgo.Client
	target feed.Target
	files  *sinks.Files
	// id is the transactional id.
	id string
	// topics has the topics both by the names that the feed has for them and by their names in Kafka.
	topics  map[string]*topic
	headers []kgo.RecordHeader
	// remarks is what the last review has found, and reviewed is its time.
	remarks  atomic.Pointer[feed.Remarks]
	reviewed time.Time
}

// Close implements feed.Connection. The next producer of the feed aborts a transaction that is still open.
func (c *connection) Close() { c.client.Close() }

// within runs work that uses the client. It closes the client when ctx ends, because the client does not give up records that it has sent.
func (c *connection) within(ctx context.Context, work func() error) error {
	defer context.AfterFunc(ctx, c.Close)()
	err := work()
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("no answer from Kafka in time: %w", err)
	}
	return err
}

// Send implements feed.Connection.
func (c *connection) Send(ctx context.Context, batch []envelope.Message) error {
	return c.within(ctx, func() error {
		c.review(ctx)
		if err := c.client.BeginTransaction(); err != nil {
			return during(err, "beginning a transaction of %s", c.id)
		}
		for len(batch) > 0 {
			n := together(batch)
			if err := c.produce(ctx, batch[:n]); err != nil {
				return err
			}
			batch = batch[n:]
		}
		return during(c.client.EndTransaction(ctx, kgo.TryCommit), "committing a transaction of %s", c.id)
	})
}

// together returns how many of the first messages may be produced at once. A mark goes alone, because it names the offsets of all earlier ones.
func together(batch []envelope.Message) int {
	const recordBytes = 100
	size := 0
	for i := range batch {
		m := &batch[i]
		if size += 2*(len(m.Key)+recordBytes) + len(m.Value); i > 0 && (size > usualBatch || m.Op == envelope.Resolved) {
			return i
		}
	}
	return len(batch)
}

// refusing lists the errors by which a broker says that it will never take a batch of records.
var refusing = []error{kerr.MessageTooLarge, kerr.RecordListTooLarge, kerr.InvalidRecord}

func (c *connection) produce(ctx context.Context, messages []envelope.Message) error {
	var records []*kgo.Record
	for i := range messages {
		made, err := c.recordsOf(ctx, &messages[i])
		if err != nil {
			return err
		}
		records = append(records, made...)
	}
	var err error
	for _, r := range c.client.ProduceSync(ctx, records...) {
		if slices.ContainsFunc(refusing, func(e error) bool { return errors.Is(r.Err, e) }) {
			return &feed.Refusal{Reason: r.Err}
		}
		if err == nil && r.Err != nil {
			err = during(r.Err, "writing to partition %d of the topic %s", r.Record.Partition, r.Record.Topic)
		}
	}
	for i := 0; err == nil && i < len(records); i++ {
		r, t := records[i], c.topics[records[i].Topic]
		err = c.checkGap(ctx, t, r)
		t.ends[r.Partition] = max(t.ends[r.Partition], r.Offset+1)
	}
	return err
}

// rangeHeader marks the record of a deleted range, so that Kafka Connect can filter it out.
const rangeHeader = "helenus.range"

// recordsOf returns the records of a message. The partition key chooses the partition, so that a range comes in order with its rows.
func (c *connection) recordsOf(ctx context.Context, m *envelope.Message) (out []*kgo.Record, err error) {
	t, value, headers := c.topics[m.Topic], m.Value, c.headers
	if m.Op == envelope.Range {
		headers = append(slices.Clip(headers), kgo.RecordHeader{Key: rangeHeader, Value: []byte("true")})
	}
	add := func(partition int, value []byte) {
		out = append(out, &kgo.Record{Topic: t.name, Partition: int32(partition), Key: m.Key, Value: value, Headers: headers})
	}
	if m.Op == envelope.Resolved {
		if value, err = c.withOffsets(ctx, m); err != nil {
			return nil, err
		}
	}
	if m.Partition == nil {
		for p := range t.ends {
			add(p, value)
		}
		return out, nil
	}
	p := int(token.Murmur3{}.Token(m.Partition).Prefix % uint64(len(t.ends)))
	if add(p, value); m.Tombstone {
		add(p, nil)
	}
	return out, nil
}

// withOffsets adds to a mark, for each partition of its topics, the offset below which a consumer must have read.
func (c *connection) withOffsets(ctx context.Context, m *envelope.Message) ([]byte, error) {
	if err := c.checkTopics(ctx); err != nil {
		return nil, err
	}
	offsets := map[string][]int64{}
	for _, name := range m.Covers {
		offsets[c.topics[name].name] = c.topics[name].ends
	}
	b, err := json.Marshal(offsets)
	return slices.Concat(m.Value[:len(m.Value)-1], []byte(`,"offsets":`), b, []byte("}")), err
}
