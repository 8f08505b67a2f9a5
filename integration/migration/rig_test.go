package migration

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

var cassandra = os.Getenv("MIGRATE_ORIGIN")

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRing(t testing.TB, n int, env ...string) *start.Ring {
	t.Helper()
	spareport.NeedAddresses(t)
	r, err := start.NewRingOf(slices.Repeat([][]string{env}, n))
	must(t, err)
	t.Cleanup(func() {
		if err := r.Stop(); err != nil {
			t.Error(err)
		}
	})
	return r
}

// lateExpiry lets rows expire after 2038.
const lateExpiry = "HELENUS_STORAGE_COMPATIBILITY_MODE=NONE"

// modern says that the origin tells the times of collections' elements, and has vectors and late expiries.
var modern = cassandra == "" || cassandra >= "5"

// originRing is some nodes of Helenus or of Cassandra.
type originRing struct{ *start.Ring }

// newOrigin starts the origin. Nodes of Cassandra that run already are used, and stay.
func newOrigin(t testing.TB) originRing { return newOriginOf(t, 3) }

func newOriginOf(t testing.TB, nodes int) originRing {
	if cassandra == "" {
		return originRing{newRing(t, nodes, lateExpiry)}
	}
	o := originRing{start.Addresses(fmt.Sprint("127.0.", nodes, cassandra[:1]), nodes)}
	for i := range o.Nodes {
		if o.judge(t, i, "status") != "running" {
			t.Cleanup(func() { o.judge(t, i, "clean") })
			o.judge(t, i, "start")
		}
	}
	return o
}

// nodetool runs Cassandra's nodetool against a node of Cassandra.
func (o originRing) nodetool(t testing.TB, i int, args ...string) {
	o.judge(t, i, append([]string{"java", "-XX:TieredStopAtLevel=1", "org.apache.cassandra.tools.NodeTool", "-p", o.judge(t, i, "jmx")}, args...)...)
}

// snapshot takes a snapshot of keyspaces on a node of Cassandra, with the tables that say which node it is.
func (o originRing) snapshot(t testing.TB, i int, tag string, keyspaces ...string) {
	o.nodetool(t, i, append([]string{"snapshot", "-t", tag, "system"}, keyspaces...)...)
}

func (o originRing) judge(t testing.TB, i int, args ...string) string {
	t.Helper()
	cmd := exec.Command(filepath.Join(start.Root(), "integration", "oracle", "cassandra"), args...)
	// A node gives up if its seed does not answer within the ring delay. The script's second is too short for a busy machine.
	cmd.Env = append(os.Environ(), "JUDGE_HOST="+o.Host(i), "JUDGE_SEED="+o.Host(0), "JUDGE_FLAGS=-Dcassandra.ring_delay_ms=5000")
	if cassandra != "5.0.6" {
		cmd.Env = append(cmd.Env, "JUDGE_VERSION="+cassandra)
	}
	// Nodes that start within seconds may not have heard of each other, and would then allocate the same tokens.
	random, tokens := rand.New(rand.NewPCG(uint64(i), 0)), make([]string, 16)
	for j := range tokens {
		tokens[j] = fmt.Sprint(int64(random.Uint64()))
	}
	yaml := "initial_token: " + strings.Join(tokens, ",")
	if modern && len(o.Nodes) > 1 {
		yaml += "\nstorage_compatibility_mode: NONE"
	}
	cmd.Env = append(cmd.Env, "JUDGE_YAML="+yaml)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("cassandra %s: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// crash kills a node, calls meanwhile, and starts the node again.
func (o originRing) crash(t testing.TB, i int, meanwhile func()) {
	if cassandra == "" {
		must(t, o.Kill(i))
		meanwhile()
		must(t, o.Restart(i))
		return
	}
	must(t, exec.Command("kill", "-9", o.judge(t, i, "pid")).Run())
	defer o.judge(t, i, "start")
	defer o.judge(t, i, "stop") // waits for the process
	meanwhile()
}

// observer is the address from which a test looks at the origin. The migration is told to ignore it.
const observer = "127.0.0.99"

func observing(c *gocql.ClusterConfig) {
	c.Dialer = &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(observer)}}
}

// connect returns a session at QUORUM that repeats nothing.
func connect(t testing.TB, r *start.Ring, options ...func(*gocql.ClusterConfig)) (s *gocql.Session) {
	t.Helper()
	harness.AwaitSuccess(t, func() (err error) {
		c := gocql.NewCluster(r.Host(0))
		c.Timeout, c.ReconnectInterval, c.NumConns, c.WriteCoalesceWaitTime = 30*time.Second, 200*time.Millisecond, 1, 0
		c.Logger, c.PoolConfig.HostSelectionPolicy = gocql.NewLogger(gocql.LogLevelNone), gocql.TokenAwareHostPolicy(gocql.RoundRobinHostPolicy())
		for _, set := range options {
			set(c)
		}
		s, err = c.CreateSession()
		return err
	})
	t.Cleanup(func() { start.CloseSession(s) })
	return s
}

func run(t testing.TB, s *gocql.Session, statements ...string) {
	t.Helper()
	for _, text := range statements {
		if err := s.Query(text).Exec(); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
}

func keyspace(name string, replicas int) string {
	return fmt.Sprintf("CREATE KEYSPACE IF NOT EXISTS %s WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': %d}", name, replicas)
}

func migrate(t testing.TB, r *start.Ring, args ...string) string {
	t.Helper()
	out, err := r.Migrate(0, args...)
	must(t, err)
	return out
}

// insist is migrate for a step that may be refused for a while, as after a restart.
func insist(t testing.TB, r *start.Ring, args ...string) (out string) {
	t.Helper()
	harness.AwaitSuccess(t, func() (err error) {
		out, err = r.Migrate(0, args...)
		return err
	})
	return out
}

func refused(t testing.TB, r *start.Ring, why string, args ...string) {
	t.Helper()
	if out, err := r.Migrate(0, args...); err == nil || !strings.Contains(out, why) {
		t.Fatalf("helenus migrate %v was not refused with %q:\n%s", args, why, out)
	}
}

// awaitRefusal is refused for a step that may first fail for another reason, as after a restart of the origin.
func awaitRefusal(t testing.TB, r *start.Ring, why, step string) {
	t.Helper()
	harness.AwaitSuccess(t, func() error {
		out, err := r.Migrate(0, step)
		if err == nil {
			t.Fatalf("%s was not refused with %q:\n%s", step, why, out)
		}
		if !strings.Contains(out, why) {
			return errors.New(out)
		}
		return nil
	})
}

// awaitStatus waits until the status does or does not match a pattern.
func awaitStatus(t testing.TB, r *start.Ring, pattern string, matches bool) {
	t.Helper()
	harness.AwaitSuccess(t, func() error {
		if out := migrate(t, r, "status", "--json"); regexp.MustCompile(pattern).MatchString(out) != matches {
			return fmt.Errorf("waiting for %s to be %v in %s", pattern, matches, out)
		}
		return nil
	})
}

func nodetool(t testing.TB, r *start.Ring, i int, args ...string) {
	t.Helper()
	cmd, err := start.Command(append([]string{"nodetool", "-h", r.Host(i)}, args...)...)
	must(t, err)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("nodetool %v: %v\n%s", args, err, out)
	}
}

// hexValue takes any value as it comes. A checksum stands for the end of a long one.
type hexValue string

func (h *hexValue) UnmarshalCQL(_ gocql.TypeInfo, v []byte) error {
	if *h = "null"; v != nil {
		*h = hexValue(fmt.Sprintf("0x%x", v[:min(len(v), 200)]))
	}
	if len(v) > 200 {
		*h += hexValue(fmt.Sprintf("..%x", crc32.ChecksumIEEE(v)))
	}
	return nil
}

// rowsOf returns each row of a query as its columns' names and bytes.
func rowsOf(q *gocql.Query) ([][]string, error) { return rowsIn(q.Iter()) }

func rowsIn(it *gocql.Iter) (rows [][]string, err error) {
	values, into := make([]hexValue, len(it.Columns())), []any{}
	for i := range values {
		into = append(into, &values[i])
	}
	for it.Scan(into...) {
		var line []string
		for i, c := range it.Columns() {
			line = append(line, c.Name+"="+string(values[i]))
		}
		rows = append(rows, line)
	}
	return rows, it.Close()
}

// expectEqual compares the results of queries on both sides. Both count TTLs from the same second.
func expectEqual(t testing.TB, when string, origin, target *gocql.Session, queries ...string) {
	t.Helper()
	now := int(time.Now().Unix())
	for _, text := range queries {
		var sides [2][][]string
		for i, s := range []*gocql.Session{origin, target} {
			harness.AwaitSuccess(t, func() (err error) {
				sides[i], err = rowsOf(s.Query(text).Consistency(gocql.All).WithNowInSeconds(now).PageSize(500))
				return err
			})
		}
		for i := range min(len(sides[0]), len(sides[1])) {
			for j, want := range sides[0][i] {
				if got := sides[1][i][j]; got != want {
					t.Fatalf("%s, the sides differ in %s, row %v: %.300s here, %.300s at the origin", when, text[strings.Index(text, "FROM"):], sides[0][i][:2], got, want)
				}
			}
		}
		if len(sides[0]) != len(sides[1]) || len(sides[0]) == 0 {
			t.Fatalf("%s, the sides differ in %s: %d rows here, %d at the origin", when, text, len(sides[1]), len(sides[0]))
		}
	}
}
