package helenus_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

var (
	errEnough = errors.New("enough")
	numbers   = regexp.MustCompile(`,"term":\d+,"seq":\d+|,"cluster":"[^"]+"|,"ts_us":\d+`)
)

// drain returns the messages of the feed f up to a mark that is later than the call, without the fields that differ from run to run. The batch
// of that mark is not acknowledged, and may come again.
func drain(t *testing.T, db *helenus.DB) (messages []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	begun, resolved := time.Now(), false
	err := db.Feed(ctx, "f", func(batch []helenus.Change) error {
		if resolved {
			return errEnough
		}
		for _, c := range batch {
			if resolved = c.Resolved.After(begun); c.Resolved.IsZero() {
				messages = append(messages, numbers.ReplaceAllString(string(c.Value), ""))
			}
		}
		return nil
	})
	if !errors.Is(err, errEnough) {
		t.Fatalf("%v, after %q", err, messages)
	}
	return messages
}

// query returns the last column of a statement's rows.
func query(t *testing.T, db *helenus.DB, text string) (values []string, err error) {
	t.Helper()
	c, err := client.Dial(t.Context(), db.Address(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	result, err := c.Query(text)
	for _, r := range result.Rows {
		values = append(values, string(r[len(r)-1]))
	}
	return values, err
}

var quiet = slog.New(slog.DiscardHandler)

// TestFeedMessages follows a feed through each kind of change, on disk with a restart, and in memory.
func TestFeedMessages(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	const source, static = `"source":{"keyspace":"k","table":"t"}}`, `"source":{"keyspace":"k","table":"t","static":true}}`
	for name, o := range map[string]helenus.Options{"disk": {Dir: t.TempDir()}, "memory": {Memory: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := open(t, o)
			expect := func(want ...string) {
				t.Helper()
				if got := drain(t, db); !slices.Equal(got, want) {
					t.Fatalf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
				}
			}
			run(t, db, keyspace, "CREATE TABLE k.t (p text, c int, s int STATIC, v set<int>, PRIMARY KEY (p, c)) WITH CLUSTERING ORDER BY (c DESC)",
				"INSERT INTO k.t (p, c, v) VALUES ('a', 1, {1})", "CREATE CHANGEFEED f FOR k.t WITH initial_scan = true")
			expect(`{"op":"r","before":null,"after":{"p":"a","c":1,"v":[1]},` + source)

			run(t, db, "ALTER CHANGEFEED f PAUSE", "UPDATE k.t SET v = v + {2}, s = 7 WHERE p = 'a' AND c = 1", "INSERT INTO k.t (p, c) VALUES ('a', 2)")
			if !o.Memory {
				if err := db.Close(); err != nil {
					t.Fatal(err)
				}
				db = open(t, o)
			}
			run(t, db, "ALTER CHANGEFEED f RESUME")
			expect(`{"op":"u","before":null,"after":{"p":"a","s":7},`+static, `{"op":"u","before":null,"after":{"p":"a","c":2,"v":null},`+source,
				`{"op":"u","before":null,"after":{"p":"a","c":1,"v":[1, 2]},`+source)

			run(t, db, "DELETE FROM k.t WHERE p = 'a' AND c > 1")
			expect(`{"op":"d","before":{"p":"a","c":2},"after":null,` + source)
			run(t, db, "ALTER CHANGEFEED f RESCAN")
			expect(`{"op":"r","before":null,"after":{"p":"a","s":7},`+static,
				`{"op":"m","before":{"p":"a"},"after":null,"range":{"start":{"key":{},"inclusive":true},"end":{"key":{"c":1},"inclusive":false}},`+source,
				`{"op":"r","before":null,"after":{"p":"a","c":1,"v":[1, 2]},`+source)
			run(t, db, "DELETE FROM k.t WHERE p = 'a'")
			expect(`{"op":"d","before":{"p":"a"},"after":null,`+static, `{"op":"d","before":{"p":"a","c":1},"after":null,`+source)
			run(t, db, "TRUNCATE k.t")
			expect(`{"op":"t","before":null,"after":null,`+source, `{"op":"t","before":null,"after":null,`+static)
		})
	}
}

// TestFeedOfWidePartition scans a partition of many pages, and then deletes more rows than a deletion can list.
func TestFeedOfWidePartition(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	const rows, kept = 12_000, 3000
	db := open(t, helenus.Options{Memory: true, Log: quiet})
	run(t, db, keyspace, "CREATE TABLE k.t (p int, c int, v text, PRIMARY KEY (p, c))")
	for first := 0; first < rows; first += 40 {
		var batch strings.Builder
		for c := first; c < first+40; c++ { // the last rows outlast the deletion
			fmt.Fprintf(&batch, "INSERT INTO k.t (p, c, v) VALUES (1, %d, '%0500d') USING TIMESTAMP %[1]d; ", c, c)
		}
		run(t, db, "BEGIN UNLOGGED BATCH "+batch.String()+"APPLY BATCH")
	}
	run(t, db, "CREATE CHANGEFEED f FOR k.t WITH initial_scan = true")
	count := func(messages []string, op string) (n int) {
		for _, m := range messages {
			n += strings.Count(m, `"op":"`+op+`"`)
		}
		return n
	}
	if got := drain(t, db); len(got) != rows || count(got, "r") != rows || len(slices.Compact(got)) != rows {
		t.Fatalf("the scan has %d messages", len(got))
	}
	run(t, db, fmt.Sprint("DELETE FROM k.t USING TIMESTAMP ", rows-kept-1, " WHERE p = 1"))
	if got := drain(t, db); count(got[:1], "m") != 1 || count(got[1:], "u") != kept || len(got) != kept+1 {
		t.Fatalf("the deletion has %d messages, and begins with %.200s", len(got), got[0])
	}
}

// TestFeedValues compares the values of a message with those of SELECT JSON.
func TestFeedValues(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	db := open(t, helenus.Options{Memory: true})
	run(t, db, keyspace, "CREATE TYPE k.u (a int, b text)", "CREATE TABLE k.n (k int PRIMARY KEY, n counter)",
		"CREATE TABLE k.t (a int, b text, u k.u, l list<double>, m map<int, frozen<set<text>>>, t tuple<blob, date>, d decimal, v vector<float, 2>, PRIMARY KEY ((a, b)))",
		"CREATE CHANGEFEED f FOR k.t, k.n", "BEGIN COUNTER BATCH UPDATE k.n SET n = n + 5 WHERE k = 1; UPDATE k.n SET n = n - 2 WHERE k = 1; APPLY BATCH",
		`INSERT INTO k.t (a, b, u, l, m, t, d, v) VALUES (1, 'é"', {b: 'x'}, [1.5, NaN], {1: {'z'}}, (0x01, '2026-01-02'), 1.25e40, [1, 2]) USING TTL 1000`)
	got := drain(t, db)
	for i, table := range []string{"n", "t"} {
		var m struct {
			After  map[string]json.RawMessage
			Source struct{ Expires int64 }
		}
		var want map[string]json.RawMessage
		rows, err := query(t, db, "SELECT JSON * FROM k."+table)
		if err = errors.Join(err, json.Unmarshal([]byte(got[i]), &m), json.Unmarshal([]byte(rows[0]), &want)); err != nil {
			t.Fatal(err)
		}
		if fmt.Sprintf("%s", m.After) != fmt.Sprintf("%s", want) || (m.Source.Expires > time.Now().Unix()) != (table == "t") {
			t.Errorf("got %s, want %s", got[i], rows[0])
		}
	}
}

func TestFeedStatements(t *testing.T) {
	t.Parallel()
	for _, dialect := range []string{"5.0", "6.0"} {
		db := open(t, helenus.Options{Memory: true, Log: quiet, Settings: map[string]string{"cql_dialect": dialect, "materialized_views_enabled": "true"}})
		run(t, db, keyspace, "CREATE TABLE k.t (k int PRIMARY KEY)", "CREATE MATERIALIZED VIEW k.v AS SELECT * FROM k.t WHERE k IS NOT NULL PRIMARY KEY (k)",
			"CREATE TABLE k.changefeed (k int PRIMARY KEY)", `create changefeed "F" for k.changefeed with max_lag = 36h and envelope = 'debezium'`,
			`CREATE CHANGEFEED IF NOT EXISTS "F" FOR k.t`, "DROP CHANGEFEED IF EXISTS g", "ALTER CHANGEFEED IF EXISTS g PAUSE")
		const want = "CREATE CHANGEFEED \"F\" FOR k.changefeed\n    WITH datacenter = 'datacenter1'\n    AND envelope = 'debezium'\n    AND initial_scan = false\n    AND max_lag = '1d12h'\n    AND expiry = true;"
		for _, text := range []string{`DESCRIBE CHANGEFEED "F"`, "DESC CHANGEFEEDS", "DESCRIBE SCHEMA"} {
			if rows, err := query(t, db, text); err != nil || rows[len(rows)-1] != want {
				t.Errorf("%s: %q, %v", text, rows, err)
			}
		}
		run(t, db, `DROP CHANGEFEED "F"`, want)
		for text, refusal := range map[string]string{
			`CREATE CHANGEFEED "F" FOR k.t`:                        "already exists",
			`CREATE CHANGEFEED "a b" FOR k.t`:                      "letters, digits and underscores",
			"CREATE CHANGEFEED g FOR t":                            "No keyspace has been specified",
			"CREATE CHANGEFEED g FOR k.none":                       "doesn't exist",
			"CREATE CHANGEFEED g FOR k.v":                          "materialized view",
			"CREATE CHANGEFEED g FOR k.t, k.t":                     "twice",
			"CREATE CHANGEFEED g FOR system_auth.roles":            "system table",
			"CREATE CHANGEFEED g FOR k.t INTO 'http://localhost'":  "has no sink",
			"CREATE CHANGEFEED g FOR k.t INTO ''":                  "has no sink",
			"CREATE CHANGEFEED g FOR k.t WITH envelope = 'row'":    "needs a Kafka sink",
			"CREATE CHANGEFEED g FOR k.t WITH envelope = 'avro'":   "envelope must be",
			"CREATE CHANGEFEED g FOR k.t WITH initial_scan = 1":    "true or false",
			"CREATE CHANGEFEED g FOR k.t WITH max_lag = '1s'":      "at least 10s",
			"CREATE CHANGEFEED g FOR k.t WITH datacenter = 'moon'": "no replica",
			"CREATE CHANGEFEED g FOR k.t WITH colour = 'red'":      "Unknown property",
			"CREATE CHANGEFEED g FOR k.t INTO events":              "'events'",
			"CREATE CHANGEFEED g k.t":                              "'k'",
			"ALTER CHANGEFEED g STOP":                              "'STOP'",
			"ALTER CHANGEFEED g RESUME":                            "doesn't exist",
			"DESCRIBE CHANGEFEED g":                                "not found",
			"DROP TABLE k.changefeed":                              "the change feed F follows it",
			"CREATE CHANGEFEED g FOR t INTO 'hook'":                "No keyspace has been specified",
			`ALTER CHANGEFEED "F" ADD k.changefeed`:                "twice",
			`ALTER CHANGEFEED "F" DROP k.t`:                        "does not follow",
			`ALTER CHANGEFEED "F" DROP k.changefeed`:               "needs a table",
			`ALTER CHANGEFEED "F" SET envelope = 'json'`:           "cannot be altered",
			`ALTER CHANGEFEED "F" SET sink = 'none'`:               "has no sink",
			`ALTER CHANGEFEED "F" SET topic_prefix = 'a'`:          "needs a Kafka sink",
			`ALTER CHANGEFEED "F" SET topic_prefix = '/'`:          "at most 64",
			`ALTER CHANGEFEED "F" SET expiry = 1`:                  "true or false",
			`ALTER CHANGEFEED "F" SET columns = 'k'`:               "must be a map",
			`ALTER CHANGEFEED "F" SET columns = {'k.t': 'k'}`:      "does not follow",
			`ALTER CHANGEFEED "F" RESET`:                           "must be paused",
			"DROP KEYSPACE k":                                      "the change feed F follows it",
		} {
			if _, err := query(t, db, text); err == nil || !strings.Contains(err.Error(), refusal) {
				t.Errorf("%s in the dialect %s: %v", text, dialect, err)
			}
		}
	}
}

// TestFeedFailsAfterMaxLag leaves a feed without a consumer. After RESUME, the consumer must begin anew.
func TestFeedFailsAfterMaxLag(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	db := open(t, helenus.Options{Dir: t.TempDir(), Log: quiet})
	run(t, db, keyspace, "CREATE TABLE k.t (k int PRIMARY KEY)", "CREATE CHANGEFEED f FOR k.t WITH max_lag = 10s", "ALTER CHANGEFEED f PAUSE", "INSERT INTO k.t (k) VALUES (1)")
	if err := db.Feed(t.Context(), "f", func([]helenus.Change) error { return nil }); !strings.Contains(err.Error(), "longer than its max_lag") {
		t.Fatal(err)
	}
	run(t, db, "INSERT INTO k.t (k) VALUES (2)", "ALTER CHANGEFEED f RESUME")
	if got := strings.Join(drain(t, db), ""); !strings.HasPrefix(got, `{"op":"t"`) || strings.Count(got, `"op":"r"`) != 2 {
		t.Error(got)
	}
}

// TestWebhook sends rows to a receiver that is down at first, and that refuses one row until it is changed. The file of the secret
// comes only after the node and the feed have started.
func TestWebhook(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	const secret = "0123456789abcdef"
	var mu sync.Mutex
	var taken strings.Builder
	requests, refusals := 0, 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the signature fails without it
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write(body)
		mu.Lock()
		defer mu.Unlock()
		switch requests++; {
		case r.Header.Get("X-Helenus-Signature") != "sha256="+hex.EncodeToString(mac.Sum(nil)) || !json.Valid(body):
			t.Errorf("a wrong request: %s", body)
		case requests < 3:
			w.WriteHeader(http.StatusServiceUnavailable)
		case strings.Contains(string(body), "poison"):
			refusals += map[bool]int{true: 1}[strings.Count(string(body), `"op"`) == 1]
			w.WriteHeader(http.StatusUnprocessableEntity)
		default:
			taken.Write(body)
		}
	}))
	defer server.Close()
	await := func(what string, holds func() bool) {
		t.Helper()
		harness.Await(t, what, func() bool {
			mu.Lock()
			defer mu.Unlock()
			return holds()
		})
	}
	file := filepath.Join(t.TempDir(), "hook.key")
	settings := map[string]string{"feed_sinks": fmt.Sprintf("{hook: {webhook: %q, secret_file: %q}}", server.URL, file)}
	db := open(t, helenus.Options{Memory: true, Log: quiet, Settings: settings})
	run(t, db, keyspace, "CREATE TABLE k.t (p int, c int, v text, PRIMARY KEY (p, c))", "CREATE CHANGEFEED f FOR k.t INTO 'hook'",
		"BEGIN BATCH INSERT INTO k.t (p, c, v) VALUES (1, 1, 'first'); INSERT INTO k.t (p, c, v) VALUES (1, 2, 'poison'); INSERT INTO k.t (p, c, v) VALUES (1, 3, 'last'); APPLY BATCH")
	if err := os.WriteFile(file, []byte(secret+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	await("the refusal", func() bool { return refusals > 0 })
	time.Sleep(time.Second / 2) // a feed that had not paused would try again meanwhile
	await("the pause", func() bool {
		return refusals == 1 && strings.Contains(taken.String(), "first") && !strings.Contains(taken.String(), "last")
	})
	run(t, db, "UPDATE k.t SET v = 'cured' WHERE p = 1 AND c = 2")
	await("the rest", func() bool {
		run(t, db, "ALTER CHANGEFEED f RESUME")
		return strings.Contains(taken.String(), "cured") && strings.Contains(taken.String(), "last")
	})
}
