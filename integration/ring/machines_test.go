package ring

import (
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

const machineRows = 100

// machines returns three nodes with rows in a keyspace of one copy and in one of three.
func machines(t *testing.T) *elastic {
	e := newElastic(t, 3, 16)
	for _, copies := range []int{1, 3} {
		e.must(e.s.Query(fmt.Sprintf("CREATE KEYSPACE m%d WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %[1]d}", copies)).Exec())
		e.must(e.s.Query(fmt.Sprintf("CREATE TABLE m%d.t (k int PRIMARY KEY)", copies)).Exec())
		for k := range machineRows {
			e.must(e.s.Query(fmt.Sprintf("INSERT INTO m%d.t (k) VALUES (?)", copies), k).Consistency(gocql.All).Exec())
		}
	}
	return e
}

func (e *elastic) data(i int) string { return filepath.Join(e.Dir(i), "data") }

// finds checks that a node sees three that are up, and finds each row at the first try.
func (e *elastic) finds(i int, keyspace string, cl gocql.Consistency) {
	e.t.Helper()
	e.await(i, "status", `(?m)^UN `, 3)
	s := one(e.t, e.Ring, i)
	defer start.CloseSession(s)
	for k := range machineRows {
		e.must(s.Query("SELECT k FROM "+keyspace+".t WHERE k = ?", k).Consistency(cl).Scan(new(int)))
	}
}

// TestOtherAddresses starts the folders of a ring at each other's addresses, and then all at new ones: one with a name
// that does not resolve among its seeds, and one without seeds.
func TestOtherAddresses(t *testing.T) {
	harness.Tier3(t)
	e := machines(t)
	spare := filepath.Join(e.Dir(0), "spare")
	for _, n := range e.Nodes {
		e.must(n.Stop())
	}
	for _, step := range [][2]string{{e.data(0), spare}, {e.data(1), e.data(0)}, {e.data(2), e.data(1)}, {spare, e.data(2)}} {
		e.must(os.Rename(step[0], step[1]))
	}
	for i := range 3 {
		e.must(e.Restart(i))
	}
	for i := range 3 {
		e.finds(i, "m1", gocql.All)
	}

	for _, n := range e.Nodes {
		e.must(n.Stop())
	}
	e.members = []int{3, 4, 5}
	for i, seeds := range []string{"", e.Host(3) + ",absent.onion", e.Host(4)} { // the resolver fails .onion without asking
		e.must(os.MkdirAll(e.Dir(e.Reserve("GODEBUG=netdns=go")), 0o755))
		e.must(os.Rename(e.data(i), e.data(3+i)))
		e.must(e.Restart(3+i, "--seeds", seeds))
	}
	for _, i := range e.members {
		e.finds(i, "m1", gocql.All)
	}
	s := one(t, e.Ring, 3)
	defer start.CloseSession(s)
	e.must(s.Query("CREATE TABLE m1.more (k int PRIMARY KEY)").Exec())
}

// refuses checks that a node does not start, and gives the advice.
func (e *elastic) refuses(i int, advice string, args ...string) {
	e.t.Helper()
	if err := e.Restart(i, args...); err == nil || !strings.Contains(err.Error(), advice) {
		e.t.Fatalf("want a refusal with %q: %v", advice, err)
	}
}

// TestOtherFolders gives nodes a copy of a live node's folder, an older copy of their own, and an empty one.
func TestOtherFolders(t *testing.T) {
	harness.Tier3(t)
	e := machines(t)
	twin := e.Reserve()
	e.must(e.Nodes[2].Stop())
	e.must(os.CopyFS(e.data(twin), os.DirFS(e.data(2))))
	e.must(e.Restart(2))
	e.refuses(twin, "is running at "+e.Host(2))

	s := one(t, e.Ring, 1)
	defer start.CloseSession(s)
	e.must(s.Query("CREATE KEYSPACE later WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}").Exec())
	e.must(s.Query("CREATE TABLE later.t (k int PRIMARY KEY)").Exec())
	for k := range machineRows {
		e.must(s.Query("INSERT INTO later.t (k) VALUES (?)", k).Consistency(gocql.All).Exec())
	}
	e.must(e.Nodes[2].Stop())
	e.must(os.RemoveAll(e.data(2)))
	e.must(os.Rename(e.data(twin), e.data(2)))
	e.must(e.Restart(2))
	e.finds(2, "later", gocql.One)

	e.must(e.Kill(0)) // the only seed
	e.await(1, "status", `(?m)^DN `, 1)
	for _, seeds := range []string{e.Host(0), ""} {
		e.must(os.RemoveAll(e.data(0)))
		e.refuses(0, "--replace-address "+e.Host(0), "--seeds", seeds)
	}
	e.must(os.RemoveAll(e.data(0)))
	e.must(e.Restart(0, "--replace-address", e.Host(0)))
	e.finds(0, "m3", gocql.One)

	e.must(e.Nodes[1].Stop())
	helenus(t, 0, `(?s)CREATED TABLE later t.* will replace .* has copied for move`, "metadata", "log", "--data-dir", e.data(1))
}

// TestWaits checks that a verb and nodetool status name the node that is waited for, and the way out.
func TestWaits(t *testing.T) {
	harness.Tier3(t)
	e := machines(t)
	id := regexp.MustCompile(`ID +: (\S+)`).FindStringSubmatch(nodetool(t, e.Ring, 2, "info"))[1]
	advice := "nodetool removenode " + id
	e.kill(2)
	bin, err := start.Binary()
	e.must(err)
	told := filepath.Join(t.TempDir(), "stderr")
	verb := osexec.CommandContext(t.Context(), bin, "nodetool", "-h", e.Host(1), "decommission", "--force")
	verb.Stderr, err = os.Create(told)
	e.must(err)
	e.must(verb.Start())
	t.Cleanup(func() { _ = verb.Wait() }) // the test's context kills it
	e.await(0, "status", "(?m)^Waiting: .*"+advice, 1)
	harness.AwaitSuccess(t, func() error {
		if b, _ := os.ReadFile(told); !strings.Contains(string(b), advice) {
			return fmt.Errorf("the verb says %q", b)
		}
		return nil
	})
	e.kill(1)
}

// TestLostMajority checks that the loss of most voters is told with its way out.
func TestLostMajority(t *testing.T) {
	harness.Tier3(t)
	e := machines(t)
	e.kill(1)
	e.kill(2)
	e.await(0, "status", "(?m)^Waiting: .*helenus metadata recover", 1)
}
