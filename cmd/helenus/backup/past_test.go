package backup

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/progressbar"
)

// pastRig is a cluster with an undo window and the keyspace ks.
type pastRig struct {
	*rig
	copies int
}

func startPastRig(t *testing.T, nodes int) *pastRig {
	const features = "materialized_views_enabled: true\ndynamic_data_masking_enabled: true\ncql_dialect: '6.0'"
	r := &pastRig{rig: &rig{Site: site.Start(t, nodes, "num_tokens: 4\nauto_repair: false\nundo_window: 1h\n"+features)}}
	r.conn, r.admin = r.Login("cassandra"), fmt.Sprint(r.Nodes[0].Host(), ":", r.Nodes[0].AdminPort())
	time.Sleep(5 * time.Second) // the nodes become voters
	r.Run(r.conn, fmt.Sprintf("CREATE KEYSPACE ks WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': %d}", nodes))
	return r
}

func atQuorum(c *client.Conn, text string) (client.Result, error) {
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cql.Quorum}}
	return c.Do(wire.OpQuery, q.Append(nil, c.Version()))
}

// numbers returns the rows of a query for an int and a bigint.
func (r *pastRig) numbers(format string, args ...any) map[int]int64 {
	r.T.Helper()
	res, err := atQuorum(r.conn, fmt.Sprintf(format, args...))
	r.must(err)
	rows := map[int]int64{}
	for _, x := range res.Rows {
		rows[int(binary.BigEndian.Uint32(x[0]))] = int64(binary.BigEndian.Uint64(x[1]))
	}
	return rows
}

func (r *pastRig) copyAs(table, as string, at time.Time) error {
	return RestorePast(harness.Context(r.T), r.connect(), Excerpt{"ks", table, "ks", as}, at, quiet())
}

// copyAt copies a table of ks, and returns the name of the copy.
func (r *pastRig) copyAt(table string, at time.Time) string {
	r.T.Helper()
	r.copies++
	name := fmt.Sprint("copy", r.copies)
	r.must(r.copyAs(table, name, at))
	return name
}

// nearest returns the time that a refusal names.
func (r *pastRig) nearest(refusal error, side string) time.Time {
	r.T.Helper()
	r.refuses(refusal, "The nearest "+side+" time that works is ")
	at, err := time.Parse(time.RFC3339, regexp.MustCompile(side + ` time that works is (\S+)`).FindStringSubmatch(refusal.Error())[1])
	r.must(err)
	return at
}

// writer runs numbered statements at QUORUM, twenty times a second, and records when each was sent and acknowledged.
type writer struct {
	mu          sync.Mutex // guards the times
	sent, acked []time.Time
	stop        func()
}

func (r *pastRig) write(statement func(i int) string) *writer {
	w, conn := new(writer), r.Login("cassandra")
	ctx, cancel := context.WithCancel(r.T.Context())
	var running sync.WaitGroup
	w.stop = func() { cancel(); running.Wait() }
	r.T.Cleanup(w.stop)
	running.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			sent := time.Now()
			_, err := atQuorum(conn, statement(i))
			acked := time.Now()
			if err != nil {
				acked = acked.Add(time.Hour) // the write may or may not count
			}
			w.mu.Lock()
			w.sent, w.acked = append(w.sent, sent), append(w.acked, acked)
			w.mu.Unlock()
			time.Sleep(50 * time.Millisecond)
		}
	})
	return w
}

// bounds returns the statements that a copy of the given time must have, and the number of those that it may have.
func (w *writer) bounds(at time.Time) (must []int, may int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for ; may < len(w.sent) && !w.sent[may].After(at); may++ {
		if !w.acked[may].After(at.Add(-time.Second)) {
			must = append(must, may)
		}
	}
	return must, may
}

// TestPastCopyKeepsItsPromise checks copies against the acknowledgements that clients have got, while a node dies, gets its hints, and a
// fourth one joins. The clients' timestamps lie far from the time, because the cut must go by arrival.
func TestPastCopyKeepsItsPromise(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		r := startPastRig(t, 3)
		r.Run(r.conn, "CREATE TABLE ks.rows (k int PRIMARY KEY, v bigint)", "CREATE TABLE ks.counts (k int PRIMARY KEY, n counter)")
		rows := r.write(func(i int) string {
			return fmt.Sprintf("INSERT INTO ks.rows (k, v) VALUES (%d, 1) USING TIMESTAMP %d", i, time.Now().Add(time.Duration(i%3-1)*time.Hour).UnixMicro())
		})
		counts := r.write(func(i int) string { return fmt.Sprintf("UPDATE ks.counts SET n = n + 1 WHERE k = %d", i%7) })
		check := func(at time.Time) {
			t.Helper()
			got := r.numbers("SELECT k, v FROM ks.%s", r.copyAt("rows", at))
			must, may := rows.bounds(at)
			for _, k := range must {
				if got[k] != 1 {
					t.Fatalf("the copy of %v lacks row %d", at, k)
				}
			}
			for k := range got {
				if k >= may {
					t.Fatalf("the copy of %v has row %d, which was sent later", at, k)
				}
			}
			sum := 0
			for _, n := range r.numbers("SELECT k, n FROM ks.%s", r.copyAt("counts", at)) {
				sum += int(n)
			}
			must, may = counts.bounds(at)
			if sum < len(must) || sum > may || len(must) == 0 {
				t.Fatalf("the counters of %v add up to %d, want %d to %d", at, sum, len(must), may)
			}
		}
		during := func() time.Time {
			time.Sleep(3210 * time.Millisecond)
			defer time.Sleep(2 * time.Second)
			return time.Now()
		}
		healthy := during()
		r.Tool(0, "flush ks")
		r.must(r.Nodes[2].Kill())
		down := during()
		harness.Await(t, "the node is down", func() bool { return strings.Contains(r.Tool(0, "status"), "\nDN ") })
		check(down)
		r.must(r.Revive(t.Context(), r.Nodes[2]))
		hinted := time.Now().Add(time.Second)
		later := during()
		check(down)
		check(hinted)
		r.Tool(1, "compact ks")
		_, err := r.Add(t.Context())
		r.must(err)
		joined := during()
		check(healthy)
		check(later)
		check(joined)
		// For some rows, the joined node has replaced one of the two replicas that were up.
		refusal := r.copyAs("rows", "refused", down)
		r.refuses(refusal, "fewer than half")
		check(r.nearest(refusal, "later"))
		if out, _ := r.TryTool(0, "checkup"); !regexp.MustCompile(`ok +undo .* It reaches back \d`).MatchString(out) {
			t.Errorf("the checkup says:\n%s", out)
		}
	})
}

func (r *pastRig) server() bulk.Server {
	s := bulk.Server{Level: cql.Quorum, Jobs: 2, Memory: 4 << 20, Bar: progressbar.New(io.Discard, progressbar.Count)}
	for _, x := range r.Nodes {
		host, port, _ := net.SplitHostPort(x.Address().String())
		s.Targets = append(s.Targets, remote.Target{Host: host, Port: port, RequestTimeout: time.Minute})
	}
	return s
}

func (r *pastRig) diff(old string, since, until time.Time) (file string, err error) {
	file = filepath.Join(r.T.TempDir(), "wrong.jsonl")
	pair := bulk.Pair{From: r.server(), To: r.server(), Source: bulk.TableName{Keyspace: "ks", Table: old}, Target: bulk.TableName{Keyspace: "ks", Table: "t"}}
	_, err = (&bulk.Diff{Pair: pair, Since: since, Until: until, Destination: bulk.Destination{Path: file}}).Run(harness.Context(r.T))
	return file, err
}

// TestUndoKeepsLaterWrites undoes mistakes by a copy, a diff and a revert, while a client goes on updating and deleting the same rows.
func TestUndoKeepsLaterWrites(t *testing.T) {
	harness.Tier2(t)
	const count, some = 120, "(0, 1, 2, 3, 4, 5, 50, 51, 52, 53, 116, 117, 118, 119)"
	harness.Bubble(t, func(t *testing.T) {
		r := startPastRig(t, 3)
		r.Run(r.conn, "CREATE TABLE ks.t (k int PRIMARY KEY, v bigint)")
		for round, mistake := range []string{"UPDATE ks.t SET v = -1 WHERE k IN " + some, "DELETE FROM ks.t WHERE k IN " + some, "TRUNCATE ks.t"} {
			want := map[int]int64{}
			for k := range count {
				want[k] = int64(round)
				_, err := atQuorum(r.conn, fmt.Sprintf("INSERT INTO ks.t (k, v) VALUES (%d, %d)", k, round))
				r.must(err)
			}
			time.Sleep(2 * time.Second)
			start := time.Now()
			time.Sleep(time.Second)
			r.Run(r.conn, mistake)
			time.Sleep(time.Second)
			end := time.Now()
			time.Sleep(time.Second)
			good := r.write(func(i int) string {
				k := i * 2 % 100
				if i%5 == 0 {
					delete(want, k)
					return fmt.Sprint("DELETE FROM ks.t WHERE k = ", k)
				}
				want[k] = int64(100 + i)
				return fmt.Sprintf("UPDATE ks.t SET v = %d WHERE k = %d", want[k], k)
			})
			time.Sleep(time.Second)
			file, err := r.diff(r.copyAt("t", start), start, end)
			r.must(err)
			time.Sleep(time.Second)
			_, err = (&bulk.Revert{Server: r.server(), TableName: bulk.TableName{Keyspace: "ks", Table: "t"}, File: file, Only: bulk.AllKinds}).Run(harness.Context(t))
			r.must(err)
			good.stop()
			if got := r.numbers("SELECT k, v FROM ks.t"); fmt.Sprint(got) != fmt.Sprint(want) {
				t.Fatalf("after %s, the table has\n%v, want\n%v", mistake, got, want)
			}
			time.Sleep(time.Second)
		}
	})
}

// TestPastCopyOfOldSchema gets back a dropped column, table, type and keyspace, and tries what must be refused.
func TestPastCopyOfOldSchema(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startPastRig(t, 1)
		r.Run(r.conn, "CREATE TYPE ks.inner (a int)", "CREATE TYPE ks.outer (i frozen<inner>)",
			"CREATE TABLE ks.t (k int PRIMARY KEY, v bigint, o outer, l list<frozen<inner>>)", "CREATE INDEX ON ks.t (v)",
			"INSERT INTO ks.t (k, v, o) VALUES (1, 10, {i: {a: 5}})")
		r.Tool(0, "flush ks")
		r.Run(r.conn, "INSERT INTO ks.t (k, v, l) VALUES (2, 20, [{a: 6}])")
		time.Sleep(2 * time.Second)
		whole := time.Now()
		expect := func(name, want string) {
			t.Helper()
			if got := fmt.Sprintf("%s", r.Run(r.conn, "SELECT JSON k, v, o.i.a AS a FROM ks."+name+" WHERE k IN (1, 2)").Rows); got != want {
				t.Errorf("%s has %s, want %s", name, got, want)
			}
		}
		const rows = `[[{"k": 1, "v": 10, "a": 5}] [{"k": 2, "v": 20, "a": null}]]`
		time.Sleep(time.Second)
		r.Run(r.conn, "DROP INDEX ks.t_v_idx", "ALTER TABLE ks.t DROP v", "ALTER TYPE ks.inner ADD b int")
		expect(r.copyAt("t", whole), rows)
		r.Run(r.conn, "UPDATE ks.copy1 SET l = [{a: 1, b: 2}] WHERE k = 3")
		r.refuses(r.copyAs("t", "copy1", whole), "ks.copy1 exists")
		r.refuses(r.copyAs("tt", "none", whole), "no node has a history")
		r.refuses(r.copyAs("t", "none", time.Now().Add(time.Minute)), "nearest earlier time")
		expect(r.copyAt("t", r.nearest(r.copyAs("t", "none", whole.Add(-time.Hour)), "later").Add(time.Second)), rows)

		r.Run(r.conn, "DROP KEYSPACE ks")
		time.Sleep(2 * time.Second)
		r.refuses(r.copyAs("t", "none", whole), "create it again")
		r.Run(r.conn, keyspace("ks", 1))
		r.nearest(r.copyAs("t", "none", time.Now()), "earlier")
		r.must(r.copyAs("t", "t", whole))
		expect("t", rows)

		// An interrupted copy is continued, and no diff takes it before that.
		r.Run(r.conn, fmt.Sprintf("CREATE TABLE ks.half (k int PRIMARY KEY, v bigint, o outer, l list<frozen<inner>>) WITH comment = 'INCOMPLETE Copy of ks.t as of %s'", timeText(whole)))
		_, err := r.diff("half", whole, whole)
		r.refuses(err, "not complete")
		r.must(r.copyAs("t", "half", whole))
		expect("half", rows)
		_, err = r.diff("half", whole, whole)
		r.must(err)
	})
}

// TestPastCopyOfSpecialTables copies a table that has a view and a transactional one.
func TestPastCopyOfSpecialTables(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		r := startPastRig(t, 3)
		r.Run(r.conn, "CREATE TABLE ks.viewed (k int PRIMARY KEY, v bigint)",
			"CREATE MATERIALIZED VIEW ks.by_v AS SELECT * FROM ks.viewed WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k)",
			"CREATE TABLE ks.serial (k int PRIMARY KEY, v bigint) WITH transactional_mode = 'full'")
		tables := []string{"viewed", "serial"}
		for _, table := range tables {
			for _, text := range []string{
				"INSERT INTO ks.%s (k, v) VALUES (1, 10) IF NOT EXISTS", "INSERT INTO ks.%s (k, v) VALUES (2, 20)", "UPDATE ks.%s SET v = 11 WHERE k = 1 IF v = 10",
				"INSERT INTO ks.%s (k, v) VALUES (3, 30)", "DELETE FROM ks.%s WHERE k = 3",
			} {
				_, err := atQuorum(r.conn, fmt.Sprintf(text, table))
				r.must(err)
			}
		}
		time.Sleep(2 * time.Second)
		at := time.Now()
		time.Sleep(time.Second)
		for _, table := range tables {
			r.Run(r.conn, "TRUNCATE ks."+table)
			if got := fmt.Sprint(r.numbers("SELECT k, v FROM ks.%s", r.copyAt(table, at))); got != "map[1:11 2:20]" {
				t.Errorf("the copy of %s has %s", table, got)
			}
		}
		r.refuses(r.copyAs("by_v", "none", at), "Views and system tables have none")
	})
}

// TestPastCopyWhileRowsAreOwed checks that a node which has joined without its rows is no source until they have arrived.
func TestPastCopyWhileRowsAreOwed(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const rows = 40
		r := &pastRig{rig: startRig(t, 1, "undo_window: 1h")}
		r.Run(r.conn, keyspace("ks", 1), "CREATE TABLE ks.t (k int PRIMARY KEY, v bigint)")
		for k := range rows {
			r.Run(r.conn, fmt.Sprintf("INSERT INTO ks.t (k, v) VALUES (%d, 1)", k))
		}
		time.Sleep(2 * time.Second)
		r.bare = true
		_, err := r.Add(t.Context())
		r.must(err)
		time.Sleep(1200 * time.Millisecond) // the delivery begins two seconds after the join
		owing := time.Now()
		time.Sleep(time.Minute)
		refusal := r.copyAs("t", "copy", owing)
		if refusal == nil {
			t.Fatalf("the copy has %d of %d rows", len(r.numbers("SELECT k, v FROM ks.copy")), rows)
		}
		if got := r.numbers("SELECT k, v FROM ks.%s", r.copyAt("t", r.nearest(refusal, "later"))); len(got) != rows {
			t.Errorf("the copy of the time that the refusal names has %d of %d rows", len(got), rows)
		}
	})
}
