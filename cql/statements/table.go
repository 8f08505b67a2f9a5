// Package statements adds up what each statement has cost on its coordinator and its replicas, and derives advice from those figures. A
// node has one Table, with an Entry for each outline of a statement, keyspace and role. A Row is a copy of an entry's figures.
//
// A request finds its entry through its cached plan, and adds to counters that spread over the cores when they are contended. Only a call
// that is timed takes the entry's lock. Counts are exact, but the times of quick and frequent calls are estimated from a sample.
package statements

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/percore"
	"github.com/helenusdb/helenus/internal/wake"
)

// Capacity is the most statements that a table lists.
const Capacity = 1000

// ID is a hash that is the same on all nodes. It identifies a text, a role, or a statement of a role.
type ID uint64

// Hash returns the ID of a text.
func Hash(text []byte) ID {
	sum := sha256.Sum256(text)
	return ID(binary.LittleEndian.Uint64(sum[:]))
}

// With returns the ID of a pair.
func (id ID) With(next ID) ID { return ID(bits.RotateLeft64(uint64(id)*0x9e3779b97f4a7c15, 31)) ^ next }

// Table holds the statistics of the statements that a node coordinates. It is safe for concurrent use.
type Table struct {
	// alarm, unless nil, is signalled by the next call.
	alarm atomic.Pointer[chan struct{}]
	// other counts what arrives for an entry after Forget.
	other Entry

	mu      percore.RWMutex // guards the rest
	entries map[ID]*Entry
	// gone and goneRecently sum up the removed entries: all their figures, and those that Take has not returned yet.
	gone, goneRecently Figures
	// earlier holds statements from before the node's start at earlierAt, in Unix milliseconds.
	earlier   []Info
	earlierAt int64
}

// NewTable returns an empty table.
func NewTable() *Table {
	t := new(Table)
	t.other.table, t.entries = t, map[ID]*Entry{0: &t.other}
	t.other.info.Store(&Info{Text: otherText})
	return t
}

// Find returns the entry for an outline and a role, or nil.
func (t *Table) Find(outline, role ID) *Entry {
	defer t.mu.RLock().RUnlock()
	return t.entries[outline.With(role)]
}

// Enter returns the entry for an outline and a role, which it creates if necessary.
func (t *Table) Enter(outline, role ID, info *Info) *Entry {
	return t.insert(outline.With(role), role, info)
}

func (t *Table) insert(id, role ID, info *Info) *Entry {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.entries[id]
	if e == nil {
		if len(t.entries) > Capacity {
			t.evictLocked()
		}
		e = &Entry{table: t, id: id, role: role}
		e.info.Store(info)
		t.entries[id] = e
	}
	return e
}

// halfLife is the number of periods without a call after which an entry's rank halves, so that the statements of an application's earlier
// release make room in the end. It is six hours.
const halfLife = 6 * 3600_000 >> periodBits

// evictLocked removes the cheapest quarter of the entries, so that a flood of new statements seldom pays for the sorting.
func (t *Table) evictLocked() {
	type ranked struct {
		*Entry
		rank int64
	}
	all, now := make([]ranked, 0, len(t.entries)), int64(0)
	for _, e := range t.entries {
		now = max(now, e.period.Load())
	}
	for id, e := range t.entries {
		if id != 0 {
			idle := max(now-cmp.Or(e.period.Load(), now), 0)
			all = append(all, ranked{e, e.weight() >> (idle / halfLife)})
		}
	}
	slices.SortFunc(all, func(a, b ranked) int { return cmp.Compare(a.rank, b.rank) })
	for _, e := range all[:Capacity/4] {
		t.removeLocked(e.Entry, evicted)
	}
}

func (t *Table) removeLocked(e *Entry, state uint32) {
	e.state.Store(state)
	delete(t.entries, e.id)
	e.mu.Lock()
	defer e.mu.Unlock()
	recent := e.recentLocked()
	t.goneRecently.Add(&recent)
	t.gone.Add(&recent)
	t.gone.Add(&e.past)
	e.past.Times, e.recent.Times = Times{}, Times{} // a cached plan may still point to the entry
}

// Forget moves the figures of the statements that the callback selects to the row of the other statements.
func (t *Table) Forget(selects func(*Info) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.earlier = slices.DeleteFunc(t.earlier, func(in Info) bool { return selects(&in) })
	for id, e := range t.entries {
		if id != 0 && selects(e.info.Load()) {
			t.removeLocked(e, forgotten)
		}
	}
}

// Remember adds statements that ran before the node's start to those that Known returns. The time is in Unix milliseconds.
func (t *Table) Remember(earlier []Info, now int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.earlier, t.earlierAt = earlier[:min(len(earlier), Capacity)], now
}

// Known returns the statements about rows that were called since a time in Unix milliseconds, and that may use a keyspace.
func (t *Table) Known(keyspace string, since int64) (known []Info) {
	defer t.mu.RLock().RUnlock()
	add := func(in *Info, called int64) {
		// A batch has only one of its keyspaces in its Info.
		if called >= since && in.Kind != "" && (in.Keyspace == keyspace || strings.Contains(in.Text, types.QuoteIdent(keyspace)+".")) {
			known = append(known, *in)
		}
	}
	for _, e := range t.entries {
		add(e.info.Load(), cmp.Or(e.period.Load()<<periodBits, since)) // the first call may still be running
	}
	for i := range t.earlier {
		add(&t.earlier[i], t.earlierAt)
	}
	return known
}

// LastFailure returns the last error of the statement with the given Row.ID, as far as the viewer may see it, or the zero value.
func (t *Table) LastFailure(id ID, v Viewer) (f Failure) {
	defer t.mu.RLock().RUnlock()
	e := t.entries[id]
	if e == nil || !v.Sees(e.info.Load().Role) {
		return f
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if f = e.failure; !v.Values && (v.Role == "" || v.Role != e.info.Load().Role) {
		f.Message = ""
	}
	return f
}

// Totals returns the figures since the node's start, in no order.
func (t *Table) Totals() []Row { return t.rows(true, false) }

// Recent returns the figures since the last call of Take, in no order.
func (t *Table) Recent() []Row { return t.rows(false, false) }

// Take returns what Recent would, and begins a new interval.
func (t *Table) Take() []Row { return t.rows(false, true) }

func (t *Table) rows(withPast, take bool) (rows []Row) {
	// The lock keeps entries from being removed meanwhile. The lock of the entry "other" lets only one reader at a time use goneRecently.
	defer t.mu.RLock().RUnlock()
	for id, e := range t.entries {
		r := Row{ID: id, Info: *e.info.Load()}
		e.mu.Lock()
		recent := e.recentLocked()
		if withPast || recent.Errors > 0 {
			r.LastError = e.failure.Code
		}
		if r.Add(&recent); withPast {
			r.Add(&e.past)
		} else if take {
			e.past.Add(&recent)
			e.recent = Figures{Times: Times{Counts: recent.Times.Counts[:0]}}
		}
		if id == 0 && withPast {
			r.Add(&t.gone)
		} else if id == 0 {
			if r.Add(&t.goneRecently); take {
				t.goneRecently = Figures{}
			}
		}
		e.mu.Unlock()
		if sums := r.Sums(); slices.ContainsFunc(sums[:], func(n *int64) bool { return *n != 0 }) {
			rows = append(rows, r)
		}
	}
	return rows
}

// OnNextCall makes the next call of a statement signal c, without waiting.
func (t *Table) OnNextCall(c chan struct{}) { t.alarm.Store(&c) }

func (t *Table) stir() {
	if c := t.alarm.Load(); c != nil && t.alarm.CompareAndSwap(c, nil) {
		wake.Up(*c)
	}
}
