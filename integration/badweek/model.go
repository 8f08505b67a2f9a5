package main

import (
	"fmt"
	"maps"
	"slices"
	"sync"
)

// absent is the value of a row that does not exist. All written values are positive, and no two are equal.
const absent = 0

// write is one attempt to change a row.
type write struct {
	value int
	acked bool
	step  int
}

// count is the state of a counter: the sum of acknowledged increments, and of all that were sent.
type count struct{ acked, sent int }

// mark says of each key of a table what a read must at least show: an index into its writes, or the sum of a counter.
type mark map[int]int

// history is what clients have done to one table. It is safe for concurrent use.
type history struct {
	name string

	mu sync.Mutex
	// writes has the writes of each key in the order of their timestamps. The first one is the absence before them.
	writes map[int][]write
	counts map[int]count
	// everywhere is what all replicas have, because a repair began after it.
	everywhere mark
	// outside has the keys with a timestamp that Paxos may not know. A wrong clock may decide between that timestamp and
	// the next ballot, so the load then leaves these keys alone. All other writes must hold whatever the clocks say.
	outside map[int]bool
}

func newHistory(name string) *history {
	return &history{name: name, writes: map[int][]write{}, counts: map[int]count{}, outside: map[int]bool{}}
}

// begin notes a write before it is sent. The caller calls ack if it was acknowledged, or refuse if it surely had no effect.
func (h *history) begin(key, value, step int) (ack, refuse func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.writes[key] = append(h.of(key), write{value: value, step: step})
	i := len(h.writes[key]) - 1
	ack = func() { h.locked(func() { h.writes[key][i].acked = true }) }
	return ack, func() { h.locked(func() { h.writes[key] = h.writes[key][:i] }) }
}

// raise notes an increment before it is sent.
func (h *history) raise(key, by int) (ack func()) {
	h.locked(func() { h.counts[key] = count{h.counts[key].acked, h.counts[key].sent + by} })
	return func() { h.locked(func() { h.counts[key] = count{h.counts[key].acked + by, h.counts[key].sent} }) }
}

// withdraw takes back an increment that surely had no effect.
func (h *history) withdraw(key, by int) { h.raise(key, -by) }

func (h *history) locked(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

func (h *history) of(key int) []write {
	if ws := h.writes[key]; ws != nil {
		return ws
	}
	return []write{{value: absent, acked: true}}
}

func lastAcked(ws []write) int {
	i := len(ws) - 1
	for !ws[i].acked {
		i--
	}
	return i
}

// acknowledged returns what a quorum read that begins now must show.
func (h *history) acknowledged() mark {
	h.mu.Lock()
	defer h.mu.Unlock()
	m := mark{}
	for key, ws := range h.writes {
		m[key] = lastAcked(ws)
	}
	for key, c := range h.counts {
		m[key] = c.acked
	}
	return m
}

// latest returns the last acknowledged value of a key. sure is false if a later write may have replaced it.
func (h *history) latest(key int) (value int, sure bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	ws := h.of(key)
	i := lastAcked(ws)
	return ws[i].value, i == len(ws)-1
}

// isLater reports whether value comes from a write to key that is later than the last write which had been acknowledged when the mark
// since was taken.
func (h *history) isLater(since mark, key, value int) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.of(key)[since[key]+1:], func(w write) bool { return w.value == value })
}

// hasRows reports whether the table surely has a row.
func (h *history) hasRows() bool {
	for key, least := range h.acknowledged() {
		if v, sure := h.latest(key); least > 0 && sure && (v != absent || len(h.keys()) == 0) { // counters have no writes
			return true
		}
	}
	return false
}

// keys returns the keys that were ever written, in order.
func (h *history) keys() []int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Sorted(maps.Keys(h.writes))
}

// judge returns a fault unless a read that began at a mark may show this value.
func (h *history) judge(since mark, key, got int) *fault {
	h.mu.Lock()
	defer h.mu.Unlock()
	if c, ok := h.counts[key]; ok {
		switch {
		case got < since[key]:
			return faultf(lost, "%s: counter %d is %d, but %d were acknowledged", h.name, key, got, since[key])
		case got > c.sent:
			return faultf(back, "%s: counter %d is %d, but only %d were sent", h.name, key, got, c.sent)
		}
		return nil
	}
	ws := h.of(key)
	allowed := ws[since[key]:]
	if slices.ContainsFunc(allowed, func(w write) bool { return w.value == got }) {
		return nil
	}
	kind := lost
	if allowed[0].value == absent {
		kind = back
	}
	return faultf(kind, "%s: key %d is %s, not %s; its writes: %v", h.name, key, valueText(got), valueText(allowed[0].value), ws[max(len(ws)-8, 1):])
}

// judgeAll judges a scan, which shows the keys that it leaves out as absent. A view may show a key more than once.
func (h *history) judgeAll(since mark, rows [][2]int) *fault {
	var faults []*fault
	note := func(key, got int) {
		if f := h.judge(since, key, got); f != nil {
			faults = append(faults, f)
		}
	}
	seen := map[int]bool{}
	for _, r := range rows {
		seen[r[0]] = true
		note(r[0], r[1])
	}
	for _, key := range slices.Sorted(maps.Keys(since)) {
		if !seen[key] {
			note(key, absent)
		}
	}
	if len(faults) == 0 {
		return nil
	}
	return faultf(faults[0].kind, "%s (%d keys are wrong)", faults[0].text, len(faults))
}

// empty notes a TRUNCATE or a DROP. A write that timed out may arrive at any time, so also after a TRUNCATE.
func (h *history) empty(step int, dropped bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.everywhere = mark{}
	for key, ws := range h.writes {
		h.everywhere[key] = len(ws)
		h.writes[key] = append(ws, write{absent, true, step})
		for _, w := range ws[lastAcked(ws)+1:] {
			if !dropped {
				h.writes[key] = append(h.writes[key], w)
			}
		}
	}
	for key, c := range h.counts {
		h.counts[key] = count{}
		if !dropped {
			h.counts[key] = count{sent: c.sent - c.acked}
		}
	}
}

// doubt notes that all replicas may have lost what was acknowledged after a mark.
func (h *history) doubt(since mark) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for key, ws := range h.writes {
		for i := since[key] + 1; i < len(ws); i++ {
			ws[i].acked, h.outside[key] = false, true
		}
	}
	for key, c := range h.counts {
		h.counts[key] = count{since[key], c.sent}
	}
}

// leavePaxos notes that some keys get a write without a ballot, or that a majority forgets their ballots.
func (h *history) leavePaxos(keys ...int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, key := range keys {
		h.outside[key] = true
	}
}

func (h *history) outsidePaxos(key int) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.outside[key]
}

// save returns a copy for a snapshot or a backup. It has all that some replica may hold.
func (h *history) save() *history {
	h.mu.Lock()
	defer h.mu.Unlock()
	saved := newHistory(h.name)
	maps.Copy(saved.counts, h.counts)
	for key, ws := range h.writes {
		saved.writes[key] = slices.Clone(ws[h.everywhere[key]:])
	}
	return saved
}

// restore notes that a saved copy was put into the empty table.
func (h *history) restore(saved *history) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for key, ws := range saved.writes {
		now := h.of(key)
		h.outside[key] = true
		h.writes[key] = slices.Concat(now, ws, now[lastAcked(now)+1:])
	}
	for key, c := range saved.counts {
		h.counts[key] = count{c.acked, c.sent + h.counts[key].sent}
	}
}

func valueText(v int) string {
	if v == absent {
		return "absent"
	}
	return fmt.Sprint(v)
}

func (w write) String() string {
	if !w.acked {
		return fmt.Sprintf("(%s in step %d, unknown)", valueText(w.value), w.step)
	}
	return fmt.Sprintf("(%s in step %d)", valueText(w.value), w.step)
}
