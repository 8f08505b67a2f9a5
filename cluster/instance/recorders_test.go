package instance_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cmd/helenus/fql"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

func openPlain(name string) (io.ReadCloser, error) { return os.Open(name) }

// traffic sends requests of all kinds, including some that fail.
func traffic(t *testing.T, address string) {
	t.Helper()
	c, err := client.Dial(harness.Context(t), address, client.Options{User: "cassandra", Password: "cassandra"})
	check(t, err)
	defer c.Close()
	for _, text := range []string{
		createKeyspace, createTable, "CREATE ROLE bob WITH PASSWORD = 'hunter2' AND LOGIN = true", "ALTER USER bob WITH PASSWORD 'hunter2'",
		"CREAT ROLE eve WITH PASSWORD = 'hunter2'", "GRANT SELECT ON ks.t TO bob", "REVOKE MODIFY ON ALL KEYSPACES FROM bob", "LIST USERS", ping,
		"USE ks", "LIST ALL PERMISSIONS", "CREATE TYPE u (a int)", "ALTER TYPE u ADD b int", "ALTER TABLE t ADD w map<int, frozen<u>>", "CREATE INDEX i ON t (v)", "DROP INDEX i",
		"TRUNCATE t", "DESCRIBE TABLE t", "INSERT INTO t (k, v) VALUES (1, 'create a password')", "DELETE FROM t WHERE k = 9", "SELECT * FROM missing",
		"BEGIN BATCH UPDATE t SET v = 'b' WHERE k = 2 APPLY BATCH",
	} {
		c.Query(text)
	}
	p, err := c.Do(wire.OpPrepare, wire.AppendLongString(nil, "INSERT INTO t (k, v) VALUES (?, ?)"))
	check(t, err)
	values := func(k int32) []wire.Value {
		return []wire.Value{{Bytes: wire.AppendInt(nil, k)}, {Bytes: []byte("bound")}}
	}
	for _, v := range [][]wire.Value{values(3), values(4), {{}, {}}} {
		c.Do(wire.OpExecute, (&wire.Execute{ID: p.Prepared, QueryParams: wire.QueryParams{Consistency: cql.One, Values: v}}).Append(nil, cql.V4))
	}
	batch := wire.Batch{Items: []wire.BatchItem{{Text: []byte("DELETE FROM t WHERE k = 3")}, {Prepared: true, ID: p.Prepared, Values: values(5)}}}
	batch.Consistency = cql.One
	_, err = c.Do(wire.OpBatch, batch.Append(nil, cql.V4))
	check(t, err)
	paged := wire.Query{Text: []byte("SELECT * FROM t"), QueryParams: wire.QueryParams{Consistency: cql.One, PageSize: 3}}
	for range 2 {
		res, err := c.Do(wire.OpQuery, paged.Append(nil, cql.V4))
		check(t, err)
		paged.PagingState = res.PagingState
	}
	client.Dial(harness.Context(t), address, client.Options{User: "bob", Password: "wrong"})
	bob, err := client.Dial(harness.Context(t), address, client.Options{User: "bob", Password: "hunter2"})
	check(t, err)
	defer bob.Close()
	bob.Query("DROP TABLE ks.t")
}

func readFolder(t *testing.T, dir string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	check(t, err)
	var all []byte
	for _, f := range files {
		data, err := os.ReadFile(f)
		check(t, err)
		all = append(all, data...)
	}
	return string(all)
}

// TestAuditLog compares the log of traffic with the lines that FileAuditLogger of Cassandra 5.0.6 wrote for it.
func TestAuditLog(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		s := startSite(t, 1, withLogins+fmt.Sprintf("authorizer: CassandraAuthorizer\n"+
			"audit_logging_options: {enabled: true, audit_logs_dir: %q, logger: [{class_name: FileAuditLogger}]}\n", dir))
		traffic(t, s.Nodes[0].Address().String())
		s.Tool(0, "disableauditlog")
		recorded, err := os.ReadFile("testdata/audit.txt")
		check(t, err)
		varying := regexp.MustCompile(`(host:|source:|port:|timestamp:)[/0-9.:]+|[-0-9a-f]{36}`)
		lines := func(log string) []string { return strings.Split(varying.ReplaceAllString(log, "$1"), "\n") }
		got, want := lines(readFolder(t, dir)), lines(string(recorded))
		for i := range min(len(got), len(want)) { // the last of each is empty
			if got[i] != want[i] {
				t.Errorf("line %d:\n got %s\nwant %s", i+1, got[i], want[i])
			}
		}
	})
}

func TestAuditFilters(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		s := startSite(t, 1, withLogins+fmt.Sprintf("audit_logging_options: {audit_logs_dir: %q}\n", dir))
		c := s.Login("cassandra")
		s.Run(c, createKeyspace, createTable, createAlice)
		s.Tool(0, "enableauditlog --included-categories dml,dcl --excluded-users alice")
		for _, wrong := range []string{"--archive-command true", "--included-categories ALL", "--logger Mine", "--max-log-size 0"} {
			if _, code := s.TryTool(0, "enableauditlog "+wrong); code == 0 {
				t.Errorf("%s is accepted", wrong)
			}
		}
		contains(t, fmt.Sprintf("%s", s.Run(c, "SELECT * FROM system_views.settings").Rows), "[audit_logging_options.enabled true]")
		const batch = "BEGIN BATCH INSERT INTO ks.t (k, v) VALUES (1, '\"\n\\') APPLY BATCH"
		s.Run(s.Login("alice"), batch)
		s.Run(c, "USE system", "SELECT * FROM ks.t", batch, "ALTER ROLE alice WITH PASSWORD /* new */ = $$it's$$ AND SUPERUSER = true")
		check(t, s.Close())
		var got []string
		for line := range strings.Lines(readFolder(t, dir)) {
			var e struct{ Operation string }
			check(t, json.Unmarshal([]byte(line), &e))
			got = append(got, e.Operation)
		}
		if !slices.Equal(got, []string{batch, "ALTER ROLE alice WITH PASSWORD /* new */ = '*******' AND SUPERUSER = true"}) {
			t.Errorf("%q", got)
		}
	})
}

func TestFullQueryLog(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir, results := t.TempDir(), t.TempDir()
		check(t, os.WriteFile(filepath.Join(dir, "queries-notes.txt"), []byte("mine"), 0o600))
		s, a, b := startSite(t, 1, withLogins+"authorizer: CassandraAuthorizer\n"), startSite(t, 1, withLogins), startSite(t, 1, "")
		s.Tool(0, "enablefullquerylog --path "+dir)
		traffic(t, s.Nodes[0].Address().String())
		s.Tool(0, "disablefullquerylog")
		if strings.Contains(readFolder(t, dir), "hunter2") {
			t.Error("the log has a password")
		}
		var out bytes.Buffer
		check(t, fql.Dump([]string{dir}, openPlain, &out, &out))
		contains(t, &out, `{"query":"INSERT INTO t (k, v) VALUES (?, ?)","values":["0x00000005","0x626f756e64"]}`, "CREATE ROLE bob")

		o := fql.Options{Targets: []string{"cassandra:cassandra@" + a.Nodes[0].Address().String(), b.Nodes[0].Address().String()}, DDL: true, Open: openPlain}
		if err := fql.Replay(harness.Context(t), []string{dir}, o, &out); err != nil {
			t.Fatalf("%v\n%s", err, &out)
		}
		rows := func(x *testSite) string { return fmt.Sprint(x.Run(x.Login("cassandra"), "SELECT * FROM ks.t").Rows) }
		if rows(a) != rows(s) || rows(b) != rows(s) {
			t.Errorf("original %s, replayed %s", rows(s), rows(a))
		}

		b.Run(b.Login(""), "UPDATE ks.t SET v = 'other' WHERE k = 4") // on the second page
		o.DDL, o.Results = false, results
		contains(t, fql.Replay(harness.Context(t), []string{dir}, o, io.Discard), "differ")
		files, err := filepath.Glob(filepath.Join(results, "*"))
		check(t, err)
		out.Reset()
		contains(t, fql.Compare(files, &out), "differ")
		contains(t, &out, `"SELECT * FROM t"`, "4 rows", " 1 differ")
		check(t, fql.Compare([]string{files[0], files[0]}, &out))

		s.Tool(0, "resetfullquerylog")
		if left := readFolder(t, dir); left != "mine" {
			t.Errorf("after the reset: %q", left)
		}
	})
}

func TestSlowQueriesAndSampledTraces(t *testing.T) {
	harness.Tier2(t)
	s := startSite(t, 1, "slow_query_log_timeout: 1ns\ntrace_type_query_ttl: 1h\n")
	c := s.Login("")
	s.Run(c, createKeyspace, createTable)
	s.Tool(0, "settraceprobability 1")
	s.Run(c, "SELECT count(*) FROM ks.t WHERE v = 'x' ALLOW FILTERING")
	s.Tool(0, "settraceprobability 0")
	contains(t, s.Logged(), `table=ks.t plan="full scan, filter on v, aggregate" rows=1`)
	traces := s.Run(c, ping, "SELECT parameters['query'], ttl(duration) FROM system_traces.sessions").Rows
	if len(traces) != 1 || !bytes.Contains(traces[0][0], []byte("count(*)")) || types.Int32(traces[0][1]) > 3600 {
		t.Errorf("%q", traces)
	}
}

func TestSlowQueriesShowValuesOnlyForDebugging(t *testing.T) {
	t.Parallel()
	for _, level := range []slog.Level{slog.LevelInfo, slog.LevelDebug} {
		harness.Bubble(t, func(t *testing.T) {
			var log site.Log
			s := startSite(t, 2, "slow_query_log_timeout: 1ms\nnum_tokens: 4", func(o *localring.Options) {
				o.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: level}))
			})
			c := s.Login("")
			s.Run(c, replicated("2"), createTable)
			s.Nodes[1].SlowLink(10 * time.Millisecond)
			s.runAt(c, cql.All, "SELECT * FROM ks.t WHERE k = 4711 AND v = 'secret' ALLOW FILTERING")
			if log.Count("WHERE k = ? AND v = ? ALLOW") != 1 || (log.Count("'secret'") > 0) != (level == slog.LevelDebug) {
				t.Errorf("at %v: %s", level, log.Tail(5))
			}
		})
	}
}

func TestTracesNeedTheirIDOrAGrant(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withRights)
		root := s.Login("cassandra")
		s.Run(root, createAlice)
		alice := s.Login("alice")
		var ids [2][]byte
		for i := range ids {
			query := wire.Query{Text: []byte(ping), QueryParams: wire.QueryParams{Consistency: cql.One}}
			res, err := alice.Send(client.Request{Op: wire.OpQuery, Flags: wire.FlagTracing, Body: query.Append(nil, alice.Version())})
			check(t, err)
			ids[i] = res.TraceID[:]
		}
		if bytes.Equal(ids[0][8:], ids[1][8:]) || types.TTimeuuid.Validate(ids[0]) != nil {
			t.Errorf("one id tells the next: %x", ids)
		}
		id := string(types.TUUID.AppendText(nil, ids[0]))
		for _, table := range []string{"sessions", "events"} {
			all := "SELECT * FROM system_traces." + table
			harness.Await(t, "the trace", func() bool { return len(s.Run(alice, all+" WHERE session_id = "+id).Rows) > 0 })
			for _, where := range []string{"", " WHERE token(session_id) > 0", " WHERE session_id > " + id + " ALLOW FILTERING"} {
				s.refused(alice, all+where, cql.CodeUnauthorized, "no SELECT permission")
			}
			s.Run(root, "GRANT SELECT ON system_traces."+table+" TO alice")
			s.Run(alice, all)
		}
	})
}
