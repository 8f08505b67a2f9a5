package feed_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

// follower is a node with the keyspace k, and a consumer that pulls its feed f.
type follower struct {
	*site.Site
	ack operations.FeedPlace
	// rows holds the field "after" of the last message for each table and key. source is the field "source" of the very last one.
	rows   map[string]string
	source string
	// ranges holds the messages about deleted ranges.
	ranges []operations.FeedMessage
}

func follow(t *testing.T, settings string, play func(*follower)) {
	harness.Bubble(t, func(t *testing.T) {
		f := &follower{Site: site.Start(t, 1, settings), rows: map[string]string{}}
		f.run("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
		play(f)
	})
}

func (f *follower) run(statements ...string) { f.T.Helper(); f.Run(f.Login("user"), statements...) }

func (f *follower) must(err error) {
	if f.T.Helper(); err != nil {
		f.T.Fatal(err)
	}
}

func (f *follower) restart() {
	f.must(f.Nodes[0].Kill())
	f.must(f.Nodes[0].Start(f.T.Context()))
}

// catchUp pulls until a mark covers all earlier writes, or until the feed pauses. It returns the reason for the pause, or "".
func (f *follower) catchUp() (paused string) {
	client, began, resolved := harness.HTTP(f.T), time.Now(), time.Time{}
	harness.Await(f.T, "a mark or a pause", func() bool {
		body, err := json.Marshal(operations.FeedPull{Feed: "f", Ack: f.ack})
		f.must(err)
		reply, err := client.Post(fmt.Sprintf("http://%s:%d/v1/feedpull", f.Nodes[0].Host(), f.Nodes[0].AdminPort()), "application/json", bytes.NewReader(body))
		f.must(err)
		defer reply.Body.Close()
		var batch operations.FeedBatch
		f.must(json.NewDecoder(reply.Body).Decode(&batch))
		for _, m := range batch.Messages {
			if at, isMark := m.Resolved(); isMark {
				resolved = at
			} else {
				f.apply(m)
			}
		}
		f.ack, paused = cmp.Or(batch.Last, f.ack), batch.Paused
		return paused != "" || resolved.After(began)
	})
	return paused
}

func (f *follower) apply(sent operations.FeedMessage) {
	var m struct {
		Op                     string
		After, Source, Payload json.RawMessage
	}
	if f.must(json.Unmarshal(sent.Value, &m)); m.Payload != nil {
		f.must(json.Unmarshal(m.Payload, &m))
	}
	var source struct{ Table string }
	f.must(json.Unmarshal(m.Source, &source))
	switch f.source = string(m.Source); m.Op {
	case "t":
		maps.DeleteFunc(f.rows, func(key, _ string) bool { return strings.HasPrefix(key, source.Table+"{") })
	case "m":
		f.ranges = append(f.ranges, sent)
	case "d":
		delete(f.rows, source.Table+string(sent.Key))
	default:
		f.rows[source.Table+string(sent.Key)] = string(m.After)
	}
}

// expect runs statements, and then compares the consumer's rows, in order and without their quotes.
func (f *follower) expect(want string, statements ...string) {
	f.T.Helper()
	f.run(statements...)
	paused := f.catchUp()
	if got := paused + strings.ReplaceAll(strings.Join(slices.Sorted(maps.Values(f.rows)), " "), `"`, ""); got != want {
		f.T.Fatalf("after %q the consumer has %s, want %s", statements, got, want)
	}
}

func (f *follower) matches(text, pattern string) {
	if f.T.Helper(); !regexp.MustCompile(pattern).MatchString(text) {
		f.T.Fatalf("%q does not match %s", text, pattern)
	}
}

// TestAlteredFeedKeepsItsPlace alters a feed whose notices wait, also across a crash.
func TestAlteredFeedKeepsItsPlace(t *testing.T) {
	follow(t, "commitlog_sync: batch", func(f *follower) {
		f.expect("", "USE k", "CREATE TABLE a (a int PRIMARY KEY)", "CREATE TABLE b (b int PRIMARY KEY)", `CREATE TABLE c (c int PRIMARY KEY, "V" int, w int)`,
			"INSERT INTO b (b) VALUES (0)", `INSERT INTO c (c, "V", w) VALUES (1, 2, 3)`, "CREATE CHANGEFEED f FOR a, b")
		f.expect("{a:1}", "INSERT INTO k.a (a) VALUES (1)")
		f.run("USE k", "ALTER CHANGEFEED f PAUSE", "DELETE FROM a WHERE a = 1", "INSERT INTO b (b) VALUES (1)", "ALTER CHANGEFEED f DROP a", "DROP TABLE a",
			`ALTER CHANGEFEED f ADD c WITH columns = {'k.c': '"V"'}`, "ALTER CHANGEFEED f SET max_lag = 1h")
		f.restart()
		f.expect("{a:1} {b:1} {c:1,V:2}", "ALTER CHANGEFEED f RESUME")
		f.run(`UPDATE k.c SET "V" = 4 WHERE c = 1`)
		f.restart()
		f.expect("{b:1} {c:1,V:4}", "CREATE TABLE k.a (a int PRIMARY KEY)", "ALTER CHANGEFEED f ADD k.a")
		described := f.Run(f.Login("user"), "DESCRIBE CHANGEFEED f").Rows[0]
		f.expect("{b:1} {c:1,V:4,w:3}", "ALTER CHANGEFEED f SET columns = {'k.c': '*'}")
		f.expect("{b:1} {c:1,V:5}", "DROP CHANGEFEED f", string(described[len(described)-1]), `UPDATE k.c SET "V" = 5 WHERE c = 1`)
	})
}

func TestTimesOfRows(t *testing.T) {
	follow(t, "commitlog_sync: batch", func(f *follower) {
		f.run("CREATE TABLE k.t (p int, c int, v int, PRIMARY KEY (p, c)) WITH gc_grace_seconds = 0", "CREATE CHANGEFEED f FOR k.t")
		f.expect("{p:1,c:1,v:1}", "INSERT INTO k.t (p, c, v) VALUES (1, 1, 1) USING TTL 15 AND TIMESTAMP 5")
		f.matches(f.source, `"expires":\d+,"row_expires":\d+,"cluster":"[0-9a-f-]{36}","ts_us":5}`)
		f.expect("{p:1,c:1,v:1} {p:1,c:2,v:2}", "INSERT INTO k.t (p, c) VALUES (1, 2) USING TIMESTAMP 6", "UPDATE k.t USING TTL 15 AND TIMESTAMP 7 SET v = 2 WHERE p = 1 AND c = 2")
		f.matches(f.source, `"expires":\d+,"column_expires":{"v":\d+},.*"ts_us":7}`)

		f.run("ALTER CHANGEFEED f PAUSE")
		time.Sleep(20 * time.Second)
		f.Tool(0, "flush k")
		f.Tool(0, "compact k")
		f.expect("{p:1,c:2,v:null}", "ALTER CHANGEFEED f RESUME")
		f.expect("", "DELETE FROM k.t USING TIMESTAMP 8 WHERE p = 1 AND c > 0")
		f.matches(f.source, `"ts_us":8}`)
	})
}

// TestEachRowHasOneKey writes rows whose keys look alike in JSON, and deletes rows by other spellings of their keys.
func TestEachRowHasOneKey(t *testing.T) {
	for _, envelope := range []string{"json", "debezium"} {
		follow(t, "", func(f *follower) {
			count := func(want int, format string, values ...string) {
				for _, v := range values {
					f.run(fmt.Sprintf(format, v))
				}
				if f.catchUp(); len(f.rows) != want {
					f.T.Fatalf("%s: the consumer has %v, but should have %d rows", envelope, f.rows, want)
				}
			}
			f.run("CREATE TABLE k.c (p int, c frozen<list<decimal>>, PRIMARY KEY (p, c))", "CREATE TABLE k.p (p tuple<double, decimal> PRIMARY KEY)",
				"CREATE CHANGEFEED f FOR k.c, k.p WITH envelope = '"+envelope+"'")
			for range 2 {
				count(4, "INSERT INTO k.c (p, c) VALUES (1, [%s])", "1.50", "1e2", "0.00", "10e99")
				count(0, "DELETE FROM k.c WHERE p = 1 AND c = [%s]", "1.5", "100.0", "0", "1e100")
			}
			count(7, "INSERT INTO k.p (p) VALUES ((%s))", "Infinity, 1", "-Infinity, 1", "NaN, 1", "1, 1.5", "1, 1.50", "1, null", "1")
		})
	}
}

func TestWarningLastsUntilReset(t *testing.T) {
	follow(t, "commitlog_sync: batch", func(f *follower) {
		warns := func(want bool) {
			if out := f.Tool(0, "feeds"); strings.Contains(out, "Warning") != want {
				f.T.Fatalf("want a warning: %v\n%s", want, out)
			}
		}
		f.expect("", "CREATE TABLE k.t (p int, c int, v int, PRIMARY KEY (p, c))", "CREATE CHANGEFEED f FOR k.t WITH envelope = 'debezium'",
			"DELETE FROM k.t WHERE p = 1", "ALTER CHANGEFEED f RESCAN")
		warns(false)
		f.expect("{p:1,c:1,v:1}", "TRUNCATE k.t", "INSERT INTO k.t (p, c, v) VALUES (1, 1, 1)")
		f.restart()
		f.expect("{p:1,c:1,v:1}", "ALTER CHANGEFEED f RESCAN")
		warns(true)
		f.run("ALTER TABLE k.t DROP v")
		f.matches(f.catchUp(), "the column v of k.t was dropped.* RESET")
		clear(f.rows)
		f.expect("{p:1,c:1}", "ALTER CHANGEFEED f RESET")
		warns(false)
	})
}

// TestLargeDeletions deletes more keys than a replica lists. Each range must arrive, with a key that a compacted topic tells from all others.
func TestLargeDeletions(t *testing.T) {
	for envelope, key := range map[string]string{"json": `^\["m",`, "debezium": `^{"schema":{"type":"struct","name":"f.k.t.Range"`} {
		follow(t, "", func(f *follower) {
			f.run("CREATE TABLE k.t (p int, c text, PRIMARY KEY (p, c))")
			for c := range 20 {
				f.run(fmt.Sprintf("INSERT INTO k.t (p, c) VALUES (1, '%02d%s')", c, strings.Repeat("x", 60_000)))
			}
			f.expect("", "CREATE CHANGEFEED f FOR k.t WITH envelope = '"+envelope+"'", "DELETE FROM k.t WHERE p = 1 AND c < '10'")
			f.expect("", "DELETE FROM k.t WHERE p = 1")
			if len(f.ranges) != 2 || bytes.Equal(f.ranges[0].Key, f.ranges[1].Key) {
				f.T.Fatalf("%s: the consumer has got the ranges %s", envelope, f.ranges)
			}
			f.matches(string(f.ranges[0].Key), key)
			f.matches(string(f.ranges[0].Value), `"op":"m","before":{"p":1},"after":null,"range":.*10`)
		})
	}
}

// TestTrimmedLog deletes ever more of a partition that is in SSTables. The feed skips the rows that were deleted before, but no others.
func TestTrimmedLog(t *testing.T) {
	follow(t, "", func(f *follower) {
		f.run("CREATE TABLE k.t (p int, c int, PRIMARY KEY (p, c))", "CREATE CHANGEFEED f FOR k.t")
		for c, timestamp := range []int{25, 1, 1, 1, 1, 1} {
			f.run(fmt.Sprintf("INSERT INTO k.t (p, c) VALUES (1, %d) USING TIMESTAMP %d", c, timestamp))
			if c == 0 || c == 5 {
				f.Tool(0, "flush k")
			}
		}
		f.catchUp()
		const trim = "DELETE FROM k.t USING TIMESTAMP "
		f.expect("{p:1,c:0} {p:1,c:2} {p:1,c:3} {p:1,c:4}", trim+"10 WHERE p = 1 AND c < 2", trim+"10 WHERE p = 1 AND c > 4")
		f.expect("{p:1,c:0} {p:1,c:3}", trim+"20 WHERE p = 1 AND c <= 2", trim+"20 WHERE p = 1 AND c >= 4")
		f.expect("", trim+"30 WHERE p = 1")
	})
}

// TestLargeRowPauses meets a row of more than 4 MiB, first by its notice and then in a scan.
func TestLargeRowPauses(t *testing.T) {
	harness.Tier2(t)
	follow(t, "memory_limit: 128MiB", func(f *follower) {
		f.run("CREATE TABLE k.t (p int, c int, l list<text>, PRIMARY KEY (p, c))", "INSERT INTO k.t (p, c) VALUES (1, 1)")
		f.run(slices.Repeat([]string{"UPDATE k.t SET l = l + ['" + strings.Repeat("x", 1<<19) + "'] WHERE p = 1 AND c = 2"}, 9)...)
		f.run("CREATE CHANGEFEED f FOR k.t", "UPDATE k.t SET l = l + [''] WHERE p = 1 AND c IN (1, 2)")
		f.matches(f.catchUp(), `the row {"p":1,"c":2} has more than 4 MiB`)
		f.run("ALTER CHANGEFEED f RESCAN", "ALTER CHANGEFEED f RESUME")
		f.matches(f.catchUp(), `the row behind {"p":1,"c":1} has`)
		f.expect("{p:1,c:1,l:[]}", "DELETE FROM k.t WHERE p = 1 AND c = 2", "ALTER CHANGEFEED f RESUME")
	})
}
