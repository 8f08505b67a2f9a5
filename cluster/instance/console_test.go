package instance_test

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/internal/harness"
)

// tab makes the calls of the console's page, from 127.0.0.1.
type tab struct {
	t        testing.TB
	url, key string
	http     http.Client
}

func (s *testSite) openTab(trust *tls.Config) *tab {
	b := &tab{t: s.T, url: s.Nodes[0].ConsoleURL(), http: http.Client{Transport: &http.Transport{DialContext: harness.Dialer(s.T), TLSClientConfig: trust}}}
	s.T.Cleanup(b.http.CloseIdleConnections)
	return b
}

type arguments = map[string]any

// call returns the status and the answer as one text.
func (b *tab) call(name string, a any) string {
	b.t.Helper()
	body, err := json.Marshal(a)
	check(b.t, err)
	r, err := http.NewRequestWithContext(b.t.Context(), http.MethodPost, b.url+"console/"+name, bytes.NewReader(body))
	check(b.t, err)
	r.Header = http.Header{"Content-Type": {"application/json"}, "Console-Session": {b.key}}
	res, err := b.http.Do(r)
	check(b.t, err)
	defer res.Body.Close()
	body, err = io.ReadAll(res.Body)
	check(b.t, err)
	var session struct{ Key string }
	if name == "login" && json.Unmarshal(body, &session) == nil {
		b.key = session.Key
	}
	return fmt.Sprintf("%d %s", res.StatusCode, body)
}

func (b *tab) login(role string) string {
	return b.call("login", arguments{"role": role, "password": role})
}

func (b *tab) query(text string) string { return b.call("query", arguments{"text": text, "rows": 100}) }

const (
	localKey = "SELECT key FROM system.local"
	answered = `"rows":[["local"]]`
	noLogin  = `"kind":"login"`
)

func TestConsoleIsAClient(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		logs := t.TempDir()
		s := startSite(t, 1, withLogins+"authorizer: CassandraAuthorizer\nallow_filtering_enabled: false\nslow_query_log_timeout: 1ms\n"+
			"cidr_authorizer: {class_name: CassandraCIDRAuthorizer, parameters: {cidr_authorizer_mode: ENFORCE}}\n"+
			fmt.Sprintf("audit_logging_options: {enabled: true, logger: FileAuditLogger, audit_logs_dir: %q}\n", logs))
		boss := s.Login("cassandra")
		s.Run(boss, createKeyspace, createTable, createAlice, "GRANT SELECT ON ks.t TO alice")
		b := s.openTab(nil)
		contains(t, b.call("cluster", arguments{}), `"up":true`)
		for _, name := range []string{"query", "complete", "slow", "hot", "largest", "checkup"} {
			contains(t, b.call(name, arguments{"text": localKey, "rows": 1}), noLogin)
		}
		contains(t, b.login("mallory"), "password are incorrect")

		contains(t, b.login("alice"), `"superuser":false`)
		contains(t, b.query("SELECT * FROM ks.t"), `"rows":[]`)
		contains(t, b.query("TRUNCATE ks.t"), "alice has no MODIFY permission")
		contains(t, b.query("SELECT * FROM ks.t WHERE v = 'x' ALLOW FILTERING"), "Guardrail allow_filtering violated")
		contains(t, b.call("slow", nil), "only a superuser")
		contains(t, b.call("hot", nil), "only a superuser")
		contains(t, b.call("largest", nil), "only a superuser")
		contains(t, b.call("checkup", nil), "only a superuser")
		contains(t, s.Tool(0, "clientstats --all"), "alice", "Helenus console")
		s.Tool(0, "disableauditlog")
		files, _ := filepath.Glob(filepath.Join(logs, "*.log"))
		var audit []byte
		for _, name := range files {
			text, err := os.ReadFile(name)
			check(t, err)
			audit = append(audit, text...)
		}
		contains(t, string(audit), "user:alice|", "source:/127.0.0.1|", "type:LOGIN_ERROR", "operation:SELECT * FROM ks.t", "type:UNAUTHORIZED_ATTEMPT")

		s.Tool(0, "updatecidrgroup office 192.0.2.0/24")
		s.Run(boss, "ALTER ROLE alice WITH ACCESS FROM CIDRS {'office'}")
		contains(t, b.query(localKey), "You do not have access from this IP 127.0.0.1")

		b.call("logout", nil)
		contains(t, b.query(localKey), noLogin)
		harness.Await(t, "the end of the connection", func() bool { return !strings.Contains(s.Tool(0, "clientstats --all"), "alice") })

		s.Run(boss, "CREATE ROLE bob WITH LOGIN = true AND SUPERUSER = true AND PASSWORD = 'bob'")
		b.login("bob")
		contains(t, b.call("slow", nil), "200 [")
		contains(t, b.call("checkup", nil), `"name":"logins"`)
		s.Run(boss, "ALTER ROLE bob WITH SUPERUSER = false")
		contains(t, b.call("slow", nil), "only a superuser")
	})
}

func TestConsoleFollowsSwitchOfCQL(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "")
		b := s.openTab(nil)
		b.login("")
		b.query("USE system")
		s.Tool(0, "disablebinary")
		contains(t, b.query(localKey), "serves no CQL clients")
		contains(t, b.call("hot", nil), "serves no CQL clients")
		contains(t, b.call("load", nil), `"heap":`)
		s.Tool(0, "enablebinary")
		harness.Await(t, "a new connection in the same keyspace", func() bool { return strings.Contains(b.query("SELECT key FROM local"), answered) })
	})
}

func TestConsoleNeedsTLSOfCQL(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		stores := newStores(t)
		admin := stores.block("admin", "enabled: true, optional: true")
		for options, want := range map[string][2]string{
			"enabled: true, optional: true":            {`"key"`, `"key"`},
			"enabled: true":                            {"only over https", `"key"`},
			"enabled: true, require_client_auth: true": {"must show a certificate", "must show a certificate"},
		} {
			b := startSite(t, 1, admin+stores.block("client", options)).openTab(stores.client())
			contains(t, b.login(""), want[1])
			b.url = strings.Replace(b.url, "https:", "http:", 1)
			if b.key != "" && want[0] != want[1] {
				contains(t, b.query(localKey), want[0])
			}
			contains(t, b.login(""), want[0])
		}
	})
}

func TestConsoleBadInput(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "memory_limit: 256MiB\n")
		b := s.openTab(nil)
		b.login("")
		contains(t, b.call("drain", nil), "404", "unknown call")
		contains(t, b.call("query", "text"), "400", "arguments")
		contains(t, b.call("query", arguments{"text": localKey}), "400", "1 to 5000 rows")
		contains(t, b.call("query", arguments{"text": localKey, "rows": 1, "consistency": "MOST"}), "400", "consistency level")
		contains(t, b.call("query", arguments{"text": localKey, "rows": 1, "page": "AAAA"}), "paging state")
		contains(t, b.call("complete", arguments{"before": strings.Repeat("(", 9000)}), "400", "at most")
		contains(t, b.call("complete", arguments{"before": "SELECT * FROM system.loc"}), `["local "]`)
		contains(t, b.call("complete", arguments{"before": "COPY t FROM '/"}), "200 []")

		// The server can answer this, but the console's copies do not fit.
		b.query(createKeyspace)
		b.query(createTable)
		contains(t, b.query("INSERT INTO ks.t (k, v) VALUES (1, '"+strings.Repeat("x", 1_000_000)+"')"), `"columns":[]`)
		wide := "SELECT v" + strings.Repeat(", v", 7) + " FROM ks.t"
		s.Run(s.Login(""), wide)
		if got := b.query(wide); len(got) > 1000 || !strings.Contains(got, "memory_limit") {
			t.Errorf("an answer of %d bytes: %.200s", len(got), got)
		}
		contains(t, b.query(localKey), answered)
		harness.Await(t, "the memory to come back", func() bool { return strings.Contains(b.call("load", nil), `"request_memory":0,`) })
	})
}

func TestConsolePagesOfWideRows(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "memory_limit: 128MiB\n")
		b, c := s.openTab(nil), s.Login("")
		b.login("")
		s.Run(c, createKeyspace, createTable)
		const rows = 110
		for k := range rows {
			s.Run(c, fmt.Sprintf("INSERT INTO ks.t (k, v) VALUES (%d, '%s')", k, strings.Repeat("x", 100_000)))
		}
		// The first size needs too much memory, and the second only too many bytes.
		for _, size := range []int{100, 30} {
			var next []byte
			seen := 0
			for first := true; first || next != nil; first = false {
				var p struct {
					Rows [][]any
					Next []byte
				}
				answer := b.call("query", arguments{"text": "/* wide */ select * FROM ks.t", "rows": size, "page": next})
				check(t, json.Unmarshal([]byte(strings.TrimPrefix(answer, "200 ")), &p))
				if seen, next = seen+len(p.Rows), p.Next; len(p.Rows) > 21 || first && len(p.Rows) < 5 {
					t.Fatalf("a page of %d rows: %.200s", len(p.Rows), answer)
				}
			}
			if seen != rows {
				t.Errorf("%d rows in pages of at most %d", seen, size)
			}
		}
	})
}

func TestConsoleOff(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "console_enabled: false\n")
		b := s.openTab(nil)
		if b.url != "" {
			t.Errorf("the node names %s", b.url)
		}
		b.url = "http://" + net.JoinHostPort(s.Nodes[0].Host(), fmt.Sprint(s.Nodes[0].AdminPort())) + "/"
		contains(t, b.login(""), "404")
	})
}

// TestConsolePlotsOnlyRealDisks checks that the simulated volume of a node in memory, as in helenus demo, is not shown as disk space.
func TestConsolePlotsOnlyRealDisks(t *testing.T) {
	for _, dir := range []string{"", t.TempDir()} {
		harness.Bubble(t, func(t *testing.T) {
			s := startSite(t, 1, "", func(o *localring.Options) { o.Dir = dir })
			time.Sleep(3 * time.Minute)
			past := s.openTab(nil).call("past", arguments{"from": -600_000})
			if shown := regexp.MustCompile(`"disk_size_mib":\[[0,]*[1-9]`).MatchString(past); shown != (dir != "") {
				t.Errorf("with the folder %q, the history is %s", dir, past)
			}
		})
	}
}

func TestConsoleShowsOwnStatements(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withLogins)
		s.Run(s.Login("cassandra"), "CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'ann'",
			"CREATE KEYSPACE hush WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
		for _, role := range []string{"", "ann", "cassandra"} {
			b := s.openTab(nil)
			if role != "" {
				b.login(role)
				b.query(localKey)
			}
			hour := arguments{"from": -3600_000}
			past := b.call("past", hour)
			for _, listed := range []string{b.call("statements", hour), b.call("statements", arguments{})} {
				for text, want := range map[string]bool{"Started": true, localKey: role != "", "CREATE ROLE": role == "cassandra", "hush": role == "cassandra"} {
					if strings.Contains(past+listed, text) != want {
						t.Errorf("whether the role %q sees %q is not %v", role, text, want)
					}
				}
			}
		}
	})
}

func TestRightToSeeAndCancel(t *testing.T) {
	s := startSite(t, 1, withLogins+"authorizer: CassandraAuthorizer\nuser_defined_functions_enabled: true\nuser_defined_functions_fail_timeout: 10m\n")
	boss, b := s.Login("cassandra"), s.openTab(nil)
	s.Run(boss, createKeyspace, createAlice, "CREATE TABLE ks.n (p int PRIMARY KEY)",
		"CREATE FUNCTION ks.spin (n int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'int x = n; for (int i = 0; i < 300000; i++) x += i; return x;'")
	for i := range 1000 {
		s.Run(boss, fmt.Sprintf("INSERT INTO ks.n (p) VALUES (%d)", i))
	}
	for _, name := range []string{"statement", "running", "cancel"} {
		contains(t, b.call(name, arguments{}), noLogin)
	}
	b.login("alice")
	contains(t, b.call("past", arguments{"from": -600_000}), `"hidden":[`)
	slow, ended := s.Login("cassandra"), make(chan error, 1)
	go func() {
		_, err := slow.Query("SELECT " + strings.Repeat("max(ks.spin(p)), ", 100) + "p FROM ks.n LIMIT 4711")
		ended <- err
	}()
	s.Run(boss, "GRANT SELECT ON system_views.statements TO alice")
	var listed []string
	harness.Await(t, "the statement runs", func() bool {
		listed = regexp.MustCompile(`"id":"(\d+)"[^}]*FROM ks.n LIMIT \?`).FindStringSubmatch(b.call("running", nil))
		return listed != nil
	})
	id := arguments{"id": listed[1]}
	contains(t, b.call("cancel", id), "needs the permission MODIFY")
	s.Run(boss, "REVOKE SELECT ON system_views.statements FROM alice")
	contains(t, b.call("running", nil), "200 {}")
	s.Run(boss, "GRANT SELECT, MODIFY ON system_views.statements TO alice")
	contains(t, b.call("cancel", id), "200 {}")
	contains(t, fmt.Sprint(<-ended), "cancelled")
	top := b.call("statements", arguments{})
	page := b.call("statement", arguments{"from": -600_000, "id": regexp.MustCompile(`"id":"(\d+)","statement":"SELECT max`).FindStringSubmatch(top)[1]})
	contains(t, page, `"errors":1,`)
	contains(t, page, `"code":"invalid"}`) // without the message
}
