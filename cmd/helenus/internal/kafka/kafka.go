// Package kafka is the sink of change feeds that writes to Apache Kafka. Each batch is a transaction under the feed's id, so the broker refuses
// a former runner once its successor has connected.
package kafka

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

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
		a, err := s.Read()
		if err != nil {
			return nil, found, err
		}
		options := []kgo.Opt{
			kgo.SeedBrokers(s.Brokers...), kgo.ClientID("helenus"), kgo.TransactionalID("helenus." + t.Cluster + "." + t.Feed), kgo.DisableClientMetrics(),
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.UnknownTopicRetries(0), kgo.ProducerBatchMaxBytes(largestBatch),
		}
		if a.TLS != nil {
			options = append(options, kgo.DialTLSConfig(a.TLS))
		}
		switch login := (scram.Auth{User: s.Username, Pass: a.Secret}); s.SASL {
		case "plain":
			options = append(options, kgo.SASL(plain.Auth{User: s.Username, Pass: a.Secret}.AsMechanism()))
		case "scram-sha-256":
			options = append(options, kgo.SASL(login.AsSha256Mechanism()))
		case "scram-sha-512":
			options = append(options, kgo.SASL(login.AsSha512Mechanism()))
		}
		client, err := kgo.NewClient(options...)
		if err != nil {
			return nil, found, err
		}
		c := &connection{client: client, topics: map[string]*topic{}, headers: []kgo.RecordHeader{{Key: clusterHeader, Value: []byte(t.Cluster)}}}
		// Getting the producer's id makes the broker refuse all earlier producers of the feed.
		err = c.within(ctx, func() error {
			if err := client.Ping(ctx); err != nil {
				return err
			}
			if _, _, err := client.ProducerID(ctx); err != nil {
				return err
			}
			found, err = c.openTopics(ctx, t)
			return err
		})
		if err != nil {
			c.Close()
			return nil, found, err
		}
		return c, found, nil
	}
}

type connection struct {
	client *kgo.Client
	// topics has the topics both by the names that the feed has for them and by their names in Kafka.
	topics  map[string]*topic
	headers []kgo.RecordHeader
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
		if err := c.client.BeginTransaction(); err != nil {
			return err
		}
		for len(batch) > 0 {
			n := together(batch)
			if err := c.produce(ctx, batch[:n]); err != nil {
				return err
			}
			batch = batch[n:]
		}
		return c.client.EndTransaction(ctx, kgo.TryCommit)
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
	results := c.client.ProduceSync(ctx, records...)
	for _, r := range results {
		if slices.ContainsFunc(refusing, func(e error) bool { return errors.Is(r.Err, e) }) {
			return &feed.Refusal{Reason: r.Err}
		}
	}
	err := results.FirstErr()
	for _, r := range records {
		err = cmp.Or(err, c.topics[r.Topic].note(r))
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
