//go:build outside

package migration

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// twinTables are the tables of a history. In a statement, $ stands for their keyspace and prefix.
var twinTables = map[string]string{
	"things":  "(k int, c int, s int static, v int, w blob, l list<int>, z set<int>, m map<int, int>, PRIMARY KEY (k, c))",
	"follows": "(k int, c int, PRIMARY KEY (k, c))",
	"counts":  "(k int PRIMARY KEY, a counter, b counter)",
}

// The partitions of things and follows. By CQL, only those from announcedKeys on get what the check has announced as inexact. Conditional
// writes go to the last one, because each twin gives them another timestamp.
const (
	announcedKeys  = 4
	conditionalKey = 6
	keysOfHistory  = 10
)

// rowsOfPartition bounds the clustering keys of things. Those from 4 on are for bursts.
const rowsOfPartition = 30

// stage is how far the move has come.
type stage int

const (
	beforeMove stage = iota
	mirrored
	afterSwitch
	afterFinish
)

// write is a statement with all that a request may fix of it.
type write struct {
	text   string
	values []any
	// timestamp is in microseconds, or 0 for the time at which the write is sent. now is the second from which TTLs count.
	timestamp, now int64
	conditional    bool
}

// history draws the writes of one seed.
type history struct {
	*rand.Rand
	seed uint64
	// base is added to the partition keys, because several histories share their tables.
	base  int
	byCQL bool
	stage stage
	// skews are the errors of the clients' clocks.
	skews []time.Duration
}

func newHistory(seed uint64, base int, byCQL bool) *history {
	h := &history{Rand: rand.New(rand.NewPCG(seed, 60)), seed: seed, base: base, byCQL: byCQL}
	h.skews = []time.Duration{0, 0, 0, -time.Duration(h.IntN(5000)) * time.Millisecond, time.Duration(h.IntN(5000)) * time.Millisecond}
	return h
}

// timeFor draws a timestamp for a partition: by a client's clock, from the past, or from the future.
func (h *history) timeFor(k int) int64 {
	off := h.skews[h.IntN(len(h.skews))]
	switch kind := h.IntN(12); {
	case kind < 3 || k == conditionalKey:
		off = -time.Minute - time.Duration(h.Int64N(int64(time.Hour)))
	case kind < 4:
		off = time.Hour + time.Duration(h.Int64N(int64(time.Hour)))
	}
	if h.byCQL && k < announcedKeys && (off > 0 && h.stage < afterSwitch || off < 0 && h.stage == afterFinish) {
		off = 0
	}
	return time.Now().Add(off).UnixMicro()
}

// next draws a write, or a few that belong together.
func (h *history) next() []write {
	now := time.Now()
	if h.IntN(6) == 0 {
		return h.count(now)
	}
	if h.IntN(10) == 0 {
		return h.burst(now)
	}
	k, c, n, e := h.IntN(conditionalKey+1), h.IntN(4), h.IntN(1000), h.IntN(3)
	w := write{timestamp: h.timeFor(k), now: now.Unix()}
	w.conditional = k == conditionalKey && (h.IntN(3) > 0 || h.byCQL)
	k += h.base
	ttl := []int{0, 0, 0, 3000, 30000}[h.IntN(5)]
	if h.IntN(25) == 0 && h.stage == beforeMove { // it has expired
		ttl, w.now = 1000, w.now-2000
	}
	is := func(text string, values ...any) []write {
		w.text, w.values = text, values
		return []write{w}
	}
	update := func(assignment string, values ...any) []write {
		return is("UPDATE $things USING TTL ? SET "+assignment+" WHERE k = ? AND c = ?", append(append([]any{ttl}, values...), k, c)...)
	}
	if w.conditional {
		kinds := 7
		if h.byCQL { // the others depend on rows that have only a key
			kinds = 3
		}
		switch h.IntN(kinds) {
		case 0:
			return is("UPDATE $things USING TTL ? SET v = ?, z = ? WHERE k = ? AND c = ? IF v = null", ttl, e, []int{n}, k, c)
		case 1:
			return is("DELETE FROM $things WHERE k = ? AND c = ? IF v != null", k, c)
		case 2:
			return is("DELETE v FROM $things WHERE k = ? AND c = ? IF v < 2", k, c)
		case 3:
			return is("INSERT INTO $things (k, c, v) VALUES (?, ?, ?) IF NOT EXISTS USING TTL ?", k, c, e, ttl)
		case 4:
			return is("UPDATE $things USING TTL ? SET v = ?, l = l + ? WHERE k = ? AND c = ? IF EXISTS", ttl, e, []int{n}, k, c)
		case 5:
			return is("INSERT INTO $follows (k, c) VALUES (?, ?) IF NOT EXISTS USING TTL ?", k, c, ttl)
		}
		return is("DELETE FROM $follows WHERE k = ? AND c = ? IF EXISTS", k, c)
	}
	switch h.IntN(26) {
	case 0, 1, 2:
		return is("INSERT INTO $things (k, c, v) VALUES (?, ?, ?) USING TTL ?", k, c, n, ttl)
	case 3:
		return is("INSERT INTO $things (k, c) VALUES (?, ?) USING TTL ?", k, c, ttl)
	case 4:
		return is("INSERT INTO $things (k, c, v, l, z, m) VALUES (?, ?, ?, ?, ?, ?) USING TTL ?", k, c, n, []int{e, n}, []int{e}, map[int]int{e: n}, ttl)
	case 5, 6, 7:
		return update("v = ?", n)
	case 8:
		return update("l = l + ?", []int{e})
	case 9:
		return update("l = ? + l", []int{n})
	case 10:
		return update("l = l - ?", []int{e})
	case 11:
		return update("z = z + ?, m[?] = ?", []int{e}, e, n)
	case 12:
		return update("z = z - ?, m[?] = null", []int{e}, e)
	case 13:
		if h.IntN(4) > 0 {
			return update("w = ?", fmt.Append(nil, n))
		}
		many := map[int]int{}
		for i := range 300 {
			many[i] = n
		}
		return update("w = ?, m = m + ?", fmt.Append(make([]byte, 300<<10), n), many)
	case 14:
		return is("UPDATE $things USING TTL ? SET s = ? WHERE k = ?", ttl, n, k)
	case 15, 16:
		return is("DELETE "+[]string{"v", "v, w, l, z, m"}[h.IntN(2)]+" FROM $things WHERE k = ? AND c = ?", k, c)
	case 17, 18:
		return is("DELETE FROM $things WHERE k = ? AND c = ?", k, c)
	case 19:
		return is("DELETE FROM $things WHERE k = ? AND c > ? AND c <= ?", k, c-2, c)
	case 20:
		return is("DELETE "+[]string{"", "s"}[h.IntN(2)]+" FROM $things WHERE k = ?", k)
	case 21, 22, 23:
		return is("INSERT INTO $follows (k, c) VALUES (?, ?) USING TTL ?", k, c, ttl)
	}
	return is("DELETE FROM $follows WHERE k = ? AND c = ?", k, c)
}

// burst draws plain and conditional writes to one row, which are sent without a pause. Their order decides whether the row has a marker.
func (h *history) burst(now time.Time) (out []write) {
	const where = " WHERE k = ? AND c = ?"
	texts := []string{
		"DELETE FROM $things" + where, "DELETE FROM $things" + where + " IF EXISTS", "INSERT INTO $things (k, c) VALUES (?, ?) IF NOT EXISTS",
		"INSERT INTO $things (k, c) VALUES (?, ?) IF NOT EXISTS USING TTL 3000", "INSERT INTO $things (k, c) VALUES (?, ?)",
		"UPDATE $things SET v = 2" + where + " IF EXISTS", "UPDATE $things SET v = 1" + where,
	}
	// The deletion at the start removes what a copy by CQL has guessed. The cell at the end hides the marker from the comparison.
	drawn, c := []int{0}, 4+h.IntN(rowsOfPartition-4)
	for range 1 + h.IntN(3) {
		drawn = append(drawn, h.IntN(len(texts)-1))
	}
	for _, i := range append(drawn, len(texts)-1) {
		out = append(out, write{text: texts[i], values: []any{h.base + conditionalKey, c}, now: now.Unix(), conditional: strings.Contains(texts[i], " IF ")})
	}
	return out
}

// count draws an increment or a reset. What Cassandra makes of an increment after a deletion depends on its caches and flushes. So that
// only happens while the origin decides, and both counters of the row get theirs at once.
func (h *history) count(now time.Time) []write {
	k := h.base + h.IntN(4)
	at := func(i int64, text string, values ...any) write {
		return write{text: text, values: values, timestamp: now.UnixMicro() + i, now: now.Unix()}
	}
	if h.IntN(8) == 0 && h.stage < afterSwitch {
		return []write{at(0, "DELETE FROM $counts WHERE k = ?", k), at(1, "UPDATE $counts SET a = a + 1, b = b + 0 WHERE k = ?", k)}
	}
	return []write{at(0, fmt.Sprintf("UPDATE $counts SET %s = %[1]s + ? WHERE k = ?", []string{"a", "b"}[h.IntN(2)]), int64(h.IntN(9)-2), k)}
}
