package instance_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/vfs"
)

// rewrites makes each new SSTable of the table "heavy" take a second, and notes which nodes write one at the same time.
type rewrites struct {
	mu     sync.Mutex
	busy   int
	rounds [][]int
	// begun, unless nil, is called with the number of each node that begins.
	begun func(node int)
}

func (w *rewrites) hook(node int, op vfs.Op, name string) error {
	if op != vfs.OpCreate || !strings.Contains(name, "heavy-") || !strings.Contains(name, "Data.db") {
		return nil
	}
	w.mu.Lock()
	if w.busy++; w.busy == 1 {
		w.rounds = append(w.rounds, nil)
	}
	round := &w.rounds[len(w.rounds)-1]
	*round = slices.Sorted(slices.Values(append(*round, node)))
	if w.begun != nil {
		go w.begun(node)
	}
	w.mu.Unlock()
	time.Sleep(time.Second)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.busy--
	return nil
}

// take returns the rounds since the last call, and sets w.begun.
func (w *rewrites) take(begun func(node int)) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	rounds := fmt.Sprint(w.rounds)
	w.rounds, w.begun = nil, begun
	return rounds
}

// TestAllNodes commands six nodes in three racks, while a client writes and reads at QUORUM.
func TestAllNodes(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		var work rewrites
		s := site.Start(t, 6, "num_tokens: 4\nauto_repair: false\nendpoint_snitch: GossipingPropertyFileSnitch", func(o *localring.Options) {
			set, made := o.Set, 0
			o.Hook, o.Set = work.hook, func(c *config.Config) error {
				err := set(c)
				c.DC, c.Rack = "dc1", fmt.Sprint("r", made%3+1)
				made++
				return err
			}
		})
		conn := s.Login("cassandra")
		s.Run(conn, "CREATE KEYSPACE ks WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}",
			"CREATE TABLE ks.heavy (k int PRIMARY KEY)", "CREATE TABLE ks.live (k int PRIMARY KEY)")
		for k := range 50 {
			s.Run(conn, fmt.Sprintf("INSERT INTO ks.heavy (k) VALUES (%d)", k))
		}
		var stop atomic.Bool
		var load sync.WaitGroup
		defer load.Wait()
		defer stop.Store(true)
		app := s.Login("cassandra") // a connection serves one goroutine at a time
		load.Go(func() {
			for k := 0; !stop.Load(); k++ {
				for rows, text := range []string{"INSERT INTO ks.live (k) VALUES (%d)", "SELECT k FROM ks.live WHERE k = %d"} {
					q := wire.Query{Text: fmt.Appendf(nil, text, k), QueryParams: wire.QueryParams{Consistency: cql.Quorum}}
					if res, err := app.Do(wire.OpQuery, q.Append(nil, app.Version())); err != nil || len(res.Rows) != rows {
						t.Errorf("%s: %d rows, %v", q.Text, len(res.Rows), err)
					}
				}
				time.Sleep(100 * time.Millisecond)
			}
		})
		lines := regexp.MustCompile(`(?m)^127\.0\.0\.(\d)  dc1/r\d  (ok|failed|skipped|not run)`)
		expect := func(command string, code int, outcomes, text string) {
			t.Helper()
			out, got := s.TryTool(0, command)
			var found []string
			for _, m := range lines.FindAllStringSubmatch(out, -1) {
				found = append(found, m[1]+" "+m[2])
			}
			if slices.Sort(found); got != code || strings.Join(found, ", ") != outcomes || !strings.Contains(out, text) {
				t.Errorf("%s exits with %d:\n%s", command, got, out)
			}
		}
		rounds := func(want string, begun func(int)) {
			t.Helper()
			if got := work.take(begun); got != want {
				t.Errorf("the nodes have worked in the rounds %s, want %s", got, want)
			}
		}
		const allOK, rewrite = "1 ok, 2 ok, 3 ok, 4 ok, 5 ok, 6 ok", " upgradesstables -a ks heavy"

		expect("--all-nodes flush ks heavy", 0, allOK, "")
		rounds("[[1 2 3 4 5 6]]", nil)
		expect("--all-nodes"+rewrite, 0, allOK, "Running upgradesstables on 127.0.0.2,127.0.0.5")
		rounds("[[1 4] [2 5] [3 6]]", nil)
		if !regexp.MustCompile(`verb=upgradesstables.* relayed_by=127.0.0.1:`).MatchString(s.Logged()) {
			t.Error("no target has logged the relayed call")
		}

		// SimpleStrategy ignores racks, so that here each rack has two replicas.
		s.Run(conn, "CREATE KEYSPACE simple WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 6}")
		expect("--all-nodes"+rewrite, 0, allOK, "")
		rounds("[[1] [4] [2] [5] [3] [6]]", nil)
		s.Run(conn, "DROP KEYSPACE simple")

		expect("setcompactionthroughput 7 --nodes 127.0.0.2,127.0.0.6", 0, "2 ok, 6 ok", "")
		for node := range 6 {
			if out := s.Tool(node, "getcompactionthroughput"); strings.Contains(out, " 7 MB") != (node == 1 || node == 5) {
				t.Errorf("node %d: %s", node+1, out)
			}
		}
		expect("--all-nodes getcompactionthroughput", 0, allOK, "127.0.0.6  dc1/r3  ok: Current compaction throughput: 7 MB/s\n")
		expect("--all-nodes info", 0, allOK, "ok\n    ID ")
		expect("--all-nodes statusbackup", 0, allOK, "not running")
		expect("--all-nodes drain", 1, "", "does not run with --all-nodes")
		expect("--all-nodes setcompactionthroughput many", 1, "", "can not convert")
		expect("--nodes 127.0.0.9 flush", 1, "", "not the address")

		expect("--all-nodes snapshot -kt ks.heavy", 0, allOK, "")
		var listed struct {
			Nodes []struct {
				Answer struct{ Snapshots []operations.Snapshot }
			}
		}
		check(t, json.Unmarshal([]byte(s.Tool(0, "--all-nodes listsnapshots -F json")), &listed))
		var tags []string
		for _, n := range listed.Nodes {
			for _, snapshot := range n.Answer.Snapshots {
				tags = append(tags, snapshot.Tag)
			}
		}
		if len(tags) != 6 || len(slices.Compact(tags)) != 1 {
			t.Errorf("the snapshots are %q", tags)
		}

		expect("--all-nodes acceptclock", 0, allOK, "")
		expect("--nodes 127.0.0.1,127.0.0.2 rebuild -ks system_traces", 0, "1 ok, 2 ok", "")
		expect("--all-nodes repair --full -pr ks live", 0, allOK, "Running repair on 127.0.0.4\n")

		rounds("[]", func(node int) {
			if node == 5 {
				_ = s.Nodes[4].Kill() // the rewrite fails
			}
		})
		expect("--all-nodes"+rewrite, 2, "1 ok, 2 ok, 3 not run, 4 ok, 5 failed, 6 not run", "--nodes 127.0.0.5,127.0.0.3,127.0.0.6\n")
		rounds("[[1 4] [2 5]]", nil)
		harness.Await(t, "the node is down", func() bool { return strings.Contains(s.Tool(0, "status"), "\nDN ") })
		expect("--all-nodes"+rewrite, 2, "1 not run, 2 not run, 3 not run, 4 not run, 5 failed, 6 not run", "--skip-down")
		rounds("[]", nil)
		expect("--all-nodes version", 2, "1 ok, 2 ok, 3 ok, 4 ok, 5 failed, 6 ok", "failed: the node is down")
		expect("--all-nodes --skip-down"+rewrite, 0, "1 ok, 2 ok, 3 ok, 4 ok, 5 skipped, 6 ok", "--nodes 127.0.0.5\n")
		rounds("[[1 4] [2] [3 6]]", nil)
	})
}

// TestImportOfSnapshotOnAllNodes undoes a TRUNCATE and a DROP on nodes that flush at different speeds.
func TestImportOfSnapshotOnAllNodes(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := site.Start(t, 2, "num_tokens: 4\nauto_repair: false", func(o *localring.Options) {
			o.Hook = func(node int, op vfs.Op, name string) error {
				if node == 2 && op == vfs.OpCreate && strings.Contains(name, "Data.db") {
					time.Sleep(50 * time.Millisecond)
				}
				return nil
			}
		})
		conn := s.Login("cassandra")
		const create = "CREATE TABLE ks.t (k int PRIMARY KEY)"
		s.Run(conn, "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", create)
		// lose writes a number of new rows, runs the statement, and returns the name of the first node's snapshot.
		written := 0
		lose := func(rows int, statement string) string {
			for range rows {
				s.Run(conn, fmt.Sprintf("INSERT INTO ks.t (k) VALUES (%d)", written))
				written++
			}
			s.Run(conn, statement)
			time.Sleep(5 * time.Second)
			kind := map[byte]string{'T': "truncated", 'D': "dropped"}[statement[0]]
			return slices.Max(regexp.MustCompile(kind+`-\d+-t`).FindAllString(s.Tool(0, "listsnapshots"), -1))
		}
		expect := func(arguments string, code int, text string, rows int) {
			t.Helper()
			out, got := s.TryTool(0, "--all-nodes import "+arguments)
			res, err := conn.Query("SELECT k FROM ks.t")
			check(t, err)
			if got != code || !strings.Contains(out, text) || len(res.Rows) != rows {
				t.Fatalf("import %s exits with %d, and leaves %d rows:\n%s", arguments, got, len(res.Rows), out)
			}
		}
		lose(100, "TRUNCATE ks.t")
		tag := lose(40, "TRUNCATE ks.t")
		expect("--snapshot other ks t", 2, "has no snapshot other of ks.t", 0)
		expect("ks t folder", 2, "paths and commands are not relayed", 0)
		expect("--snapshot "+tag+" ks t", 0, "", 40)
		expect("--snapshot "+tag+" ks t", 0, "", 40) // the snapshot is still whole
		tag = lose(10, "DROP TABLE ks.t")
		s.Run(conn, create)
		expect("--snapshot "+tag+" ks t", 0, "", 50)
		expect("--snapshot "+lose(10, "TRUNCATE ks.t")+" ks t", 0, "", 60)
	})
}
