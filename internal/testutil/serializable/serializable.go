// Package serializable checks whether a history of transactions that read lists and append to them is strictly serializable.
//
// For each key, the longest list that any transaction has read gives the order of the appends to that key. This order, the reads and real
// time each require some transactions to precede others. The history is strictly serializable if these requirements form no cycle.
//
// Only tests use the package. Within this module, it may import only small utilities such as internal/sliceutil. Source of the idea: Kingsbury and
// Alvaro, "Elle" (VLDB 2020).
package serializable

import (
	"fmt"
	"slices"
)

// Outcome is what a client knows about its transaction.
type Outcome uint8

// The outcomes of a transaction.
const (
	Committed Outcome = iota
	Aborted           // certainly not applied
	Unknown           // applied at any time after its start, or never
)

// Read is the list that a transaction has read for a key. The list leaves out the transaction's own appends.
type Read struct {
	Key  string
	List []int64
}

// Append adds a value to the end of a list. A history must not append one value to one key twice.
type Append struct {
	Key   string
	Value int64
}

// Transaction is one attempt of a client to run a transaction. A transaction may append to a key that it does not read. It may also append
// to the same key several times.
type Transaction struct {
	// Start and End must come from one clock for the whole history. Transactions with equal times count as overlapping. End is used only
	// if the Outcome is Committed.
	Start, End int64
	Outcome    Outcome
	// Reads are used only if the Outcome is Committed.
	Reads   []Read
	Appends []Append
}

// Check returns an error unless one order of the transactions explains all reads and respects real time. All lists begin empty.
// The history must end with committed reads of all keys. The error names transactions by their index: T0 is history[0].
func Check(history []Transaction) error {
	c := checker{history: history, byKey: map[string]*list{}, applied: make([]bool, len(history)), graph: newGraph(len(history))}
	for _, step := range []func() error{c.collect, c.orderAppends, c.orderReads, c.orderUnseen} {
		if err := step(); err != nil {
			return err
		}
	}
	c.orderByTime()
	if cycle := c.graph.shortCycle(); cycle != nil {
		return c.explain(cycle)
	}
	return nil
}

// checker turns a history into a graph. Each transaction becomes a graph node, whose number is the transaction's index in the history.
type checker struct {
	history []Transaction
	byKey   map[string]*list
	lists   []*list // in the order of the history, so that one history always gives the same error
	// applied[i] says that some read shows an append of transaction i.
	applied []bool
	graph   *graph
}

// list collects the appends and reads of one key in the history.
type list struct {
	key     string
	writes  []write // in the order of the history
	byValue map[int64]int
	longest []int64
	// The field "reader" is the index of one transaction that has read the longest list.
	reader int
	// writers holds, for each value of the longest list, the transaction that has appended it.
	writers []int
	// The field "current" lists all transactions that have read the whole longest list.
	current []int
}

// write is one append.
type write struct {
	transaction int
	value       int64
	// The flag "seen" is set if this append appears in the longest list that any transaction has read.
	seen bool
}

func (c *checker) list(key string) *list {
	l := c.byKey[key]
	if l == nil {
		l = &list{key: key, byValue: map[int64]int{}}
		c.byKey[key] = l
		c.lists = append(c.lists, l)
	}
	return l
}

// collect sorts the appends by key, and finds the longest read of each key.
func (c *checker) collect() error {
	for i, t := range c.history {
		for _, a := range t.Appends {
			l := c.list(a.Key)
			if first, ok := l.byValue[a.Value]; ok {
				return fmt.Errorf("bad history: T%d and T%d both append %d to %q", l.writes[first].transaction, i, a.Value, a.Key)
			}
			l.byValue[a.Value] = len(l.writes)
			l.writes = append(l.writes, write{transaction: i, value: a.Value})
		}
		if t.Outcome != Committed {
			continue
		}
		if t.End < t.Start {
			return fmt.Errorf("bad history: T%d ends before it starts", i)
		}
		for _, r := range t.Reads {
			if l := c.list(r.Key); len(r.List) > len(l.longest) {
				l.longest, l.reader = r.List, i
			}
		}
	}
	return nil
}

// orderAppends finds the transaction that has appended each value of the longest lists, and adds a write-write edge between consecutive
// writers.
func (c *checker) orderAppends() error {
	for _, l := range c.lists {
		for at, value := range l.longest {
			n, ok := l.byValue[value]
			if !ok {
				return fmt.Errorf("stray value: T%d reads %d in %q, which nobody has appended", l.reader, value, l.key)
			}
			w := &l.writes[n]
			switch {
			case w.seen:
				return fmt.Errorf("duplicate: T%d reads %d of T%d twice in %q", l.reader, value, w.transaction, l.key)
			case c.history[w.transaction].Outcome == Aborted:
				return fmt.Errorf("aborted read: T%d reads %d in %q, which the aborted T%d has appended", l.reader, value, l.key, w.transaction)
			case n > 0 && l.writes[n-1].transaction == w.transaction && (at == 0 || l.longest[at-1] != l.writes[n-1].value):
				return fmt.Errorf("torn appends: T%d appends %d and then %d to %q, but T%d does not read them in a row",
					w.transaction, l.writes[n-1].value, value, l.key, l.reader)
			}
			w.seen, c.applied[w.transaction] = true, true
			l.writers = append(l.writers, w.transaction)
			if at > 0 && l.writers[at-1] != w.transaction {
				c.graph.add(l.writers[at-1], edge{w.transaction, writeWrite, l})
			}
		}
	}
	return nil
}

// orderReads adds edges that put each reading transaction after the last append that it sees (write-read), and before the first append
// that it misses (read-write).
func (c *checker) orderReads() error {
	for i, t := range c.history {
		if t.Outcome != Committed {
			continue
		}
		for _, r := range t.Reads {
			l, n := c.byKey[r.Key], len(r.List)
			if !slices.Equal(r.List, l.longest[:n]) {
				at := 0
				for r.List[at] == l.longest[at] {
					at++
				}
				return fmt.Errorf("no prefix: at index %d of %q, T%d reads %d and T%d reads %d", at, l.key, i, r.List[at], l.reader, l.longest[at])
			}
			if n > 0 {
				// If the transaction sees its own append, this edge alone is a cycle.
				c.graph.add(l.writers[n-1], edge{i, writeRead, l})
			}
			if n == len(l.longest) {
				l.current = append(l.current, i)
			} else if l.writers[n] != i {
				c.graph.add(i, edge{l.writers[n], readWrite, l})
			}
		}
	}
	return nil
}

// orderUnseen handles the appends that no read shows. If the appending transaction has committed, the append was lost, which is an error.
//
// If the transaction's outcome is Unknown and a read shows one of its other appends, then the transaction was applied. It may have been
// applied after the last read of the key with the unseen append. So the transaction is ordered after all readers of that key.
func (c *checker) orderUnseen() error {
	for _, l := range c.lists {
		hub := -1
		for _, w := range l.writes {
			switch {
			case w.seen:
			case c.history[w.transaction].Outcome == Committed:
				return fmt.Errorf("lost append: T%d has committed %d to %q, but no read shows it", w.transaction, w.value, l.key)
			case c.applied[w.transaction]:
				if hub < 0 {
					hub = c.graph.junction()
					for _, reader := range l.current {
						c.graph.add(reader, edge{hub, unseenWrite, l})
					}
				}
				c.graph.add(hub, edge{w.transaction, unseenWrite, l})
			}
		}
	}
	return nil
}
