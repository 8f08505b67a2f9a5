//go:build outside

package feeds

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// startCompany starts three brokers that replicate everything, and returns the settings of a sink that reaches them through TLS and SCRAM.
// The sink's user has no rights yet. The brokers and the test itself use the listeners without a login.
func startCompany(t *testing.T) (brokers [3]*Broker, yaml string) {
	files := &site{T: t}
	identity, err := start.Identity()
	files.must(err)
	pem := files.file("broker.pem", identity)
	var controllers, voters, secure []string
	for i := range brokers {
		controllers, secure = append(controllers, spareport.Number(t)), append(secure, "127.0.0.1:"+spareport.Number(t))
		voters = append(voters, fmt.Sprint(i+1, "@127.0.0.1:", controllers[i]))
	}
	var starts errgroup.Group
	for i := range brokers {
		o := BrokerOptions{
			Dir: t.TempDir(), Port: spareport.Number(t), ControllerPort: controllers[i], Listeners: ",SASL_SSL://" + secure[i],
			Format: []string{"--add-scram", "SCRAM-SHA-512=[name=helenus,password=secret]"},
			Settings: strings.Join([]string{
				fmt.Sprint("node.id=", i+1), "controller.quorum.voters=" + strings.Join(voters, ","),
				"default.replication.factor=3", "min.insync.replicas=2", "transaction.state.log.replication.factor=3", "transaction.state.log.min.isr=2",
				"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
				"ssl.keystore.type=PEM", "ssl.keystore.location=" + pem, "sasl.enabled.mechanisms=SCRAM-SHA-512",
				"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
			}, "\n"),
		}
		starts.Go(func() (err error) {
			if brokers[i], err = NewBroker(o); err == nil {
				t.Cleanup(brokers[i].Kill)
			}
			return err
		})
	}
	files.must(starts.Wait())
	return brokers, fmt.Sprintf("feed_sinks: {events: {kafka: ['%s'], ca_file: %q, sasl: scram-sha-512, username: helenus, password_file: %q}}",
		strings.Join(secure, "', '"), pem, files.file("password", "secret"))
}

// TestThreeBrokers runs a feed with only the ACLs of the manual.
func TestThreeBrokers(t *testing.T) {
	brokers, yaml := startCompany(t)
	b, s := brokers[0], newSite(t, 3, yaml)
	const create, status = "CREATE CHANGEFEED sales FOR k.t, k.timed INTO 'events'", "nodetool -h HOST feeds"
	s.query(keyspace(3), "CREATE TABLE k.t"+rowColumns, "CREATE TABLE k.timed (p int PRIMARY KEY)", create)
	page, err := os.ReadFile("../../docs/feeds.md")
	s.must(err)
	grants := regexp.MustCompile(`kafka-acls.sh --bootstrap-server \S+ (.*)`).FindAllStringSubmatch(string(page), -1)
	for i, lacking := range []string{"TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "describing the topic sales.resolved: TOPIC_AUTHORIZATION_FAILED"} {
		s.says(status, lacking)
		s.tool(b, "AclCommand", grants[i][1])
	}
	s.read(b, "sales", "t")
	if out, err := s.helenus(status); err != nil || strings.Contains(out, "Warning") || strings.Contains(out, "Unchecked") {
		t.Errorf("%v\n%s", err, out)
	}

	s.delays(b, 0, 20) // Java compiles the brokers' code meanwhile
	delays := s.delays(b, 1_000_000, 30)
	p99 := delays[len(delays)*99/100]
	t.Logf("of %d changes at %d a second, half arrive within %v, 99 %% within %v, and all within %v", len(delays), rate, delays[len(delays)/2], p99, slices.Max(delays))
	if p99 > time.Second {
		t.Error("more than 1 % of the changes need over a second")
	}

	goOn, stop := s.keepWriting()
	for i, end := range []func(*Broker){(*Broker).Stop, (*Broker).Kill, (*Broker).Stop} {
		goOn()
		end(brokers[i])
		began := time.Now()
		s.read(brokers[(i+1)%3], "sales", "t")
		t.Logf("without broker %d, the consumer has a new mark after %v", i+1, time.Since(began))
		s.must(brokers[i].Start())
		harness.Await(s, "all replicas are in sync", func() bool {
			return !strings.Contains(s.tool(b, "TopicCommand", "--describe --under-replicated-partitions"), "Partition:")
		})
	}
	stop()
	s.expectEqual("t", s.read(b, "sales", "t"))

	// With a producer's usual rights, a new feed still uses the topics of its predecessor.
	s.tool(b, "AclCommand", "--remove --force --allow-principal User:helenus --resource-pattern-type prefixed --topic sales. --operation Read --operation DescribeConfigs")
	s.query("DROP CHANGEFEED sales", create, "DELETE FROM k.t WHERE p = 1")
	s.expectEqual("t", s.read(b, "sales", "t"))
	s.says("nodetool -h HOST checkup", "cannot tell whether its topics keep old rows")
}

// rate is the number of changes in a second while delays are measured.
const rate = 2000

// delays writes rows with the keys from "first" on. It returns in order how long each has taken from its planned time to a consumer.
func (s *site) delays(b *Broker, first, seconds int) (delays []time.Duration) {
	session, began, seen := s.session(), time.Now().Add(2*time.Second), map[int]bool{}
	due := func(i int) time.Time { return began.Add(time.Duration(i) * time.Second / rate) }
	const writers = 64
	var writes errgroup.Group
	var late [writers]time.Duration
	for w := range writers {
		writes.Go(func() (err error) {
			for i := w; err == nil && i < seconds*rate; i += writers {
				time.Sleep(time.Until(due(i)))
				err = harness.Poll(func() error { return session.Query("INSERT INTO k.timed (p) VALUES (?)", first+i).Exec() })
				late[w] = max(late[w], time.Since(due(i)))
			}
			return err
		})
	}
	s.poll(b, "sales.k.timed", func(r *kgo.Record) {
		var key rowKey
		if r.Attrs.IsControl() {
			return
		}
		if s.must(json.Unmarshal(r.Key, &key)); key.P >= first && !seen[key.P] {
			seen[key.P], delays = true, append(delays, time.Since(due(key.P-first)))
		}
	}, func() bool { return len(delays) == seconds*rate })
	s.must(writes.Wait())
	s.Logf("the writes themselves have ended up to %v after their planned times", slices.Max(late[:]))
	slices.Sort(delays)
	return delays
}
