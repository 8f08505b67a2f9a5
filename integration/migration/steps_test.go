package migration

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

func expectError(t *testing.T, s *gocql.Session, want, text string) {
	t.Helper()
	if err := s.Query(text).Exec(); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %v, want %q", text, err, want)
	}
}

// TestRefusals takes each step at a wrong moment, and gives the migration up.
func TestRefusals(t *testing.T) {
	t.Parallel()
	from, to := newRing(t, 1, lateExpiry), newRing(t, 1)
	there, here := connect(t, from, observing), connect(t, to)
	mirror := []string{"mirror", from.Host(0), "--accept-inexact", "--ignore-client", observer}
	refused(t, to, "begin with helenus migrate mirror", "copy")
	refused(t, to, "the origin is this cluster", "check", to.Host(0))
	refused(t, to, "no keyspace of its own", mirror...)
	run(t, there, keyspace("shop", 3), "CREATE TABLE shop.t (k int PRIMARY KEY, v int)")
	refused(t, to, "does not fit this cluster", mirror...)
	run(t, there, strings.Replace(keyspace("shop", 1), "CREATE KEYSPACE IF NOT EXISTS", "ALTER KEYSPACE", 1), "CREATE TABLE shop.old (k int PRIMARY KEY, v int) WITH COMPACT STORAGE")
	refused(t, to, "compact table", mirror...)
	expectError(t, here, "keyspace shop does not exist", "SELECT * FROM shop.t")
	run(t, there, "DROP TABLE shop.old", "INSERT INTO shop.t (k, v) VALUES (1, 1) USING TTL 630720000")
	migrate(t, to, "check", from.Host(0))
	run(t, here, "DELETE FROM shop.t WHERE k = 1")
	refused(t, to, "has been written to", mirror...)
	run(t, here, "TRUNCATE shop.t", keyspace("own", 1), "CREATE TABLE own.t (k int PRIMARY KEY)")
	migrate(t, to, mirror...)

	for _, text := range []string{"TRUNCATE shop.t", "ALTER TABLE shop.t ADD w int", "DROP KEYSPACE shop", "CREATE INDEX ON shop.t (v)"} {
		expectError(t, here, "is being migrated", text)
	}
	expectError(t, here, "cannot mix", "BEGIN BATCH INSERT INTO own.t (k) VALUES (1); INSERT INTO shop.t (k) VALUES (1) APPLY BATCH")
	run(t, here, "CREATE TABLE IF NOT EXISTS shop.t (k int PRIMARY KEY)", "INSERT INTO own.t (k) VALUES (1)", "TRUNCATE own.t")
	for _, step := range []string{"verify", "switch", "back", "finish"} {
		refused(t, to, "the next step is helenus migrate copy", step)
	}
	run(t, there, "CREATE TABLE shop.more (k int PRIMARY KEY)")
	refused(t, to, "schema has changed", "copy")
	run(t, there, "DROP TABLE shop.more")
	refused(t, to, "storage_compatibility_mode: NONE", "copy")
	refused(t, to, "the copy has not ended", "verify")

	refused(t, to, "--drop-keyspaces", "abort")
	migrate(t, to, "abort", "--drop-keyspaces")
	expectError(t, here, "keyspace shop does not exist", "SELECT * FROM shop.t")
	run(t, there, "INSERT INTO shop.t (k, v) VALUES (1, 2)")
	for _, step := range [][]string{mirror, {"copy"}, {"verify"}, {"switch"}} {
		migrate(t, to, step...)
	}
	expectEqual(t, "at the second try", there, here, "SELECT k, v, writetime(v) FROM shop.t")
	refused(t, to, "back first", "abort", "--drop-keyspaces")

	must(t, from.Kill(0))
	expectError(t, here, "origin", "INSERT INTO shop.t (k) VALUES (2)")
	refused(t, to, "--force", "finish")
	must(t, errors.Join(to.Kill(0), to.Restart(0)))
	insist(t, to, "finish", "--force")
	harness.AwaitSuccess(t, here.Query("INSERT INTO shop.t (k) VALUES (2)").Exec)
}

// filesWith returns the names of the files below a folder that hold a text.
func filesWith(t *testing.T, dir, text string) (names []string) {
	must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, _ error) error {
		if b, _ := os.ReadFile(path); bytes.Contains(b, []byte(text)) { // a running node deletes files
			names = append(names, d.Name())
		}
		return nil
	}))
	return names
}

// TestLogins moves from an origin with TLS, roles and masks. Its password must show nowhere.
func TestLogins(t *testing.T) {
	t.Parallel()
	const secret = "origin-secret-4711"
	dir := t.TempDir()
	identity, err := start.Identity()
	must(t, errors.Join(err, os.WriteFile(dir+"/tls.pem", []byte(identity), 0o600), os.WriteFile(dir+"/password", []byte(secret+"\r\n"), 0o600)))
	logins := slices.Concat(logins, []string{"HELENUS_DYNAMIC_DATA_MASKING_ENABLED=true"})
	from, err := start.In(t.TempDir(), append(logins, "HELENUS_CLIENT_ENCRYPTION_OPTIONS={enabled: true, keystore: "+dir+"/tls.pem}")...)
	must(t, err)
	defer from.Stop()
	to := newRing(t, 2, logins...)
	there := connect(t, to, as("cassandra"), func(c *gocql.ClusterConfig) {
		c.Hosts, c.SslOpts = []string{from.Address}, &gocql.SslOptions{CaPath: dir + "/tls.pem", EnableHostVerification: true}
	})
	run(t, there, keyspace("shop", 1), "CREATE TABLE shop.cards (k int PRIMARY KEY, n text MASKED WITH mask_inner(0, 2))", "INSERT INTO shop.cards (k, n) VALUES (1, '1234')",
		"CREATE TABLE shop.hidden (k int PRIMARY KEY)", "CREATE ROLE clerk WITH LOGIN = true AND PASSWORD = 'clerk'", "GRANT SELECT ON shop.cards TO clerk",
		"GRANT MODIFY ON shop.cards TO clerk", "CREATE ROLE mover WITH LOGIN = true AND PASSWORD = '"+secret+"'")
	mirror := []string{"mirror", from.Address, "--accept-inexact", "--roles", "--ignore-client", "cassandra", "--origin-username", "mover", "--origin-password-file", dir + "/password"}
	refused(t, to, "certificate", append(mirror, "--origin-ssl")...)
	mirror = append(mirror, "--origin-tls-ca", dir+"/tls.pem")
	refused(t, to, "must name a superuser", mirror...)
	run(t, there, "ALTER ROLE mover WITH SUPERUSER = true")
	said := insist(t, to, mirror...)

	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+to.Admin(0)+"/v1/migrationstep", strings.NewReader(`{"step": "copy"}`))
	must(t, err)
	request.SetBasicAuth("clerk", "clerk")
	answer, err := http.DefaultClient.Do(request)
	must(t, err)
	if answer.Body.Close(); answer.StatusCode != http.StatusUnauthorized && answer.StatusCode != http.StatusForbidden {
		t.Errorf("a step of a plain role: %s", answer.Status)
	}
	clerk, found := connect(t, to, as("clerk")), map[string]any{}
	expectError(t, clerk, "no SELECT permission", "SELECT * FROM shop.hidden")
	var shown string
	must(t, clerk.Query("SELECT n FROM shop.cards").Scan(&shown))
	if _, err := clerk.Query("INSERT INTO shop.cards (k) VALUES (1) IF NOT EXISTS").MapScanCAS(found); err != nil || shown != "**34" || found["n"] != shown {
		t.Errorf("the clerk sees %q and %v: %v", shown, found, err)
	}

	// Both nodes restart, and one has a damaged file.
	must(t, errors.Join(to.Kill(0), to.Kill(1), os.Truncate(to.Dir(1)+"/data/origin.login", 20)))
	said += to.Nodes[0].Log() + to.Nodes[1].Log()
	var g errgroup.Group
	g.Go(func() error { return to.Restart(1) })
	must(t, errors.Join(to.Restart(0), g.Wait()))
	said += insist(t, to, "copy") + migrate(t, to, mirror...) + insist(t, to, "verify") + migrate(t, to, "status", "--json")
	backup, err := start.Command("backup", dir+"/backup", "--host", to.Admin(0))
	must(t, err)
	const partial = 3 // the source still serves the keyspace
	if err := backup.Run(); backup.ProcessState.ExitCode() != partial {
		t.Fatal("helenus backup:", err)
	}
	nodetool(t, to, 0, "snapshot")
	if files := append(filesWith(t, to.Dir(0), secret), filesWith(t, dir+"/backup", secret)...); !slices.Equal(files, []string{"origin.login"}) || strings.Contains(said, secret) {
		t.Errorf("the password is in %v, or in:\n%s", files, said)
	}
	must(t, os.WriteFile(to.Dir(0)+"/data/origin.login.new", []byte(secret), 0o600)) // as a crash leaves it
	insist(t, to, "switch")
	insist(t, to, "finish")
	expectEqual(t, "at the end", there, connect(t, to, as("cassandra")), "SELECT * FROM shop.cards")
	harness.AwaitSuccess(t, func() error {
		if files := append(filesWith(t, to.Dir(0), secret), filesWith(t, to.Dir(1), secret)...); files != nil {
			return fmt.Errorf("the password is still in %v", files)
		}
		return nil
	})
}

// TestGrowth lets a node join during the copy and another leave after the comparison. The table has indexes and a view.
func TestGrowth(t *testing.T) {
	harness.Tier3(t)
	t.Parallel()
	const views = "HELENUS_MATERIALIZED_VIEWS_ENABLED=true"
	from, to := newRing(t, 1, views), newRing(t, 2, views)
	there, here := connect(t, from, observing), connect(t, to)
	run(t, there, keyspace("shop", 1), "CREATE TABLE shop.t (k int, c int, a int, b text, v vector<float, 2>, PRIMARY KEY (k, c))",
		"CREATE INDEX ON shop.t (a)", "CREATE INDEX ON shop.t (b) USING 'sai' WITH OPTIONS = {'case_sensitive': false}", "CREATE INDEX ON shop.t (v) USING 'sai'",
		"CREATE MATERIALIZED VIEW shop.by_a AS SELECT k, c, a FROM shop.t WHERE a IS NOT NULL AND k IS NOT NULL AND c IS NOT NULL PRIMARY KEY (a, k, c)")
	for i := range 1500 {
		must(t, there.Query("INSERT INTO shop.t (k, c, a, b, v) VALUES (?, ?, ?, ?, ?)", i/7, i%7, i%2, fmt.Sprint("B", i%2), []float32{1, float32(i)}).Exec())
	}
	compare := func(when string) {
		expectEqual(t, when, there, here, "SELECT * FROM shop.t", "SELECT * FROM shop.t WHERE a = 1", "SELECT k, c FROM shop.t WHERE b = 'b1'", "SELECT * FROM shop.by_a")
		var c int
		if err := here.Query("SELECT c FROM shop.t ORDER BY v ANN OF [1, 2] LIMIT 3").Consistency(gocql.One).Scan(&c); err != nil || c != 2 {
			t.Errorf("%s, the nearest row is %d: %v", when, c, err)
		}
	}
	migrate(t, to, "mirror", from.Host(0), "--accept-inexact", "--ignore-client", observer)
	compare("in the mirror")
	migrate(t, to, "copy", "--detach", "--rate", "0.01")
	must(t, to.Add(views))
	migrate(t, to, "copy", "--rate", "0")
	insist(t, to, "verify")
	run(t, here, "UPDATE shop.t SET a = 5 WHERE k = 3 AND c = 3 IF EXISTS", "DELETE FROM shop.t WHERE k = 4 AND c = 4 IF EXISTS")
	nodetool(t, to, 1, "decommission", "--force")
	harness.AwaitSuccess(t, func() error {
		if _, err := os.Stat(to.Dir(1) + "/data/origin.login"); err == nil {
			return errors.New("the node that has left still has the origin's login")
		}
		return nil
	})
	must(t, to.Kill(1))
	insist(t, to, "switch", "--ignore-conditional")
	here = connect(t, to)
	compare("after the switch")

	metrics, err := http.Get("http://" + to.Admin(0) + "/metrics")
	must(t, err)
	defer metrics.Body.Close()
	if b, _ := io.ReadAll(metrics.Body); !regexp.MustCompile(`(?m)^helenus_migration_phase\{.*phase="switched".*\} 1$`).Match(b) {
		t.Errorf("the metrics have %q", regexp.MustCompile(`helenus_migration.*`).FindAll(b, -1))
	}
}

// TestTransactionalTables checks that no table with transactions takes part in a migration.
func TestTransactionalTables(t *testing.T) {
	t.Parallel()
	const dialect, mode = "HELENUS_CQL_DIALECT=6.0", " transactional_mode = 'full'"
	from, to := newRing(t, 1, dialect), newRing(t, 1, dialect)
	there, here := connect(t, from, observing), connect(t, to)
	mirror := []string{"mirror", from.Host(0), "--accept-inexact", "--ignore-client", observer}
	run(t, there, keyspace("shop", 1), "CREATE TABLE shop.t (k int PRIMARY KEY) WITH comment = 'transactional_mode = ''full'''",
		"CREATE TABLE shop.accounts (k int PRIMARY KEY) WITH"+mode)
	refused(t, to, "shop.accounts: it has a transactional_mode at the origin", "check", from.Host(0))
	run(t, there, "DROP TABLE shop.accounts")
	migrate(t, to, "check", from.Host(0))
	run(t, here, "ALTER TABLE shop.t WITH"+mode)
	refused(t, to, "shop.t has a transactional_mode in this cluster", mirror...)
	run(t, here, "DROP TABLE shop.t")
	for _, step := range [][]string{mirror, {"copy"}, {"verify"}, {"switch"}} {
		migrate(t, to, step...)
		expectError(t, here, "is being migrated", "ALTER TABLE shop.t WITH"+mode)
		expectError(t, here, "is being migrated", "CREATE TABLE shop.accounts (k int PRIMARY KEY) WITH"+mode)
	}
	migrate(t, to, "finish")
	run(t, here, "ALTER TABLE shop.t WITH"+mode)
}
