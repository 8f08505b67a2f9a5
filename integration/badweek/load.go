package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
)

// tally counts the operations of a load.
type tally struct {
	acked int
	// cut were sent on a connection that a stopped node had closed or then closed. failed got an error from a node.
	cut, failed int
	// turnedAway counts the failed operations that a sick node has refused.
	turnedAway int
}

// load is the application. It runs one operation at a time, through any node that takes clients.
type load struct {
	tables *tables
	note   func(format string, args ...any)
	// fault is the first wrong answer.
	fault atomic.Pointer[fault]
	// addresses are where nodes were started, level is the one of reads and writes, and step is the number of the running step.
	addresses atomic.Pointer[[]string]
	level     atomic.Uint32
	step      atomic.Int32
	bank      bank
	// skewed says that some clock is or was wrong.
	skewed atomic.Bool

	// turn is held during an operation, and by a step that needs the application to stand still. It guards all below.
	turn    sync.Mutex
	rand    *rand.Rand
	session session
	tally   tally
	value   int // the last one that was written
	fresh   map[*history]int
}

// run operates until stop is closed. It slows down within a long step, so that waiting costs little.
func (l *load) run(pace time.Duration, stop <-chan struct{}) {
	step, begun := l.step.Load(), time.Now()
	for {
		if now := l.step.Load(); now != step {
			step, begun = now, time.Now()
		}
		select {
		case <-stop:
			return
		case <-time.After(time.Duration(float64(pace) * (1 + time.Since(begun).Seconds()/2))):
			l.burst(1)
		}
	}
}

// burst runs some operations.
func (l *load) burst(operations int) {
	l.hold(func() {
		for range operations {
			l.operate()
		}
	})
}

// hold runs f while no operation runs.
func (l *load) hold(f func()) {
	l.turn.Lock()
	defer l.turn.Unlock()
	f()
}

func (l *load) operate() {
	t := l.tables
	operations := []func(address string) (*fault, error){
		l.writePlain, l.writePlain, l.writePlain, l.deletePartition, l.writeBatch, l.writeViewed, l.writeViewed,
		l.writeLock, l.writeLock, l.writeLock, l.increment, l.increment, l.transfer, l.transfer, l.transfer,
		func(a string) (*fault, error) { return l.bank.audit(l.session, a, l.consistency()) },
		func(a string) (*fault, error) { return lookUp(l.session, a, l.consistency(), t.plain, l.used(t.plain)) },
		func(a string) (*fault, error) {
			h := pick(l.rand, t.all())
			return scan(l.session, a, l.consistency(), h.name, h, h.acknowledged())
		},
	}
	if t.marked {
		operations = append(operations, l.writeMarked, l.writeMarked)
	}
	l.through(pick(l.rand, operations))
}

// through runs an operation through some node.
func (l *load) through(operation func(address string) (*fault, error)) {
	address := pick(l.rand, *l.addresses.Load())
	if l.session.connect(address) != nil {
		return
	}
	f, err := operation(address)
	_, answered := errors.AsType[*cql.Error](err)
	switch {
	case invalid(err):
		f = faultf(wrong, "%v", err)
	case answered:
		if l.tally.failed++; turnedAway(err) {
			l.tally.turnedAway++
		}
	case err != nil:
		l.tally.cut++
	default:
		l.tally.acked++
	}
	if err != nil {
		l.note("  load: %v", err)
	}
	if f != nil && l.fault.CompareAndSwap(nil, f) {
		l.note("  load: %v", f)
	}
}

func (l *load) consistency() cql.Consistency { return cql.Consistency(l.level.Load()) }

// used returns a key that was probably written before.
func (l *load) used(h *history) int { return l.rand.IntN(l.fresh[h] + 1) }

// key returns a used key or a new one. So most rows rest for long, and a later write does not hide their loss.
func (l *load) key(h *history) int {
	if l.rand.IntN(2) == 0 {
		return l.used(h)
	}
	l.fresh[h]++
	return l.fresh[h]
}

func (l *load) nextValue() int {
	l.value++
	return l.value
}

// change sends a statement that gives some keys one value. The client sets its timestamp, so a write that timed out
// cannot overtake a later one.
func (l *load) change(address string, h *history, value int, keys []int, format string, args ...any) (*fault, error) {
	var acks, refusals []func()
	for _, key := range keys {
		ack, refuse := h.begin(key, value, int(l.step.Load()))
		acks, refusals = append(acks, ack), append(refusals, refuse)
	}
	_, err := l.session.query(address, l.consistency(), fmt.Sprintf(format, args...))
	for i := range keys {
		if err == nil {
			acks[i]()
		} else if turnedAway(err) || l.consistency() == cql.One && hasCode(err, cql.CodeOverloaded) { // a lone node with a full disk is overloaded
			refusals[i]()
		}
	}
	return nil, err
}

func now() string { return fmt.Sprint("USING TIMESTAMP ", time.Now().UnixMicro()) }

func (l *load) writePlain(address string) (*fault, error) {
	h := l.tables.plain
	if l.rand.IntN(4) == 0 {
		k := l.used(h)
		return l.change(address, h, absent, []int{k}, "DELETE FROM week.plain %s WHERE p = %d AND k = %d", now(), k/rowsPerPartition, k)
	}
	k, v := l.key(h), l.nextValue()
	return l.change(address, h, v, []int{k}, "INSERT INTO week.plain (p, k, v, e) VALUES (%d, %d, %d, [%[3]d, 1]) %s", k/rowsPerPartition, k, v, now())
}

// deletePartition deletes a partition, or the rows from some key on.
func (l *load) deletePartition(address string) (*fault, error) {
	h := l.tables.plain
	first := l.used(h)
	p, slice := first/rowsPerPartition, ""
	if first%rowsPerPartition > 0 {
		slice = fmt.Sprint(" AND k >= ", first)
	}
	var keys []int
	for k := first; k/rowsPerPartition == p; k++ {
		keys = append(keys, k)
	}
	return l.change(address, h, absent, keys, "DELETE FROM week.plain %s WHERE p = %d%s", now(), p, slice)
}

func (l *load) writeBatch(address string) (*fault, error) {
	h := l.tables.plain
	a, v := l.key(h), l.nextValue()
	b := a + rowsPerPartition
	insert := func(k int) string {
		return fmt.Sprintf("INSERT INTO week.plain (p, k, v, e) VALUES (%d, %d, %d, [%[3]d, 1]);", k/rowsPerPartition, k, v)
	}
	return l.change(address, h, v, []int{a, b}, "BEGIN BATCH %s %s %s APPLY BATCH", now(), insert(a), insert(b))
}

func (l *load) writeViewed(address string) (*fault, error) {
	h := l.tables.viewed
	if l.rand.IntN(4) == 0 {
		k := l.used(h)
		return l.change(address, h, absent, []int{k}, "DELETE FROM week.viewed %s WHERE k = %d", now(), k)
	}
	k, v := l.key(h), l.nextValue()
	return l.change(address, h, v, []int{k}, "INSERT INTO week.viewed (k, v, tag) VALUES (%d, %d, 1) %s", k, v, now())
}

func (l *load) increment(address string) (*fault, error) {
	k := l.rand.IntN(6)
	ack := l.tables.counters.raise(k, 1)
	_, err := l.session.query(address, l.consistency(), fmt.Sprint("UPDATE week.counters SET v = v + 1 WHERE k = ", k))
	if err == nil {
		ack()
	} else if turnedAway(err) {
		l.tables.counters.withdraw(k, 1)
	}
	return nil, err
}

// writeLock writes a row on the condition that it has its last acknowledged value.
func (l *load) writeLock(address string) (*fault, error) {
	if l.consistency() != cql.Quorum {
		return l.writePlain(address) // Paxos needs a majority of the replicas
	}
	h := l.tables.locks
	k, v := l.key(h), l.nextValue()
	for l.skewed.Load() && h.outsidePaxos(k) {
		k = l.key(h)
	}
	expected, _ := h.latest(k)
	text := fmt.Sprintf("UPDATE week.locks SET v = %d, l = l + [%[1]d] WHERE k = %d IF v = %d", v, k, expected)
	if expected == absent {
		text = fmt.Sprintf("INSERT INTO week.locks (k, v, l) VALUES (%d, %d, [%[2]d]) IF NOT EXISTS", k, v)
	} else if l.rand.IntN(3) == 0 {
		text, v = fmt.Sprintf("DELETE FROM week.locks WHERE k = %d IF v = %d", k, expected), absent
	}
	since := h.acknowledged()
	ack, refuse := h.begin(k, v, int(l.step.Load()))
	rows, err := l.session.query(address, cql.Quorum, text)
	if turnedAway(err) {
		refuse()
	}
	if err != nil {
		return nil, err
	}
	answer := rows[0]
	if answer[0] == 1 {
		ack()
		return nil, nil
	}
	found := absent
	if len(answer) > 1 {
		found = answer[len(answer)-1]
	}
	if found == v {
		return nil, nil // another round has finished this write, and the coordinator has then tried it again
	}
	refuse()
	if found == expected {
		return faultf(wrong, "%s was not applied through %s, though its condition holds", text, address), nil
	}
	return where(h.judge(since, k, found), "the answer to "+text, cql.Serial, address), nil
}

// deleteLocks deletes some rows that conditional writes have made, without a condition. It returns their keys.
func (l *load) deleteLocks() (keys []int) {
	h := l.tables.locks
	l.hold(func() {
		for _, k := range h.keys() {
			if v, sure := h.latest(k); sure && v != absent && l.rand.IntN(3) > 0 {
				keys = append(keys, k)
				l.through(func(address string) (*fault, error) {
					rows, err := l.session.query(address, l.consistency(), fmt.Sprint("SELECT WRITETIME(v) FROM week.locks WHERE k = ", k))
					if err != nil || len(rows) == 0 {
						return nil, err
					}
					h.leavePaxos(k)
					after := max(time.Now().UnixMicro(), int64(rows[0][0])+1) // the ballot may be from a fast clock
					return l.change(address, h, absent, []int{k}, "DELETE FROM week.locks USING TIMESTAMP %d WHERE k = %d", after, k)
				})
			}
		}
	})
	return keys
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }
