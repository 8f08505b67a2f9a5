package migration

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestAnswers goes through the ways in which a move could change an answer, or not end. The cases mostly wait for passes, so all run at once.
func TestAnswers(t *testing.T) {
	var wg sync.WaitGroup
	for name, test := range map[string]func(*testing.T){
		"hidden state by CQL":        hiddenStateByCQL,
		"inexact needs word":         inexactNeedsWord,
		"truncation by CQL":          truncationByCQL,
		"from snapshots":             fromSnapshots,
		"lost origin":                lostOrigin,
		"backup before switch":       backupBeforeSwitch,
		"removed node forgets login": removedNodeForgetsLogin,
		"new objects at origin":      newObjectsAtOrigin,
		"tombstones at origin":       tombstonesAtOrigin,
		"large row":                  largeRow,
		"roles follow origin":        rolesFollowOrigin,
		"guardrails at origin":       guardrailsAtOrigin,
	} {
		wg.Go(func() { t.Run(name, test) })
	}
	wg.Wait()
}

// pair is an origin and a cluster that it moves into, with the keyspace shop.
type pair struct {
	*testing.T
	from, to    *start.Ring
	there, here *gocql.Session
}

// newPair starts one node on each side, and runs statements at the origin.
func newPair(t *testing.T, env []string, statements ...string) *pair {
	p := &pair{T: t, from: newRing(t, 1, env...), to: newRing(t, 1, env...)}
	p.there, p.here = connect(t, p.from, observing), connect(t, p.to)
	run(t, p.there, append([]string{keyspace("shop", 1)}, statements...)...)
	return p
}

func (p *pair) steps(names ...string) {
	p.Helper()
	for _, name := range names {
		if name == "mirror" {
			migrate(p, p.to, name, p.from.Host(0), "--ignore-client", observer, "--ignore-conditional")
		} else {
			insist(p, p.to, name)
		}
	}
}

// finishAnyway gives the operator's word if the switch asks for it.
func (p *pair) finishAnyway() {
	p.Helper()
	harness.AwaitSuccess(p, func() error {
		out, err := p.to.Migrate(0, "switch")
		if strings.Contains(out, "--accept-inexact") {
			_, err = p.to.Migrate(0, "switch", "--accept-inexact")
		}
		return err
	})
	p.steps("finish")
}

// expect checks the rows of a query here.
func (p *pair) expect(want, query string) {
	p.Helper()
	rows, err := p.here.Query(query).Iter().SliceMap()
	if got := strings.ReplaceAll(fmt.Sprint(rows), "map", ""); err != nil || got != want {
		p.Errorf("%s: got %s, want %s: %v", query, got, want, err)
	}
}

// hiddenStateByCQL sends writes through the mirror that meet what CQL does not show.
func hiddenStateByCQL(t *testing.T) {
	p := newPair(t, nil, "CREATE TABLE shop.users (k int PRIMARY KEY, v int)", "CREATE TABLE shop.follows (k int, c int, PRIMARY KEY (k, c))",
		"CREATE TABLE shop.leases (k int PRIMARY KEY)", "CREATE TABLE shop.notes (k int PRIMARY KEY, v int, w int)",
		"DELETE FROM shop.users USING TIMESTAMP 2000 WHERE k = 1", "INSERT INTO shop.follows (k, c) VALUES (1, 1) USING TIMESTAMP 2000",
		"UPDATE shop.notes USING TIMESTAMP 2000 SET v = 1 WHERE k = 1")
	p.steps("mirror", "copy", "verify")
	run(t, p.here, "INSERT INTO shop.users (k, v) VALUES (1, 1) USING TIMESTAMP 1000", "DELETE FROM shop.follows USING TIMESTAMP 1000 WHERE k = 1 AND c = 1",
		"INSERT INTO shop.leases (k) VALUES (1) IF NOT EXISTS USING TTL 1000", "DELETE v FROM shop.notes WHERE k = 1")
	p.finishAnyway()
	p.expect("[]", "SELECT * FROM shop.users")
	p.expect("[[c:1 k:1]]", "SELECT * FROM shop.follows")
	p.expect("[]", "SELECT * FROM shop.notes")
	run(t, p.here, "UPDATE shop.notes USING TIMESTAMP 1000 SET w = 2 WHERE k = 1") // the mend must not have deleted the row
	p.expect("[[w:2]]", "SELECT w FROM shop.notes")
	p.expect("[[k:1]]", "SELECT * FROM shop.leases")
	if rows, err := rowsOf(p.here.Query("SELECT * FROM shop.leases").WithNowInSeconds(int(time.Now().Unix() + 2000))); err != nil || len(rows) > 0 {
		t.Errorf("the lease outlasts its TTL: %v, %v", rows, err)
	}
}

// inexactNeedsWord checks that the switch names the rows that have come by CQL, and that snapshots are a way out, also after a
// schema change that was undone and after a snapshot without a flush.
func inexactNeedsWord(t *testing.T) {
	p := newPair(t, nil, "CREATE TABLE shop.t (k int PRIMARY KEY, v int)", "INSERT INTO shop.t (k, v) VALUES (1, 1)", "INSERT INTO shop.t (k) VALUES (2)")
	p.steps("mirror", "copy", "verify")
	refused(t, p.to, "2 in shop.t", "switch")
	awaitStatus(t, p.to, `"inexact":\{"shop.t":2\}`, true)
	run(t, p.there, "ALTER TABLE shop.t ADD extra int", "UPDATE shop.t SET extra = 1 WHERE k = 1")
	nodetool(t, p.from, 0, "flush")
	awaitRefusal(t, p.to, "Undo that there", "switch")
	run(t, p.there, "ALTER TABLE shop.t DROP extra")
	tag := snapshotTag.FindStringSubmatch(insist(t, p.to, "copy", "--from-snapshots"))[1]
	nodetool(t, p.from, 0, "snapshot", "-t", tag, "--skip-flush")
	refused(t, p.to, "without --skip-flush", "send", p.from.Dir(0)+"/data")
	nodetool(t, p.from, 0, "clearsnapshot", "-t", tag)
	p.sendSnapshots()
	p.steps("verify", "switch", "finish")
	expectEqual(t, "at the end", p.there, p.here, "SELECT * FROM shop.t")
}

// truncationByCQL empties tables at the origin. Nothing of their old rows may hide a later write here.
func truncationByCQL(t *testing.T) {
	p := newPair(t, nil, "CREATE TABLE shop.n (k int PRIMARY KEY, a counter, b counter)", "CREATE TABLE shop.t (k int PRIMARY KEY, v int)",
		"UPDATE shop.n SET a = a + 10, b = b + 10 WHERE k = 1", "INSERT INTO shop.t (k, v) VALUES (1, 1)")
	p.steps("mirror", "copy", "verify")
	run(t, p.there, "TRUNCATE shop.n", "TRUNCATE shop.t")
	run(t, p.here, "UPDATE shop.n SET a = a + 1 WHERE k = 1")
	awaitRefusal(t, p.to, "truncated", "switch")
	p.steps("verify")
	p.finishAnyway()
	run(t, p.here, "UPDATE shop.n SET b = b + 5 WHERE k = 1", "INSERT INTO shop.t (k, v) VALUES (1, 2) USING TIMESTAMP 1000")
	p.expect("[[a:1 b:5 k:1]]", "SELECT * FROM shop.n")
	p.expect("[[k:1 v:2]]", "SELECT * FROM shop.t")
}

var snapshotTag = regexp.MustCompile(`nodetool snapshot -t (\S+)`)

// sendSnapshots follows the advice of copy --from-snapshots.
func (p *pair) sendSnapshots() {
	p.Helper()
	tag := snapshotTag.FindStringSubmatch(insist(p, p.to, "copy", "--from-snapshots"))[1]
	for i := range p.from.Nodes {
		send := []string{"send", p.from.Dir(i) + "/data", "--origin-node", p.from.Host(i)}
		refused(p, p.to, "has no snapshot "+tag, send...)
		refused(p, p.to, p.from.Host(i), "verify")
		nodetool(p, p.from, i, "snapshot", "-t", tag)
		migrate(p, p.to, send...)
	}
}

// fromSnapshots moves two nodes into two. Writes after the end must do the same on both sides.
func fromSnapshots(t *testing.T) {
	p := &pair{T: t, from: newRing(t, 2), to: newRing(t, 2)}
	p.there, p.here = connect(t, p.from, observing), connect(t, p.to)
	run(t, p.there, keyspace("shop", 1), "CREATE TABLE shop.t (k int, c int, v int, l list<int>, PRIMARY KEY (k, c))",
		"CREATE TABLE shop.n (k int PRIMARY KEY, n counter)", "CREATE TABLE shop.scratch (k int PRIMARY KEY)", "INSERT INTO shop.scratch (k) VALUES (1)")
	each := func(s *gocql.Session, statements ...string) {
		for k := range 8 {
			for _, text := range statements {
				must(t, s.Query(text, k).Exec())
			}
		}
	}
	const add, appendOne = "UPDATE shop.n SET n = n + 1 WHERE k = ?", "UPDATE shop.t SET l = l + [1] WHERE k = ? AND c = 4"
	each(p.there, "DELETE FROM shop.t WHERE k = ? AND c = 1", "INSERT INTO shop.t (k, c) VALUES (?, 2)", "UPDATE shop.t SET v = 1 WHERE k = ? AND c = 3",
		"UPDATE shop.t USING TIMESTAMP 500 SET v = 1 WHERE k = ? AND c = 5", add, appendOne)
	refused(t, p.to, "begin with helenus migrate mirror", "send", p.from.Dir(0)+"/data")
	p.steps("mirror")
	refused(t, p.to, "no snapshots are expected", "send", p.from.Dir(0)+"/data")
	each(p.here, add, appendOne)
	p.sendSnapshots()
	each(p.here, add, appendOne)
	p.steps("verify")

	run(t, p.there, "TRUNCATE shop.scratch")
	run(t, p.here, "INSERT INTO shop.scratch (k) VALUES (2)")
	awaitRefusal(t, p.to, "shop.scratch. It must be copied again", "switch")
	p.sendSnapshots()
	p.steps("verify")
	each(p.here, "DELETE FROM shop.t WHERE k = ? AND c = 5 IF EXISTS", "DELETE FROM shop.n WHERE k = ?", add)
	p.steps("switch", "finish")
	for _, s := range []*gocql.Session{p.there, p.here} {
		each(s, "INSERT INTO shop.t (k, c, v) VALUES (?, 1, 2) USING TIMESTAMP 1000", "DELETE FROM shop.t USING TIMESTAMP 1000 WHERE k = ? AND c = 2",
			"DELETE v FROM shop.t WHERE k = ? AND c = 3", "INSERT INTO shop.t (k, c, v) VALUES (?, 5, 2) USING TIMESTAMP 1000", add, appendOne)
	}
	expectEqual(t, "at the end", p.there, p.here, "SELECT * FROM shop.t", "SELECT * FROM shop.n", "SELECT * FROM shop.scratch")
}

// lostOrigin loses the origin after the comparison. This cluster has the only copy, also after a restart.
func lostOrigin(t *testing.T) {
	p := newPair(t, nil, "CREATE TABLE shop.t (k int PRIMARY KEY, v int)", "INSERT INTO shop.t (k, v) VALUES (1, 1)")
	p.steps("mirror", "copy", "verify")
	refused(t, p.to, "the next step is helenus migrate switch", "finish", "--force")
	must(t, errors.Join(p.from.Kill(0), p.to.Kill(0), p.to.Restart(0)))
	insist(t, p.to, "finish", "--force")
	p.here = connect(t, p.to)
	p.expect("[[k:1 v:1]]", "SELECT * FROM shop.t")
}

// backupBeforeSwitch takes a backup while the origin has rows that this cluster lacks, and another after the switch.
func backupBeforeSwitch(t *testing.T) {
	p := newPair(t, nil, "CREATE TABLE shop.t (k int PRIMARY KEY, v int)", "INSERT INTO shop.t (k, v) VALUES (1, 1)")
	store := t.TempDir()
	expect := func(warned, fails bool, args ...string) {
		t.Helper()
		cmd, err := start.Command(append(args, store, "--host", p.to.Admin(0))...)
		must(t, err)
		if out, err := cmd.CombinedOutput(); (err != nil) != fails || strings.Contains(string(out), "may lack rows of shop") != warned {
			t.Errorf("helenus %v: %v\n%s", args, err, out)
		}
	}
	p.steps("mirror")
	expect(true, true, "backup", "--name", "early")
	p.steps("copy", "verify")
	insist(t, p.to, "switch", "--accept-inexact")
	expect(false, false, "backup", "--name", "late")
	for want, args := range map[string][]string{" partial ": {"list"}, "may lack rows of shop": {"verify", "--name", "early"}} {
		cmd, err := start.Command(slices.Concat([]string{"backup"}, args, []string{store})...)
		must(t, err)
		if out, err := cmd.CombinedOutput(); err != nil || strings.Count(string(out), want) != 1 {
			t.Errorf("helenus backup %v: %v\n%s", args, err, out)
		}
	}
	p.steps("finish")
	expect(true, true, "restore", "--merge", "--name", "early")
	expect(true, true, "restore", "--merge", "--name", "early", "--keyspace", "shop")
	expect(true, false, "restore", "--merge", "--name", "early", "--partial")
	expect(false, false, "restore", "--merge", "--name", "late")
}

// removedNodeForgetsLogin removes a node while it is down. It cannot start again, but must delete the origin's login when it tries.
func removedNodeForgetsLogin(t *testing.T) {
	p := &pair{T: t, from: newRing(t, 1), to: newRing(t, 3)}
	run(t, connect(t, p.from, observing), keyspace("shop", 1))
	p.steps("mirror")
	login := p.to.Dir(2) + "/data/origin.login"
	_, err := os.Stat(login)
	must(t, errors.Join(err, p.to.Kill(2)))
	harness.AwaitSuccess(t, func() error {
		cmd, err := start.Command("nodetool", "-h", p.to.Host(0), "assassinate", p.to.Host(2))
		must(t, err)
		return cmd.Run()
	})
	if err := p.to.Restart(2); err == nil || !strings.Contains(err.Error(), "removed") {
		t.Errorf("the start of the removed node: %v", err)
	}
	if _, err := os.Stat(login); err == nil {
		t.Error("the node still has the login")
	}
}

// newObjectsAtOrigin changes the origin's schema in the ways that leave the columns of its tables alone.
func newObjectsAtOrigin(t *testing.T) {
	p := newPair(t, []string{"HELENUS_MATERIALIZED_VIEWS_ENABLED=true", "HELENUS_USER_DEFINED_FUNCTIONS_ENABLED=true"},
		"CREATE TABLE shop.t (k int PRIMARY KEY, v int)", `CREATE TYPE shop."text" (a int)`)
	refused(t, p.to, `user type shop."text"`, "check", p.from.Host(0))
	run(t, p.there, `DROP TYPE shop."text"`)
	migrate(t, p.to, "check", p.from.Host(0))
	run(t, p.there, "CREATE INDEX early ON shop.t (v)")
	refused(t, p.to, "index early", "mirror", p.from.Host(0))
	run(t, p.there, "DROP INDEX shop.early")
	p.steps("mirror")
	for what, definition := range map[string]string{
		"INDEX shop.x": "INDEX x ON shop.t (v)", "TYPE shop.x": "TYPE shop.x (a int)",
		"FUNCTION shop.x":          "FUNCTION shop.x (a int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return a;'",
		"MATERIALIZED VIEW shop.x": "MATERIALIZED VIEW shop.x AS SELECT * FROM shop.t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k)",
	} {
		run(t, p.there, "CREATE "+definition)
		refused(t, p.to, "schema has changed", "copy")
		run(t, p.there, "DROP "+what)
	}
	p.steps("copy")
}

// tombstonesAtOrigin copies a table with more tombstones than a read may meet: first spread over partitions, and then in one.
func tombstonesAtOrigin(t *testing.T) {
	p := newPair(t, []string{"HELENUS_TOMBSTONE_FAILURE_THRESHOLD=20", "HELENUS_TOMBSTONE_WARN_THRESHOLD=20"},
		"CREATE TABLE shop.queue (k int, c int, v int, PRIMARY KEY (k, c))", "INSERT INTO shop.queue (k, c) VALUES (-1, 100)")
	for i := range 600 {
		must(t, p.there.Query("DELETE FROM shop.queue WHERE k = ? AND c = 0", i).Exec())
	}
	for i := range 100 {
		run(t, p.there, fmt.Sprintf("DELETE FROM shop.queue WHERE k = -1 AND c = %d", i), fmt.Sprintf("DELETE FROM shop.queue WHERE k = -2 AND c = %d", i))
		if i%10 == 0 {
			must(t, p.there.Query("INSERT INTO shop.queue (k, c) VALUES (-2, ?)", i).Exec())
		}
	}
	p.steps("mirror")
	refused(t, p.to, "shop.queue at the key -1. Its log has the reason. Most likely that partition has more tombstones", "copy")
	run(t, p.here, "DELETE FROM shop.queue WHERE k = -1 AND c < 100")
	if out := migrate(t, p.to, "copy"); !strings.Contains(out, " in shop.queue") {
		t.Errorf("the copy says:\n%s", out)
	}
	p.sendSnapshots() // now this cluster has the tombstones too
	p.steps("verify", "switch", "finish")
	p.expect("[[c:100]]", "SELECT c FROM shop.queue WHERE k = -1")
	p.expect("[[c:90]]", "SELECT c FROM shop.queue WHERE k = -2 AND c > 80")
}

// largeRow copies a row that no single mutation can hold.
func largeRow(t *testing.T) {
	p := newPair(t, []string{"HELENUS_COMMITLOG_SEGMENT_SIZE=2MiB"}, "CREATE TABLE shop.t (k int PRIMARY KEY, m map<int, blob>)")
	for i := range 20 {
		must(t, p.there.Query("UPDATE shop.t SET m[?] = ? WHERE k = 1", i, make([]byte, 100<<10)).Exec())
	}
	p.steps("mirror", "copy", "verify")
	p.finishAnyway()
	expectEqual(t, "at the end", p.there, p.here, "SELECT * FROM shop.t")
}

var logins = []string{"HELENUS_AUTHENTICATOR=PasswordAuthenticator", "HELENUS_AUTHORIZER=CassandraAuthorizer"}

// as logs in as a role whose password is its name.
func as(role string) func(*gocql.ClusterConfig) {
	return func(c *gocql.ClusterConfig) {
		c.Authenticator = gocql.PasswordAuthenticator{Username: role, Password: role}
	}
}

// rolesFollowOrigin drops roles and permissions at the origin after they were copied. What was done here must stay.
func rolesFollowOrigin(t *testing.T) {
	p := &pair{T: t, from: newRing(t, 1, logins...), to: newRing(t, 1, logins...)}
	p.there, p.here = connect(t, p.from, observing, as("cassandra")), connect(t, p.to, as("cassandra"))
	run(t, p.there, keyspace("shop", 1), "CREATE TABLE shop.t (k int PRIMARY KEY)", "CREATE ROLE early", "CREATE ROLE late", "CREATE ROLE clerk", "CREATE ROLE intern",
		"GRANT late TO clerk", "GRANT SELECT ON shop.t TO early", "GRANT ALL ON shop.t TO clerk")
	run(t, p.here, "CREATE ROLE own")
	origin := []string{p.from.Host(0), "--roles", "--origin-username", "cassandra", "--origin-password-file", writeFile(t, "cassandra")}
	insist(t, p.to, append([]string{"check"}, origin...)...)
	run(t, p.there, "DROP ROLE early", "REVOKE ALL ON shop.t FROM clerk", "GRANT SELECT ON shop.t TO clerk")
	insist(t, p.to, append([]string{"mirror", "--ignore-client", observer}, origin...)...)
	const permissions = "SELECT permissions FROM system_auth.role_permissions WHERE role IN ('early', 'clerk')"
	p.expect("[[permissions:[SELECT]]]", permissions)
	run(t, p.there, "DROP ROLE late")
	run(t, p.here, "GRANT MODIFY ON shop.t TO clerk", "DROP ROLE intern")
	p.steps("copy", "verify", "switch")
	p.expect("[[permissions:[MODIFY SELECT]]]", permissions)
	p.expect("[[role:clerk] [role:own]]", "SELECT role FROM system_auth.roles WHERE role IN ('clerk', 'early', 'intern', 'late', 'own')")
	p.expect("[]", "SELECT * FROM system_auth.role_members")
}

// guardrailsAtOrigin moves an application that obeys the origin's guardrails, with a role to which they apply.
func guardrailsAtOrigin(t *testing.T) {
	rails := []string{"HELENUS_USER_TIMESTAMPS_ENABLED=false", "HELENUS_ALLOW_FILTERING_ENABLED=false", "HELENUS_PAGE_SIZE_FAIL_THRESHOLD=10"}
	p := &pair{T: t, from: newRing(t, 1, append(rails, logins...)...), to: newRing(t, 1)}
	p.there, p.here = connect(t, p.from, observing, as("cassandra")), connect(t, p.to)
	run(t, p.there, keyspace("shop", 1), "CREATE TABLE shop.t (k int PRIMARY KEY, v int)", "CREATE INDEX ON shop.t (v) USING 'sai'",
		"CREATE ROLE mover WITH LOGIN = true AND PASSWORD = 'mover'", "GRANT SELECT ON KEYSPACE shop TO mover", "GRANT MODIFY ON KEYSPACE shop TO mover")
	for _, table := range []string{"clients", "coordinator_write_latency", "local_write_latency"} {
		run(t, p.there, "GRANT SELECT ON system_views."+table+" TO mover")
	}
	insist(t, p.to, "mirror", p.from.Host(0), "--ignore-client", observer, "--origin-username", "mover", "--origin-password-file", writeFile(t, "mover"))
	run(t, p.here, "INSERT INTO shop.t (k, v) VALUES (1, 1)", "BEGIN BATCH INSERT INTO shop.t (k, v) VALUES (2, 2); DELETE FROM shop.t WHERE k = 3 APPLY BATCH")
	p.expect("[[k:1]]", "SELECT k FROM shop.t WHERE v = 1")
	p.steps("copy", "verify")
	p.finishAnyway()
	expectEqual(t, "at the end", p.there, p.here, "SELECT k, v, writetime(v) FROM shop.t")
}

// writeFile returns the name of a new file with a text.
func writeFile(t *testing.T, text string) string {
	name := t.TempDir() + "/file"
	must(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}
