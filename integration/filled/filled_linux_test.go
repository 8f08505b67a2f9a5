package filled

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

const (
	volume = 128 << 20
	value  = 16000
	rows   = volume * 70 / 100 / value
)

// scaled has the settings that shrink with the volume.
var scaled = []string{
	"HELENUS_MEMTABLE_HEAP_SPACE=2MiB", "HELENUS_MEMTABLE_OFFHEAP_SPACE=2MiB", "HELENUS_COMMITLOG_SEGMENT_SIZE=1MiB",
	"HELENUS_COMPACTION_THROUGHPUT=0MiB/s", "HELENUS_AUTO_SNAPSHOT=false",
}

func TestMain(m *testing.M) { os.Exit(start.WithDefaultPorts(m.Run)) }

// site is a ring whose node "small" has its data and its commit log on a small volume. Each node is a replica of the table k.t.
type site struct {
	*start.Ring
	t     *testing.T
	small int
	// donor has all rows in one SSTable.
	donor *donor
}

// donor names the backup and the snapshot of a table.
type donor struct{ backup, snapshot string }

// ways maps each way to fill a node to the number of that node, and to the steps. The ring has one node at first.
var ways = map[string]struct {
	small int
	fill  func(*site)
}{
	"writes":  {0, func(s *site) { s.write(0) }},
	"restore": {0, func(s *site) { s.run("restore", s.donor.backup, "--host", s.Host(0), "--table", "k.t") }},
	"import":  {0, (*site).importSnapshot},
	"load": {0, func(s *site) {
		s.run("sstable", "load", "-d", s.Host(0), "--target-keyspace", "k", "--target-table", "t", s.donor.snapshot)
	}},
	"join": {1, func(s *site) {
		s.importSnapshot()
		s.must(s.Add())
	}},
	"repair": {1, func(s *site) {
		s.must(s.Add())
		s.importSnapshot()
		s.nodetool("repair", "-full", "k")
	}},
}

// TestFilledNodeTakesOverwrites runs each way with and without the undo window. CI runs one of them.
func TestFilledNodeTakesOverwrites(t *testing.T) {
	harness.Tier2(t)
	start.NeedNamespaces(t)
	source := newDonor(t)
	for name, way := range ways {
		for _, window := range []string{"0s", "1h"} {
			t.Run(name+", window "+window, func(t *testing.T) {
				if name != "restore" || window == "0s" {
					harness.Tier3(t)
				}
				s := newSite(t, way.small, "HELENUS_UNDO_WINDOW="+window)
				s.donor = source
				way.fill(s)
				s.expect(0)
				s.write(1)
				s.write(2)
				s.expect(2)
			})
		}
	}
}

func newDonor(t *testing.T) *donor {
	s := newSite(t, -1)
	s.write(0)
	s.nodetool("flush")
	s.nodetool("compact", "k", "t")
	s.nodetool("snapshot", "-t", "all", "k")
	found, err := filepath.Glob(s.Dir(0) + "/data/k/t-*/snapshots/all/*-Data.db")
	if err != nil || len(found) != 1 {
		t.Fatalf("the snapshot has %v: %v", found, err)
	}
	d := &donor{backup: t.TempDir(), snapshot: filepath.Dir(found[0])}
	s.run("backup", d.backup, "--host", s.Host(0))
	return d
}

func newSite(t *testing.T, small int, env ...string) *site {
	s := &site{t: t, small: small}
	var err error
	s.Ring, err = start.NewPreparedRing("", 1, func(node int, cmd *exec.Cmd) (func(), error) {
		cmd.Env = append(cmd.Env, env...)
		if node == small {
			script := fmt.Sprintf(`mkdir data && mount -t tmpfs -o size=%d none data && exec "$@"`, volume)
			cmd.Path, cmd.Args = "/bin/sh", append([]string{"sh", "-c", script, "sh"}, cmd.Args...)
			cmd.Env, cmd.SysProcAttr = append(cmd.Env, scaled...), start.InNamespaces(syscall.CLONE_NEWNS)
		}
		return func() {}, nil
	})
	s.must(err)
	t.Cleanup(func() { s.must(s.Stop()) })
	session := s.connect(0)
	replication := fmt.Sprintf("{'class': 'SimpleStrategy', 'replication_factor': %d}", max(small+1, 1))
	s.must(session.Query("CREATE KEYSPACE k WITH replication = " + replication).Exec())
	s.must(session.Query("CREATE TABLE k.t (k int PRIMARY KEY, round int, v blob) WITH compaction = " +
		"{'class': 'SizeTieredCompactionStrategy', 'min_sstable_size': 100000}").Exec())
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) run(args ...string) {
	s.t.Helper()
	cmd, err := start.Command(args...)
	s.must(err)
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// nodetool runs a command on the first node.
func (s *site) nodetool(args ...string) {
	s.t.Helper()
	s.run(append([]string{"nodetool", "-h", s.Host(0)}, args...)...)
}

func (s *site) importSnapshot() { s.nodetool("import", "--copy-data", "k", "t", s.donor.snapshot) }

func (s *site) connect(node int) *gocql.Session {
	cluster := gocql.NewCluster(s.Host(node))
	cluster.Timeout, cluster.HostFilter = harness.Patience, gocql.WhiteListHostFilter(s.Host(node))
	session, err := cluster.CreateSession()
	s.must(err)
	s.t.Cleanup(func() { start.CloseSession(session) })
	return session
}

// write writes each row once, in a random order. A node may refuse a write for a while, but not for good.
func (s *site) write(round int) {
	session, v := s.connect(0), make([]byte, value)
	for _, k := range harness.Rand(uint64(round)).Perm(rows) {
		_, _ = rand.Read(v) // never fails
		insert := session.Query("INSERT INTO k.t (k, round, v) VALUES (?, ?, ?)", k, round, v).Consistency(gocql.All)
		harness.AwaitSuccess(s.t, insert.Exec)
	}
}

// expect checks that the small node has each row of a round.
func (s *site) expect(round int) {
	var count int
	query := s.connect(s.small).Query("SELECT count(*) FROM k.t WHERE round = ? ALLOW FILTERING", round).Consistency(gocql.One).PageSize(100)
	if err := query.Scan(&count); err != nil || count != rows {
		s.t.Fatalf("the node has %d of %d rows of round %d: %v", count, rows, round, err)
	}
}
