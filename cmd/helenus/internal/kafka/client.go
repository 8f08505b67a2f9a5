package kafka

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/helenusdb/helenus/cluster/instance/sinks"
)

// newClient returns a producer with the given transactional id.
//
// It relies on these defaults of the library. All replicas in sync confirm a record, and a repeated request stores no record twice. No request
// creates a topic by the way. A broker aborts a transaction after 40 seconds, which is longer than a feed waits for one. The buffer of 50,000
// records and the requests of 100 MiB are larger than what a feed produces at once.
func newClient(ctx context.Context, s *sinks.Settings, files *sinks.Files, id string) (*kgo.Client, error) {
	options := []kgo.Opt{
		kgo.SeedBrokers(s.Brokers...), kgo.ClientID("helenus"), kgo.TransactionalID(id), kgo.DisableClientMetrics(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.UnknownTopicRetries(0), kgo.ProducerBatchMaxBytes(largestBatch),
		// Records that a broker puts off, as it does while the last commit ends, wait for the next metadata. The default is 5 seconds.
		kgo.MetadataMinAge(50 * time.Millisecond),
		// By default, such records are repeated for ever, and the operator never learns the broker's reason.
		kgo.RecordRetries(100),
		// The default pauses grow to 5 seconds, which a feed would lose whenever a broker restarts.
		kgo.RetryBackoffFn(func(failures int) time.Duration { return min(time.Duration(failures)*50*time.Millisecond, time.Second) }),
	}
	if files.Read().TLS != nil {
		options = append(options, kgo.Dialer(func(ctx context.Context, network, host string) (net.Conn, error) {
			return (&tls.Dialer{NetDialer: &net.Dialer{Timeout: 10 * time.Second}, Config: files.Read().TLS}).DialContext(ctx, network, host)
		}))
	}
	if s.SASL != "" {
		mechanism, err := login(ctx, s, files)
		if err != nil {
			return nil, err
		}
		options = append(options, kgo.SASL(mechanism))
	}
	return kgo.NewClient(options...)
}
