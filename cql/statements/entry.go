package statements

import (
	"hash/maphash"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/cost"
	"github.com/helenusdb/helenus/internal/percore"
)

const (
	// SampleRate says that one in so many quick calls of a busy statement is timed. The first call in each period of 2^periodBits
	// milliseconds is always timed, so the times of a rare statement are exact.
	SampleRate = 64
	periodBits = 4
)

// Entry counts the executions of one statement by one role. It is safe for concurrent use. It implements cost.Sink.
type Entry struct {
	table *Table
	id    ID
	role  ID
	info  atomic.Pointer[Info]
	state atomic.Uint32
	// period is the number of the last period in which the statement was called.
	period atomic.Int64

	prepared, unprepared, returned percore.Counter
	reads                          [cost.PartitionMiB]percore.Counter

	mu sync.Mutex // guards the rest
	// past holds the figures up to the last call of Table.Take. The field "recent" holds those since then that have no counter above.
	past, recent Figures
	keys         keySamples
	failure      Failure
}

// These are the states of an Entry. An evicted entry had to make room. A forgotten one belongs to a dropped table or role.
const (
	listed = iota
	evicted
	forgotten
)

// Serves reports whether e is still the entry for the given role. The receiver may be nil.
func (e *Entry) Serves(role ID) bool { return e != nil && e.role == role && e.state.Load() == listed }

// Listed reports whether e is in its table. The receiver may be nil.
func (e *Entry) Listed() bool { return e != nil && e.state.Load() == listed }

// Current returns the entry that counts in the place of e. A flood of other statements can evict an entry during its first long call, and
// the cost of that call must bring it back.
func (e *Entry) Current() *Entry {
	if e.state.Load() == listed {
		return e
	}
	return e.successor()
}

func (e *Entry) successor() *Entry {
	if e.state.Load() == forgotten {
		return &e.table.other
	}
	return e.table.insert(e.id, e.role, e.info.Load())
}

// Failure is an error that a statement has got. Its message may quote a value, so it is kept only in memory, and is no part of a Row.
type Failure struct {
	// At is in Unix milliseconds, and Code is a name from package errorcount.
	At      int64  `json:"at"`
	Code    string `json:"code"`
	Message string `json:"message,omitempty"`
}

// maxMessage is the length in bytes at which the message of a Failure is cut.
const maxMessage = 400

// Failed counts an error. It keeps the message only for a statement about rows, because the others may hold a password.
func (e *Entry) Failed(f Failure) {
	if e.info.Load().Kind == "" {
		f.Message = ""
	} else if len(f.Message) > maxMessage {
		f.Message = strings.ToValidUTF8(f.Message[:maxMessage], "") + " ..."
	}
	e.calledAt(f.At)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.recent.Errors++
	e.failure = f
}

func (e *Entry) calledAt(at int64) {
	if e.Due(at) {
		e.period.Store(at >> periodBits)
		e.table.stir()
	}
}

// Called counts a call.
func (e *Entry) Called(prepared bool) {
	c := &e.unprepared
	if prepared {
		c = &e.prepared
	}
	c.Add(1)
}

// Returned counts the rows of a result.
func (e *Entry) Returned(rows int64) { e.returned.Add(rows) }

// Due reports whether a call is the first in its period, or a second older than the newest call, so that it must be timed. The time is
// that of its arrival, in Unix milliseconds.
func (e *Entry) Due(at int64) bool { return uint64(e.period.Load()-at>>periodBits) > 1000>>periodBits }

// Count implements cost.Sink.
func (e *Entry) Count(k cost.Kind, n int64) {
	if e = e.Current(); k < cost.PartitionMiB {
		e.reads[k].Add(n)
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.recent.PartitionMiB = max(e.recent.PartitionMiB, n)
}

// Timing is the measurement of a call.
type Timing struct {
	// At is the time of the call, in Unix milliseconds.
	At   int64
	Took time.Duration
	// Calls is the number of calls for which the measurement stands.
	Calls int64
	// Key is the result of HashKey for the call's partition key, or 0 if that was not sampled.
	Key uint64
}

var keySeed = maphash.MakeSeed()

// HashKey returns a hash by which two partition keys can be compared. It means nothing outside of this process.
func HashKey(key []byte) uint64 { return maphash.Bytes(keySeed, key) }

// Time records a measurement.
func (e *Entry) Time(t Timing) {
	e.calledAt(t.At)
	e.mu.Lock()
	defer e.mu.Unlock()
	f := &e.recent
	f.Micros += t.Took.Nanoseconds() * t.Calls / 1000
	if f.Times.add(bucketOf(t.Took), t.Calls); t.Key != 0 {
		e.keys.add(uint32(t.Key), t.At, f)
	}
}

// recentLocked returns the figures since the last call of Table.Take. They are valid while e.mu is held.
func (e *Entry) recentLocked() Figures {
	f, p, unprepared := e.recent, &e.past, e.unprepared.Load()
	f.Calls, f.Unprepared, f.RowsReturned = e.prepared.Load()+unprepared-p.Calls, unprepared-p.Unprepared, e.returned.Load()-p.RowsReturned
	f.RowsRead, f.Discarded = e.reads[cost.Rows].Load()-p.RowsRead, e.reads[cost.Discarded].Load()-p.Discarded
	f.Tombstones, f.DiskReads = e.reads[cost.Tombstones].Load()-p.Tombstones, e.reads[cost.DiskReads].Load()-p.DiskReads
	return f
}

// weight returns the rank of all the entry's executions. Having failed counts like a second of work.
func (e *Entry) weight() int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	recent := e.recentLocked()
	return recent.weight() + e.past.weight() + min(recent.Errors+e.past.Errors, 1)*time.Second.Microseconds()
}
