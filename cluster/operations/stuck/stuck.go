// Package stuck lists the writes that a node cannot apply, although they can no longer be taken back. The clients of such writes have had
// their answers or have disconnected. So the failure can only be reported to the operator: in the log, in a metric and by nodetool
// checkup. The main type is List.
//
// Within this module, the package may import only cql/schema, storage/request, and small utilities such as internal/sliceutil.
package stuck

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/redact"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
)

// Kind names the operation that a stuck write belongs to, as it appears in reports.
type Kind string

// These are the kinds of stuck writes. The replay of a logged batch and a repair share one kind, because a replica receives both with the
// same message verb and cannot distinguish them.
const (
	Transaction   Kind = "transaction"
	Conditional   Kind = "conditional write"
	BatchOrRepair Kind = "logged batch or repair"
	Hint          Kind = "hint"
	ViewUpdate    Kind = "view update"
)

// Write describes a stuck write. Nodes of different versions exchange this struct, so a field must never change its name or meaning.
type Write struct {
	Kind Kind `json:"kind"`
	// Table has the form keyspace.table. Key is the partition key as text, shortened if it is long.
	Table string `json:"table"`
	Key   string `json:"key"`
	Cause string `json:"cause"`
}

// String describes the write as a part of a sentence.
func (w Write) String() string {
	return "a " + string(w.Kind) + " in " + w.Table + ", key " + w.Key + ": " + w.Cause
}

const (
	// MaxWrites is the maximum length of a List. A full disk can block any number of writes, and a few of them are enough to show the
	// cause.
	MaxWrites = 32
	// A write stays in the list for this long after its last failure. Every component that holds such a write retries it within that time,
	// so a write that is still stuck stays listed.
	kept = time.Minute
	// maxKeyText bounds Write.Key, in bytes.
	maxKeyText = 128
)

// List holds the writes whose last attempt has failed. It is safe for concurrent use.
type List struct {
	now func() time.Time
	log *slog.Logger
	// length mirrors len(entries), so that a successful write can skip the lock while the list is empty.
	length atomic.Int32

	mu      sync.Mutex // guards the rest
	entries []entry    // the oldest first
	// This is the number of lines logged in the current period, which began at the time in List.window. The number never exceeds
	// MaxWrites, so that failures cannot flood the log.
	logged int
	window time.Time
}

type entry struct {
	Write
	table schema.UUID
	key   string
	// This is the time of the last failed attempt.
	failed time.Time
}

// New returns an empty list. The list logs a warning when it adds a write.
func New(now func() time.Time, log *slog.Logger) *List { return &List{now: now, log: log} }

// Note records that a write to a partition has failed.
func (l *List) Note(kind Kind, t *schema.Table, key []byte, cause error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.expireLocked()
	if i := l.findLocked(kind, t.ID, key); i >= 0 {
		l.entries[i].Cause, l.entries[i].failed = cause.Error(), now
		return
	}
	if len(l.entries) == MaxWrites {
		return
	}
	w := Write{kind, t.Keyspace + "." + t.Name, request.KeyText(t, key), cause.Error()}
	if len(w.Key) > maxKeyText {
		w.Key = strings.ToValidUTF8(w.Key[:maxKeyText], "") + "..."
	}
	l.entries = append(l.entries, entry{w, t.ID, string(key), now})
	l.length.Store(int32(len(l.entries)))
	if now.Sub(l.window).Abs() > kept {
		l.window, l.logged = now, 0
	}
	if l.logged < MaxWrites {
		l.logged++
		const message = "A decided write cannot be applied yet"
		l.log.WarnContext(redact.Quoting(message), message, slog.String("kind", string(kind)), slog.String("table", w.Table), slog.String("key", w.Key),
			slog.String("reason", w.Cause))
	}
}

// Clear records that a write to a partition has succeeded.
func (l *List) Clear(kind Kind, table schema.UUID, key []byte) {
	if l.length.Load() == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := l.findLocked(kind, table, key); i >= 0 {
		l.entries = slices.Delete(l.entries, i, i+1)
	}
	l.expireLocked()
}

// Writes returns the stuck writes, the oldest first.
func (l *List) Writes() []Write {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expireLocked()
	return sliceutil.Map(l.entries, func(e entry) Write { return e.Write })
}

func (l *List) findLocked(kind Kind, table schema.UUID, key []byte) int {
	return slices.IndexFunc(l.entries, func(e entry) bool { return e.Kind == kind && e.table == table && e.key == string(key) })
}

// expireLocked drops the writes that have not failed again for a while (see the constant kept), and returns the current time.
func (l *List) expireLocked() time.Time {
	now := l.now()
	l.entries = slices.DeleteFunc(l.entries, func(e entry) bool { return now.Sub(e.failed).Abs() > kept })
	l.length.Store(int32(len(l.entries)))
	return now
}
