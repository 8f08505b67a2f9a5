package feeds

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

const tail = "feed tail f --until-now --host HOST"

// TestTailThroughAnyNode pulls through a node that is not the runner, before and after the runner's death.
func TestTailThroughAnyNode(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3, "")
	s.query(keyspace(3), "CREATE TABLE k.t (k int PRIMARY KEY, v text)", "CREATE CHANGEFEED f FOR k.t", "INSERT INTO k.t (k, v) VALUES (1, 'before')")
	runner := s.runner()
	s.through = (runner + 1) % 3
	s.says(tail, `"after":{"k":1,"v":"before"}`)
	s.must(s.Kill(runner))
	s.query("INSERT INTO k.t (k, v) VALUES (2, 'after')")
	s.says(tail+" --resolved", `"after":{"k":2,"v":"after"}`, `"level":"QUORUM"`)
}

// TestRestoredFeedIsPaused restores a backup into another cluster. Its feed must send nothing until the operator agrees.
func TestRestoredFeedIsPaused(t *testing.T) {
	t.Parallel()
	s, store := newSite(t, 1, ""), t.TempDir()
	s.query(keyspace(1), "CREATE TABLE k.t (k int PRIMARY KEY, v int)", "INSERT INTO k.t (k) VALUES (7)",
		"CREATE CHANGEFEED f FOR k.t WITH max_lag = 5h AND columns = {'k.t': ''}", "CREATE CHANGEFEED archive FOR k.t WITH expiry = false")
	if out, err := s.helenus("backup " + store + " --host HOST"); err != nil {
		t.Fatal(err, out)
	}
	s = newSite(t, 1, "")
	s.says("restore "+store+" --host HOST", "Change feed f is paused")
	s.says("nodetool -h HOST feeds", "paused", "restored from a backup", "k.t")
	s.says("nodetool -h HOST checkup", "The change feed f is in the state paused")
	s.says("cqlsh HOST -f "+s.file("describe.cql", "DESCRIBE CHANGEFEED f;"), "max_lag = '5h'", "expiry = true")
	s.says("cqlsh HOST -f "+s.file("describe.cql", "DESCRIBE CHANGEFEED archive;"), "expiry = false")
	s.query("DROP CHANGEFEED archive")
	s.says(tail, "is paused: it was restored from a backup")
	s.query("ALTER CHANGEFEED f RESUME")
	s.says(tail, `{"op":"t"`, `{"op":"r","before":null,"after":{"k":7}`)

	answer, err := http.Get("http://" + s.Admin(0) + "/metrics")
	s.must(err)
	defer answer.Body.Close()
	counted := regexp.MustCompile(`# TYPE helenus_feed_messages_total counter\nhelenus_feed_messages_total\{[^{}]*,feed="f"\} 2\n`)
	if page, err := io.ReadAll(answer.Body); err != nil || !counted.Match(page) {
		t.Errorf("the metrics do not count the messages (%v):\n%s", err, page)
	}
}

// TestOnlySuperusersHaveFeeds checks the access rules. A feed ignores masks and permissions, so no other role may control or pull it.
func TestOnlySuperusersHaveFeeds(t *testing.T) {
	t.Parallel()
	token := (&site{T: t}).file("token", "only-for-this-test-0123456789")
	s := newSite(t, 1, "authenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer", "--admin-token-file", token)
	s.login = client.Options{User: "cassandra", Password: "cassandra"}
	harness.AwaitSuccess(s, func() error { _, err := s.try(); return err })
	s.query(keyspace(1), "CREATE TABLE k.t (k int PRIMARY KEY)", "CREATE CHANGEFEED f FOR k.t", "INSERT INTO k.t (k) VALUES (7)",
		"CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'secret'", "GRANT ALL ON ALL KEYSPACES TO ann")
	s.login = client.Options{User: "ann", Password: "secret"}
	for _, text := range []string{"CREATE CHANGEFEED g FOR k.t", "ALTER CHANGEFEED f PAUSE", "ALTER CHANGEFEED f RESCAN", "DROP CHANGEFEED f"} {
		if _, err := s.try(text); err == nil || !strings.Contains(err.Error(), "superuser") {
			t.Errorf("%s: %v", text, err)
		}
	}
	for _, line := range []string{tail, "nodetool -h HOST feeds"} {
		if out, err := s.helenus(line); err == nil || !strings.Contains(out, "token") {
			t.Errorf("%s without the token: %v\n%s", line, err, out)
		}
	}
	s.says(tail+" --admin-token-file "+token, `"after":{"k":7}`)
}
