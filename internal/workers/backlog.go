package workers

import (
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/percore"
)

const (
	// WorthSharing is the least number of items for which a helper is called. Waking a core costs as much as several requests, and a node
	// that keeps up with its load seldom receives so many at once.
	WorthSharing = 128
	// worthAnother is the least number of items that must be left for a further helper to be called.
	worthAnother = 32
)

// Backlog is a list of work that one goroutine, the owner, has received at once. The owner works through the list from the front, and
// starts a helper goroutine that takes items from the same list. Go's scheduler runs the helper only if a core is idle. That helper then
// starts a further helper, and so on. If all cores are busy, the owner does all the work, and the only extra cost is one goroutine.
type Backlog[T any] struct {
	items   []T
	taken   atomic.Int64
	helpers atomic.Int32
	start   func(func())
	help    func(*Backlog[T])
}

// Share returns a Backlog of the given items, which the caller must not change any more. The caller must then call Take until Take returns
// nil. The callback "start" must run its argument on a new goroutine. Each such helper goroutine runs the callback "help", which may take
// as many items as it likes.
func Share[T any](items []T, start func(func()), help func(*Backlog[T])) *Backlog[T] {
	b := &Backlog[T]{items: items, start: start, help: help}
	if len(items) >= WorthSharing {
		b.callHelper()
	}
	return b
}

func (b *Backlog[T]) callHelper() {
	if int64(len(b.items))-b.taken.Load() >= worthAnother && int(b.helpers.Add(1)) < percore.Cores() {
		b.start(func() {
			b.callHelper()
			b.help(b)
		})
	}
}

// Take returns the next item that nobody has taken, or nil if there is none. It is safe for concurrent use.
func (b *Backlog[T]) Take() *T {
	if i := b.taken.Add(1) - 1; i < int64(len(b.items)) {
		return &b.items[i]
	}
	return nil
}
