// Package pagetest checks the pages that clients get from assembled nodes, which run in virtual time.
package pagetest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

// share is the number of tombstones after which a node considers ending a page.
const share = 10_000

// shelf is a ring with the table k.t, and a model of that table.
type shelf struct {
	*site.Site
	// full is an application's connection, and short is one that has asked for short pages.
	full, short *client.Conn
	// live holds the values of the columns k and c in each live row. The column v is c modulo 2.
	live          [][2]int
	transactional bool
}

func openShelf(t *testing.T, nodes int, settings, options string, changes ...func(*localring.Options)) *shelf {
	s := &shelf{Site: site.Start(t, nodes, "num_tokens: 2\nauto_repair: false\ncql_dialect: 6.0\n"+
		"materialized_views_enabled: true\nbatch_size_warn_threshold: 1024KiB\nbatch_size_fail_threshold: 2048KiB\n"+settings, changes...)}
	s.full, s.short = s.dial(false), s.dial(true)
	s.Run(s.full, fmt.Sprintf("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", nodes),
		"CREATE TABLE k.t (k int, c int, v int, pad blob, PRIMARY KEY (k, c)) WITH compression = {'enabled': false}"+options)
	return s
}

func (s *shelf) dial(short bool) *client.Conn {
	c, err := s.Dial(0, client.Options{ShortPages: short, Timeout: time.Hour})
	s.must(err)
	return c
}

func (s *shelf) must(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

func number(n int) wire.Value {
	return wire.Value{Bytes: binary.BigEndian.AppendUint32(nil, uint32(n))}
}

// repeat runs a statement on all replicas with each number from "first" to first+count-1.
func (s *shelf) repeat(text string, first, count int) {
	prepared, err := s.full.Do(wire.OpPrepare, wire.AppendLongString(nil, text))
	s.must(err)
	for end := first + count; first < end; {
		b := wire.Batch{Type: wire.BatchUnlogged, QueryParams: wire.QueryParams{Consistency: cql.All}}
		for ; first < end && len(b.Items) < 2000; first++ {
			b.Items = append(b.Items, wire.BatchItem{Prepared: true, ID: prepared.Prepared, Values: []wire.Value{number(first)}})
		}
		_, err := s.full.Do(wire.OpBatch, b.Append(nil, s.full.Version()))
		s.must(err)
	}
}

// bury writes a run of row tombstones.
func (s *shelf) bury(k, first, count int) {
	s.repeat(fmt.Sprintf("DELETE FROM k.t WHERE k = %d AND c = ?", k), first, count)
}

// insert writes a run of live rows of the given size.
func (s *shelf) insert(k, first, count, size int) {
	for c := first; c < first+count; c++ {
		values := []wire.Value{number(k), number(c), number(c % 2), {Bytes: make([]byte, size)}}
		_, err := send(s.full, "INSERT INTO k.t (k, c, v, pad) VALUES (?, ?, ?, ?)", wire.QueryParams{Consistency: cql.All, Values: values})
		s.must(err)
		s.live = append(s.live, [2]int{k, c})
	}
}

// slowDown moves the rows to the disks, and delays each access to them. Without that, a read would take no virtual time.
func (s *shelf) slowDown(delay time.Duration) {
	for _, x := range s.Nodes {
		s.must(x.Flush(s.T.Context(), "k"))
		x.Unprotect()
	}
	for _, x := range s.Nodes {
		x.SlowDisk(delay)
		s.T.Cleanup(x.Heal)
	}
}

func send(c *client.Conn, text string, p wire.QueryParams) (client.Result, error) {
	q := wire.Query{Text: []byte(text), QueryParams: p}
	return c.Do(wire.OpQuery, q.Append(nil, c.Version()))
}

// errorWith returns a server's error if it has the given code, and nil otherwise.
func errorWith(err error, code cql.ErrorCode) *cql.Error {
	if e, ok := errors.AsType[*cql.Error](err); ok && e.Code == code {
		return e
	}
	return nil
}

// A query selects the column k first, and then c unless it has one row for each partition.
type query struct {
	text        string
	byPartition bool
	selects     func(k, c int) bool
}

var queries = []query{
	{"k, c, pad FROM k.t", false, func(int, int) bool { return true }},
	{"k, c, pad FROM k.t WHERE k = 0", false, func(k, _ int) bool { return k == 0 }},
	{"k, c, pad FROM k.t WHERE k = 0 ORDER BY c DESC", false, func(k, _ int) bool { return k == 0 }},
	{"k, c, pad FROM k.t WHERE k IN (0, 2)", false, func(k, _ int) bool { return k != 1 }},
	{"k, c, pad FROM k.t WHERE v = 1", false, func(_, c int) bool { return c%2 == 1 }},
	{"k, c, pad FROM k.t WHERE k = 0 AND v = 0", false, func(k, c int) bool { return k == 0 && c%2 == 0 }},
	{"k, c, max(pad) FROM k.t GROUP BY k, c", false, func(int, int) bool { return true }},
	{"k, count(*) FROM k.t GROUP BY k", true, func(int, int) bool { return true }},
	{"DISTINCT k FROM k.t", true, func(int, int) bool { return true }},
}

// read checks all pages of a statement against the model, and returns how many of them were neither full nor the last.
func (s *shelf) read(c *client.Conn, q query, text string, limit int, p wire.QueryParams) (short int) {
	unread := map[[2]int]bool{}
	for _, key := range s.live {
		if !q.selects(key[0], key[1]) {
			continue
		}
		if q.byPartition {
			key[1] = 0
		}
		unread[key] = true
	}
	beyondLimit := max(len(unread)-limit, 0)
	for {
		res, err := send(c, text, p)
		// An index reads the slow disk once for each deleted row, which may outlast any timeout. A transaction has one timeout for all its rows.
		if errorWith(err, cql.CodeReadTimeout) != nil && (s.transactional || strings.Contains(text, " v = ")) {
			return short
		}
		if err != nil {
			s.T.Fatalf("%s at %v: %v", text, p.Consistency, err)
		}
		for _, r := range res.Rows {
			key := [2]int{int(types.Int32(r[0]))}
			if !q.byPartition {
				key[1] = int(types.Int32(r[1]))
			}
			if !unread[key] {
				s.T.Fatalf("%s at %v: the row %v is wrong or repeated", text, p.Consistency, key)
			}
			delete(unread, key)
		}
		if p.PagingState = res.PagingState; p.PagingState == nil {
			break
		}
		if len(res.Rows) != int(p.PageSize) {
			short++
		}
	}
	if len(unread) != beyondLimit {
		s.T.Fatalf("%s at %v: of the rows %v, only %d may be missing", text, p.Consistency, slices.Collect(maps.Keys(unread)), beyondLimit)
	}
	return short
}

// drawShelf draws a table with runs of tombstones, and with small or large rows.
func drawShelf(t *testing.T, random *rand.Rand, nodes int, large bool) *shelf {
	s := openShelf(t, nodes, "", []string{"", " AND CLUSTERING ORDER BY (c DESC)", " AND gc_grace_seconds = 0"}[random.IntN(3)])
	if kind := []string{"", "sai", "legacy_local_table"}[random.IntN(3)]; kind != "" {
		s.Run(s.full, "CREATE INDEX ON k.t (v) USING '"+kind+"'")
	}
	if large {
		rows := 20 + random.IntN(60)
		s.insert(0, -rows, rows, (18<<20)/rows)
	}
	long := random.IntN(3)
	for k := range 3 {
		c := 0
		for run := range 3 {
			dead, live := random.IntN(20), random.IntN(6)
			if !large && k == 0 && run == long {
				dead += 3*share + random.IntN(share)
			}
			if random.IntN(2) == 0 {
				s.bury(k, c, dead)
			} else {
				s.repeat(fmt.Sprintf("INSERT INTO k.t (k, c, v) VALUES (%d, ?, 1) USING TTL 1", k), c, dead)
			}
			s.insert(k, c+dead, live, random.IntN(100))
			c += dead + live
		}
	}
	if s.transactional = random.IntN(3) == 0; s.transactional {
		s.Run(s.full, "ALTER TABLE k.t WITH transactional_mode = 'full'")
	}
	time.Sleep(10 * time.Second) // rows expire, the index is built, and the mode changes
	return s
}

// TestPagesAreFull draws tables, tombstones, row sizes and timeouts. Each page but the last must be full. A client that has asked for short
// pages runs the same statements, which shows that the draws give a node reasons to end pages early.
func TestPagesAreFull(t *testing.T) {
	harness.Tier2(t)
	seeds, short := 0, map[bool]int{}
	for seed := range harness.Seeds(t, 4) {
		seeds++
		harness.Bubble(t, func(t *testing.T) {
			random := harness.Rand(seed)
			nodes, large := []int{1, 3}[seed%2], seed/2%2 == 1
			s := drawShelf(t, random, nodes, large)
			timeout := time.Duration(1+random.IntN(10)) * time.Second
			if !large {
				s.slowDown(timeout / 20)
			}
			for i := range s.Nodes {
				s.Tool(i, fmt.Sprint("settimeout read ", timeout.Milliseconds()))
				s.Tool(i, fmt.Sprint("settimeout range ", timeout.Milliseconds()))
			}
			for _, q := range queries {
				limit := []int{1, 7, 1000, 1 << 30, 1 << 30}[random.IntN(5)]
				text := fmt.Sprintf("SELECT %s LIMIT %d ALLOW FILTERING BYPASS CACHE", q.text, limit)
				p := wire.QueryParams{Consistency: []cql.Consistency{cql.One, cql.Quorum}[random.IntN(2)], PageSize: []int32{2, 100, 5000}[random.IntN(3)]}
				if n := s.read(s.full, q, text, limit, p); n > 0 {
					t.Errorf("%s at %v: %d pages before the last have not %d rows", text, p.Consistency, n, p.PageSize)
				}
				short[large] += s.read(s.short, q, text, limit, p)
			}
		})
	}
	if seeds >= 4 && (short[false] == 0 || short[true] == 0) {
		t.Errorf("for the client that allows it, tombstones have ended %d pages, and large rows %d", short[false], short[true])
	}
}

// TestPagesOfOtherSources reads the results that do not come from an ordinary table, and compares their pages with an unpaged read.
func TestPagesOfOtherSources(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		s := openShelf(t, 1, "", "")
		s.Run(s.full, "CREATE MATERIALIZED VIEW k.by_v AS SELECT k, c, v FROM k.t WHERE k IS NOT NULL AND c IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k, c)")
		s.insert(0, 0, 50, 0)
		s.bury(0, 10, 30)
		for _, text := range []string{
			"SELECT * FROM k.by_v", "SELECT name FROM system_views.settings", "SELECT column_name FROM system_schema.columns WHERE position = 0 ALLOW FILTERING",
			"SELECT DISTINCT keyspace_name FROM system_schema.tables", "DESCRIBE TABLES",
		} {
			const size = 3
			p := wire.QueryParams{Consistency: cql.One, PageSize: size}
			left := s.Run(s.full, text).Rows
			if len(left) <= size {
				t.Fatalf("%s has only one page", text)
			}
			for more := true; more; more = p.PagingState != nil {
				res, err := send(s.full, text, p)
				want := left[:min(size, len(left))]
				left, p.PagingState = left[len(want):], res.PagingState
				if err != nil || fmt.Sprint(res.Rows) != fmt.Sprint(want) || p.PagingState == nil && len(left) > 0 || p.PagingState != nil && len(want) < size {
					t.Fatalf("%s: %q with the state %x, %v; want %q and %d more", text, res.Rows, p.PagingState, err, want, len(left))
				}
			}
		}
	})
}

// TestPageTimesOut reads the head of a queue from a disk so slow that the tombstones take minutes. The node's watchdog and its read timeout
// must not end the read, because it makes progress.
func TestPageTimesOut(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		s := openShelf(t, 1, "read_request_timeout: 30s\nrange_request_timeout: 30s\n", "")
		s.bury(0, 0, 5*share)
		s.insert(0, 5*share, 1, 0)
		s.slowDown(15 * time.Second)
		const head = "SELECT c FROM k.t WHERE k = 0 LIMIT 1 BYPASS CACHE"
		p := wire.QueryParams{Consistency: cql.One, PageSize: 5000}
		began := time.Now()
		_, err := send(s.full, head, p)
		e := errorWith(err, cql.CodeReadTimeout)
		if e == nil || !strings.Contains(e.Message, "tombstones") || time.Since(began) < 2*time.Minute {
			t.Fatalf("after %v: %v", time.Since(began), err)
		}
		if d := e.Detail.(*cql.ReadTimeout); d.Received >= d.BlockFor {
			t.Errorf("drivers would repeat the read: %+v", d)
		}
		for text, size := range map[string]int32{
			head: 0, head + " USING TIMEOUT 1h": 5000, "SELECT max(c) FROM k.t BYPASS CACHE": 5000, "SELECT max(c) FROM k.t GROUP BY k BYPASS CACHE": 5000,
		} {
			began, p.PageSize = time.Now(), size
			res, err := send(s.full, text, p)
			if err != nil || len(res.Rows) != 1 || types.Int32(res.Rows[0][0]) != 5*share || time.Since(began) < 2*time.Minute {
				t.Errorf("%s with a page size of %d, after %v: %v, %v", text, size, time.Since(began), res.Rows, err)
			}
		}
	})
}
