package migration

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
)

// column is a column of the table things. In its literal, # stands for a digit.
type column struct {
	name, kind, literal string
	// many says that it has a cell for each element.
	many bool
}

var columns = []column{
	{"a", "ascii", "'a#'", false}, {"bi", "bigint", "-#", false}, {"bl", "blob", "0x", false}, {"bo", "boolean", "true", false},
	{"da", "date", "'2020-01-0#'", false}, {"de", "decimal", "#.50", false}, {"db", "double", "#e300", false}, {"du", "duration", "#h", false},
	{"fl", "float", "#.5", false}, {"ip", "inet", "'::#'", false}, {"i", "int", "blobAsInt(0x)", false}, {"sm", "smallint", "#", false},
	{"tx", "text", "'é''#'", false}, {"ti", "time", "'0#:00:00'", false}, {"ts", "timestamp", "toTimestamp(now())", false},
	{"tu", "timeuuid", "now()", false}, {"ty", "tinyint", "#", false}, {"id", "uuid", "uuid()", false}, {"vi", "varint", "#00000000000000000000", false},
	{"tp", "tuple<int, text, uuid>", "(#, null, uuid())", false}, {"fz", "frozen<list<int>>", "[#, #]", false}, {"s", "text STATIC", "'s#'", false},
	{"l", "list<int>", "[#, 1, #]", true}, {"st", "set<text>", "{'#', ''}", true}, {"m", "map<int, text>", "{#: 'x', 0: ''}", true},
	{"u", "place", "{zip: #}", true}, {"sl", "list<text> STATIC", "['#']", true},
	map[bool]column{true: {"ve", "vector<float, 2>", "[#, 0.5]", false}, false: {"ve", "int", "#", false}}[modern],
}

func thingsSchema(ks string) []string {
	var list []string
	for _, c := range columns {
		list = append(list, c.name+" "+c.kind)
	}
	return []string{
		"CREATE TYPE " + ks + ".place (city text, zip int)",
		"CREATE TABLE " + ks + ".things (k int, c int, d text, " + strings.Join(list, ", ") + ", PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c DESC, d ASC)",
		"CREATE TABLE " + ks + ".counts (k int, c int, n counter, PRIMARY KEY (k, c))",
	}
}

// thingsQuery selects all values, timestamps and TTLs that the origin can tell.
func thingsQuery(ks string) string {
	text := "SELECT k, c, d"
	for _, c := range columns {
		if text += ", " + strings.Replace(c.name, "tp", "toJson(tp) AS tp", 1); modern || !c.many {
			text += fmt.Sprintf(", writetime(%s), ttl(%[1]s)", c.name)
		}
	}
	return text + " FROM " + ks + ".things"
}

var changes = []string{
	"l = l + [#]", "l = [#] + l", "l = l - [#]", "l[0] = #", "sl = sl + ['#'], sm = #", "st = st + {'#'}", "st = st - {'#'}", "m[#] = '#'", "m = m - {#}",
	"u.city = '#'", "u.zip = null", "tx = null", "l = []",
}

// anyWrite returns a write of any kind to the table things, with the values of its markers. The digits come from few
// choices, so that the driver prepares few texts.
func anyWrite(r *rand.Rand, ks string) (text string, values []any) {
	values = []any{r.IntN(24), r.IntN(4), []string{"", "x"}[r.IntN(2)]}
	const where = " WHERE k = ? AND c = ? AND d = ?"
	table, c := ks+".things", columns[r.IntN(len(columns))]
	ttl := []string{"", "", " USING TTL 9000#"}[r.IntN(3)]
	insert := fmt.Sprintf("INSERT INTO %s (k, c, d, %s) VALUES (?, ?, ?, %s)", table, c.name, c.literal)
	update := "UPDATE " + table + ttl + " SET " + changes[r.IntN(len(changes))] + where
	switch n := r.IntN(100); {
	case n < 35:
		text = insert + ttl
	case n < 65:
		text = update
	case n < 70:
		text = "DELETE " + []string{"l[0]", "m[0]", "u.zip", "st, id"}[r.IntN(4)] + " FROM " + table + where
	case n < 73:
		text = "DELETE FROM " + table + where
	case n < 75:
		text = "DELETE FROM " + table + " WHERE k = ? AND (c, d) > (?, ?)"
	case n < 76:
		text, values = "DELETE FROM "+table+" WHERE k = ?", values[:1]
	case n < 79:
		text, values = "UPDATE "+table+ttl+" SET s = '#' WHERE k IN (?, ?)", []any{values[0], 100 + r.IntN(5)}
	case n < 83:
		text = insert + " IF NOT EXISTS" + ttl
	case n < 89:
		text = update + []string{" IF EXISTS", " IF sm != #"}[r.IntN(2)]
	case n < 91:
		text = "DELETE FROM " + table + where + " IF EXISTS"
	case n < 94:
		text, values = "BEGIN BATCH "+insert+" IF NOT EXISTS; UPDATE "+table+" SET s = '#' WHERE k = ? APPLY BATCH", append(values, values[0])
	default:
		text = "BEGIN " + []string{"", "UNLOGGED "}[r.IntN(2)] + "BATCH " + insert + "; UPDATE " + table + " SET id = uuid()" + where + " APPLY BATCH"
		values = append(values, r.IntN(24), r.IntN(4), "x")
	}
	return strings.ReplaceAll(text, "#", strconv.Itoa(1+r.IntN(2))), values
}

var liveSchema = append(thingsSchema("shop"),
	"CREATE TABLE shop.registers (k int PRIMARY KEY, v int)",
	"CREATE TABLE shop.lists (k int PRIMARY KEY, l list<int>)",
	"CREATE TABLE shop.ledger (k int, id int, v int, PRIMARY KEY (k, id))",
	"CREATE TABLE shop.events (id timeuuid, other uuid, PRIMARY KEY (id, other))",
	"CREATE TABLE shop.queue (k int PRIMARY KEY, v int) WITH gc_grace_seconds = 0",
)

var liveQueries = []string{
	thingsQuery("shop"), "SELECT k, v, writetime(v) FROM shop.registers", "SELECT * FROM shop.lists", "SELECT * FROM shop.counts",
	"SELECT k, id, v, writetime(v), ttl(v) FROM shop.ledger", "SELECT * FROM shop.events",
}

const (
	clients, registers, counters = 4, 4, 6
	// oldRows is the number of rows in the ledger before the migration. They are one wide partition.
	oldRows = 600
)

// load is the clients' work, with what they were told.
type load struct {
	// paused is locked to stop the clients, and guards sessions.
	paused   sync.RWMutex
	sessions [clients]*gocql.Session
	began    time.Time
	ids      atomic.Int64
	// succeeded and failed count the operations.
	succeeded, failed atomic.Int64

	history            linearizable.History
	sent, acknowledged [counters]atomic.Int64
	// appended has the elements whose append was acknowledged. entries says whether a row of the ledger must exist or
	// must not; one whose last write has failed is missing.
	appended, entries sync.Map
}

// work runs one client until ctx ends.
func (l *load) work(ctx context.Context, t *testing.T, client int, r *rand.Rand) {
	var seen [registers]int
	for ; ctx.Err() == nil; time.Sleep(30 * time.Millisecond) {
		l.paused.RLock()
		err := l.step(l.sessions[client], r, &seen)
		l.paused.RUnlock()
		if err == nil {
			l.succeeded.Add(1)
		} else if e, ok := errors.AsType[gocql.RequestError](err); !ok || e.Code()&0xf000 == 0x1000 {
			l.failed.Add(1)
		} else if !strings.Contains(err.Error(), "list which is null") {
			t.Errorf("a client got: %v", err)
		}
	}
}

func (l *load) step(s *gocql.Session, r *rand.Rand, seen *[registers]int) (err error) {
	switch id, n := int(l.ids.Add(1)), r.IntN(100); {
	case n < 15:
		k := r.IntN(registers)
		return l.register(s, k, linearizable.Step{Key: strconv.Itoa(k), Read: n < 3, From: seen[k], To: id}, &seen[k])
	case n < 25:
		k := r.IntN(counters)
		l.sent[k].Add(1)
		if err = s.Query("UPDATE shop.counts SET n = n + 1 WHERE k = ? AND c = 0", k).Exec(); err == nil {
			l.acknowledged[k].Add(1)
		}
	case n < 35:
		if err = s.Query("UPDATE shop.lists SET l = l + ? WHERE k = ?", []int{id}, id/300).Exec(); err == nil {
			l.appended.Store(id, true)
		}
	case n < 42:
		return l.enter(s, id)
	case n < 45:
		if old := r.IntN(oldRows); l.entries.CompareAndDelete(old, true) {
			if err = s.Query("DELETE FROM shop.ledger WHERE k = 0 AND id = ?", old).Exec(); err == nil {
				l.entries.Store(old, false)
			}
		}
	case n < 48:
		return s.Query("INSERT INTO shop.events (id, other) VALUES (now(), uuid())").Exec()
	default:
		text, values := anyWrite(r, "shop")
		return s.Query(text, values...).DefaultTimestamp(n%2 == 0).Exec()
	}
	return err
}

func (l *load) enter(s *gocql.Session, id int) error {
	err := s.Query("INSERT INTO shop.ledger (k, id, v) VALUES (?, ?, 1)", id/oldRows*id, id).Exec()
	if err == nil {
		l.entries.Store(id, true)
	}
	return err
}

func (l *load) register(s *gocql.Session, k int, step linearizable.Step, seen *int) (err error) {
	end, res := l.history.Begin(step, int64(time.Since(l.began))), linearizable.Result{Value: step.From}
	if step.Read {
		err = s.Query("SELECT v FROM shop.registers WHERE k = ?", k).Consistency(gocql.Serial).Scan(&res.Value)
	} else {
		res.Applied, err = s.Query("UPDATE shop.registers SET v = ? WHERE k = ? IF v = ?", step.To, k, step.From).ScanCAS(&res.Value)
	}
	if err != nil {
		return err // the step stays open: the origin may still work on it
	}
	if end(res, int64(time.Since(l.began))); res.Applied {
		res.Value = step.To
	}
	*seen = res.Value
	return nil
}

// goOn waits until n more operations have succeeded.
func (l *load) goOn(t *testing.T, n int64) {
	t.Helper()
	goal := l.succeeded.Load() + n
	harness.AwaitSuccess(t, func() error {
		if l.succeeded.Load() < goal {
			return errors.New("the clients do not get on")
		}
		return nil
	})
}

// pause runs f while no client writes.
func (l *load) pause(f func()) {
	l.paused.Lock()
	defer l.paused.Unlock()
	f()
}

// judge compares a cluster with what the clients were told.
func (l *load) judge(t *testing.T, s *gocql.Session) {
	t.Helper()
	for k := range counters {
		var n int64
		must(t, s.Query("SELECT sum(n) FROM shop.counts WHERE k = ?", k).Scan(&n))
		if low, high := l.acknowledged[k].Load(), l.sent[k].Load(); n < low || n > high {
			t.Errorf("counter %d is %d, not between %d and %d", k, n, low, high)
		}
	}
	times := map[any]int{}
	var list []int
	for _, text := range []string{"SELECT l FROM shop.lists", "SELECT [id] FROM shop.ledger"} {
		it := s.Query(text).Iter()
		for it.Scan(&list) {
			for _, id := range list {
				if times[id]++; times[id] == 2 {
					t.Errorf("write %d is there twice", id)
				}
			}
		}
		must(t, it.Close())
	}
	for _, told := range []*sync.Map{&l.appended, &l.entries} {
		for id, exists := range told.Range {
			if (times[id] > 0) != exists {
				t.Errorf("write %d is there %d times; clients were told that it exists: %v", id, times[id], exists)
			}
		}
	}
	for k := range registers {
		must(t, l.register(s, k, linearizable.Step{Key: strconv.Itoa(k), Read: true}, new(int)))
	}
	must(t, l.history.Check(time.Minute))
}
