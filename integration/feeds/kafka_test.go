//go:build outside

package feeds

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// startBroker starts a Kafka that compacts its topics at once.
func startBroker(t *testing.T, o BrokerOptions) *Broker {
	o.Dir, o.Port, o.ControllerPort = t.TempDir(), spareport.Number(t), spareport.Number(t)
	o.Settings += "\nlog.roll.ms=2000\nlog.cleaner.backoff.ms=500\nlog.cleaner.min.cleanable.ratio=0.01\nlog.initial.task.delay.ms=500"
	b, err := NewBroker(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Kill)
	return b
}

func sinkOf(b *Broker) string { return fmt.Sprintf("feed_sinks: {events: {kafka: [%q]}}", b.Address) }

// tool runs one of Kafka's tools, and returns its output.
func (s *site) tool(b *Broker, name, args string) string {
	s.Helper()
	out, err := Java(strings.Fields("org.apache.kafka.tools." + name + " --bootstrap-server " + b.Address + " " + args)...).CombinedOutput()
	if err != nil {
		s.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

// mark is a resolved mark in Kafka.
type mark struct {
	Resolved time.Time
	Level    string
	Offsets  map[string][]int64
}

// poll passes the committed records of a topic, and the ends of its transactions, to "each" until "enough" is true.
func (s *site) poll(b *Broker, topic string, each func(*kgo.Record), enough func() bool) {
	s.Helper()
	c, err := kgo.NewClient(kgo.SeedBrokers(b.Address), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(),
		kgo.MetadataMinAge(100*time.Millisecond))
	s.must(err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(s.Context(), 5*time.Minute)
	defer cancel()
	for !enough() {
		if c.PollFetches(ctx).EachRecord(each); ctx.Err() != nil {
			out, _ := s.helenus("nodetool -h HOST feeds") // only for the report
			s.Fatalf("the topic %s does not go on:\n%s", topic, out)
		}
	}
}

// read returns the records of a feed's topic from its beginning, up to the offsets of a mark that is later than the call.
func (s *site) read(b *Broker, feed, table string) (records []*kgo.Record) {
	s.Helper()
	var m mark
	began, topic := time.Now(), feed+".k."+table
	s.poll(b, feed+".resolved", func(r *kgo.Record) {
		if !r.Attrs.IsControl() {
			s.must(json.Unmarshal(r.Value, &m))
		}
	}, func() bool { return m.Level == "ALL" && m.Resolved.After(began) })
	left := slices.Clone(m.Offsets[topic])
	s.poll(b, topic, func(r *kgo.Record) {
		if !r.Attrs.IsControl() && r.Offset < m.Offsets[topic][r.Partition] {
			records = append(records, r)
		}
		if r.Offset+1 >= left[r.Partition] {
			left[r.Partition] = 0
		}
	}, func() bool { return slices.Max(left) == 0 })
	return records
}

// writeUntil writes and deletes rows, ranges and partitions of k.t until a context ends. A statement that fails may still have its effect.
func (s *site) writeUntil(ctx context.Context, session *gocql.Session, answered *atomic.Int64) {
	random := rand.New(rand.NewPCG(1, 2))
	for v := 0; ctx.Err() == nil; v++ {
		p, c := random.IntN(60), random.IntN(20)
		q := session.Query("INSERT INTO k.t (p, c, v) VALUES (?, ?, ?)", p, c, v)
		switch random.IntN(40) {
		case 0:
			q = session.Query("DELETE FROM k.t WHERE p = ?", p)
		case 1, 2:
			q = session.Query("DELETE FROM k.t WHERE p = ? AND c >= ? AND c < ?", p, c, c+4)
		case 3, 4, 5:
			q = session.Query("DELETE FROM k.t WHERE p = ? AND c = ?", p, c)
		case 6, 7, 8:
			q.WithTimestamp(time.Now().Add(-time.Duration(random.IntN(20)) * time.Second).UnixMicro())
		}
		if q.Exec() == nil {
			answered.Add(1)
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// TestTopicEqualsTable writes while the runner's node is killed, a runner is frozen until another one has taken over, a node joins and the
// broker is killed. The compacted topic must then equal the table.
func TestTopicEqualsTable(t *testing.T) {
	b := startBroker(t, BrokerOptions{})
	s := newSite(t, 3, sinkOf(b))
	s.query(keyspace(3), "CREATE TABLE k.t"+rowColumns)
	goOn, stop := s.keepWriting()
	goOn()
	s.query("CREATE CHANGEFEED f FOR k.t INTO 'events' WITH initial_scan = true AND envelope = 'row'")
	for _, fault := range []struct{ begin, end func(int) error }{{s.Kill, func(i int) error { return s.Restart(i) }}, {s.Pause, s.Resume}} {
		s.read(b, "f", "t")
		old := s.runner()
		s.through = (old + 1) % 3
		s.must(fault.begin(old))
		harness.AwaitSuccess(s, func() error { return map[bool]error{true: errors.New("no node takes over")}[s.runner() == old] })
		goOn()
		s.must(fault.end(old))
	}
	s.must(s.Add())
	goOn()
	b.Kill()
	goOn()
	s.must(b.Start())
	goOn()
	stop()

	// Kafka compacts only the segments before the newest one, so a last write to each partition follows after a while.
	time.Sleep(3 * time.Second)
	for p := range 60 {
		s.query(fmt.Sprintf("INSERT INTO k.t (p, c, v) VALUES (%d, 99, 0)", p))
	}
	records := s.read(b, "f", "t")
	harness.AwaitSuccess(s, func() error {
		if records = s.read(b, "f", "t"); len(records) > 60*22 {
			return fmt.Errorf("the topic still has %d records", len(records))
		}
		return nil
	})
	s.expectEqual("t", records)
}

// TestLogins sends through TLS with each mechanism of SASL that Apache Kafka has, and with a wrong password and a wrong authority.
func TestLogins(t *testing.T) {
	files, port := &site{T: t}, spareport.Number(t)
	identity, err := start.Identity()
	stranger, failure := start.Identity()
	files.must(errors.Join(err, failure))
	pem, password := files.file("broker.pem", identity), files.file("password", "secret\n")
	b := startBroker(t, BrokerOptions{
		Listeners: ",SASL_SSL://127.0.0.1:" + port,
		Format:    []string{"--add-scram", "SCRAM-SHA-256=[name=ann,password=secret]", "--add-scram", "SCRAM-SHA-512=[name=ann,password=secret]"},
		Settings: strings.Join([]string{
			"ssl.keystore.type=PEM", "ssl.keystore.location=" + pem, "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER", "connections.max.reauth.ms=3600000",
			`listener.name.sasl_ssl.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";`,
			`listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="secret";`,
			"listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
			"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
		}, "\n"),
	})
	sinks := map[string][3]string{
		"plain": {"plain", pem, password}, "short": {"scram-sha-256", pem, password}, "long": {"scram-sha-512", pem, password},
		"guess": {"plain", pem, files.file("password", "guess")}, "stranger": {"plain", files.file("stranger.pem", stranger), password},
	}
	// The broker takes tokens without a signature, and ends each session together with its token.
	var tokens atomic.Int32
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		const seconds = 10
		encode := base64.RawURLEncoding.EncodeToString
		claims := fmt.Appendf(nil, `{"sub": "ann", "jti": "%d", "exp": %d}`, tokens.Add(1), time.Now().Unix()+seconds)
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": "%s.%s.", "expires_in": %d}`, encode([]byte(`{"alg": "none"}`)), encode(claims), seconds)
	}))
	defer issuer.Close()
	yaml := fmt.Sprintf("feed_sinks:\n  oauth: {kafka: ['127.0.0.1:%s'], sasl: oauthbearer, ca_file: %q, token_url: %q, client_id: ann, client_secret_file: %q, extensions: {pool: p}}\n",
		port, pem, issuer.URL, password)
	for name, x := range sinks {
		yaml += fmt.Sprintf("  %s: {kafka: ['127.0.0.1:%s'], sasl: %s, ca_file: %q, username: ann, password_file: %q}\n", name, port, x[0], x[1], x[2])
	}
	s := newSite(t, 1, yaml)
	s.query(keyspace(1), "CREATE TABLE k.t (k int PRIMARY KEY, v text)")
	for name := range sinks {
		s.query(fmt.Sprintf("CREATE CHANGEFEED %s FOR k.t INTO '%[1]s'", name))
	}
	s.query("CREATE CHANGEFEED oauth FOR k.t INTO 'oauth'")
	harness.Await(s, "the first token has expired", func() bool { return tokens.Load() >= 3 })
	s.query("INSERT INTO k.t (k) VALUES (1)")
	for _, name := range []string{"plain", "short", "long", "oauth"} {
		if records := s.read(b, name, "t"); len(records) == 0 || string(records[0].Key) != `{"k":1}` {
			t.Errorf("the feed %s has sent %v", name, records)
		}
	}
	s.says("nodetool -h HOST feeds", "SASL_AUTHENTICATION_FAILED", "certificate")
}

// TestRowTooLarge writes a row that the broker refuses. The feed must pause, name the row, and lose no other.
func TestRowTooLarge(t *testing.T) {
	b := startBroker(t, BrokerOptions{})
	s := newSite(t, 1, sinkOf(b))
	s.query(keyspace(1), "CREATE TABLE k.t (k int PRIMARY KEY, v text)", "CREATE CHANGEFEED f FOR k.t INTO 'events' WITH envelope = 'row'", "ALTER CHANGEFEED f PAUSE")
	noise := make([]byte, 1<<20)
	_, err := rand.NewChaCha8([32]byte{}).Read(noise)
	s.must(err)
	s.query("INSERT INTO k.t (k, v) VALUES (1, 'small')", fmt.Sprintf("INSERT INTO k.t (k, v) VALUES (2, '%x')", noise), "ALTER CHANGEFEED f RESUME")
	s.says("nodetool -h HOST feeds", "paused", `{"k":2}`, "MESSAGE_TOO_LARGE")
	s.query("UPDATE k.t SET v = 'cured' WHERE k = 2", "ALTER CHANGEFEED f RESUME")
	values := map[string]bool{}
	for _, r := range s.read(b, "f", "t") {
		values[string(r.Value)] = true
	}
	if !maps.Equal(values, map[string]bool{`{"k":1,"v":"small"}`: true, `{"k":2,"v":"cured"}`: true}) {
		t.Errorf("the topic has %v", values)
	}
}
