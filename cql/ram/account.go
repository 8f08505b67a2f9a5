package ram

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql"
)

const (
	// allowance is what a request may take without the pool, so that small requests work when the pool is empty.
	allowance = 32 << 10
	// step is the unit in which a Tab charges. It charges nothing for the first slack bytes.
	step, slack = 8 << 10, 4 << 10
	// largeShare is the part of a pool, as 1 in so many, from which on a request takes its memory before it begins.
	largeShare = 16
)

// Huge is more than any pool has. Estimates stop there, so that their sums and small multiples do not overflow.
const Huge = min(1<<40, math.MaxInt/16)

// Times returns a product of sizes, or Huge.
func Times(a, b int) int {
	if b > 0 && a > Huge/b {
		return Huge
	}
	return a * b
}

// Ledger holds the account of one request after the other. The zero value is ready.
type Ledger struct {
	mu     sync.Mutex // guards the rest
	pool   *Pool
	number uint64 // of the open account
	// used is what was charged, held what was taken from the pool. wanted is the sum that was refused for now.
	used, held, wanted int64
	peak               int64 // the most that used has been
	refusal            error
	beside             Account
}

// Account is the memory of one request. It is safe for concurrent use, also by work that outlives the request: that is
// refused. The zero value has no limit.
type Account struct {
	l      *Ledger
	number uint64
}

// errClosed is for work that outlives its request. No client sees it.
var errClosed = errors.New("the request has ended")

// Open begins an account. The last one must be closed.
func (l *Ledger) Open(p *Pool) Account {
	if p == nil {
		return Account{}
	}
	if l.pool != p { // closed accounts do not read it
		l.pool = p
	}
	return Account{l, l.number}
}

// lock reports whether the account is open and has a limit. If so, the caller must unlock it.
func (a Account) lock() bool {
	if a.l == nil {
		return false
	}
	if a.l.mu.Lock(); a.number != a.l.number {
		a.l.mu.Unlock()
		return false
	}
	return true
}

// clearAndUnlock gives everything back.
func (a Account) clearAndUnlock() {
	p, held, beside := a.l.pool, a.l.held, a.l.beside
	a.l.used, a.l.held, a.l.wanted, a.l.peak, a.l.refusal, a.l.beside = 0, 0, 0, 0, nil, Account{}
	a.l.mu.Unlock()
	beside.Close()
	p.Add(-held)
}

// Close ends the account and gives everything back.
func (a Account) Close() {
	if a.lock() {
		a.l.number++
		a.clearAndUnlock()
	}
}

// Beside returns an account for work that the request can do without, such as reading ahead. Its refusals are not those
// of a. It ends with a.
func (a Account) Beside() Account {
	if !a.lock() {
		return a
	}
	defer a.l.mu.Unlock()
	if a.l.beside.l == nil {
		a.l.beside = new(Ledger).Open(a.l.pool)
	}
	return a.l.beside
}

// Take charges n bytes. The error is InvalidRequest if the request can never have that much, and Overloaded if it cannot
// now.
func (a Account) Take(n int) error {
	if !a.lock() {
		return a.closed()
	}
	defer a.l.mu.Unlock()
	sum := a.l.used + int64(n)
	switch more := sum - allowance - a.l.held; {
	case more <= 0:
	case sum > a.l.pool.limit:
		a.l.refusal = a.l.pool.tooLarge()
		return a.l.refusal
	case a.l.pool.take(more):
		a.l.held += more
	default:
		a.l.wanted, a.l.refusal = max(a.l.wanted, sum), cmp.Or[error](a.l.refusal, a.l.pool.busy())
		return a.l.refusal
	}
	a.l.used, a.l.peak = sum, max(a.l.peak, sum)
	return nil
}

func (a Account) closed() error {
	if a.l == nil {
		return nil
	}
	return errClosed
}

// give takes back a charge. The request keeps the memory for later charges.
func (a Account) give(n int) {
	if n > 0 && a.lock() {
		a.l.used = max(a.l.used-int64(n), 0)
		a.l.mu.Unlock()
	}
}

// Err returns the refusal of a charge, if there was one. An iterator that is refused may just end, so whoever decides on
// rows asks here first.
func (a Account) Err() error {
	if !a.lock() {
		return a.closed()
	}
	defer a.l.mu.Unlock()
	return a.l.refusal
}

// Refused reports whether a charge has failed that may succeed after Await.
func (a Account) Refused() bool {
	e, ok := errors.AsType[*cql.Error](a.Err())
	return ok && e.Code == cql.CodeOverloaded
}

// Peak returns the most that was charged at a time since the account was opened or has waited.
func (a Account) Peak() int {
	if !a.lock() {
		return 0
	}
	defer a.l.mu.Unlock()
	return int(a.l.peak)
}

// Await forgets all charges and waits until the request has room for least bytes, and for half more than what was
// refused. At the deadline it returns Overloaded.
//
// Requests that start again with too little refuse each other once more, and none may ever end. So a refused request
// waits for all that it is likely to need: usual, the Peak of a request like it, or else four times what was refused. It
// does with less when the queue stands still.
func (a Account) Await(ctx context.Context, least, usual int, deadline time.Time) error {
	if !a.lock() {
		return a.closed()
	}
	p, refused := a.l.pool, a.l.wanted
	modest := min(max(refused+refused/2, int64(least)), p.limit)
	likely := withMargin(usual)
	if int64(usual) < refused {
		likely = min(4*refused, p.limit/2)
	}
	want := min(max(modest, likely), p.limit)
	if a.clearAndUnlock(); !p.take(want) {
		if want = p.await(ctx, modest, want, deadline); want == 0 {
			return p.busy()
		}
	}
	a.hold(want)
	return nil
}

// Queue makes a request that is about to begin wait for room for usual bytes, if that is a large share of the pool or if
// others wait. Else it would take memory bit by bit, and be refused after most of its work. A request that holds memory
// does not wait. One that gets nothing goes on, because it may need less than usual.
func (a Account) Queue(ctx context.Context, usual int, deadline time.Time) {
	if usual <= allowance || !a.lock() {
		return
	}
	p, held := a.l.pool, a.l.held
	if a.l.mu.Unlock(); held == 0 && (p.waiting.Load() > 0 || int64(usual) > p.limit/largeShare) {
		a.hold(p.await(ctx, 0, min(withMargin(usual), p.limit), deadline))
	}
}

func withMargin(usual int) int64 { return int64(usual) + int64(usual)/8 }

// hold notes bytes that were taken from the pool.
func (a Account) hold(n int64) {
	a.l.mu.Lock()
	defer a.l.mu.Unlock()
	a.l.held += n
}

// Tab charges an account for the most that one user has needed at a time. So a buffer that is used again for each row is
// paid once. For one goroutine. The zero value and nil have no limit.
type Tab struct {
	account    Account
	used, paid int
}

// Tab returns a new tab of the account.
func (a Account) Tab() Tab { return Tab{account: a} }

// Account returns the account that t charges.
func (t *Tab) Account() Account {
	if t == nil {
		return Account{}
	}
	return t.account
}

// Take adds n bytes to what is in use.
func (t *Tab) Take(n int) error {
	if t == nil {
		return nil
	}
	if t.used += n; t.used <= t.paid+slack {
		return nil
	}
	return t.pay()
}

// Fit says that n bytes are in use, in place of what was before.
func (t *Tab) Fit(n int) error {
	if t.used = n; n <= t.paid+slack {
		return nil
	}
	return t.pay()
}

func (t *Tab) pay() error {
	t.used = min(t.used, Huge)
	more := (t.used - t.paid + step - 1) / step * step
	err := t.account.Take(more)
	if err == nil {
		t.paid += more
	}
	return err
}

// Mark returns what is in use, for Rewind.
func (t *Tab) Mark() int {
	if t == nil {
		return 0
	}
	return t.used
}

// Rewind says that what was taken since a Mark is no longer in use.
func (t *Tab) Rewind(mark int) {
	if t != nil {
		t.used = mark
	}
}

// Close gives back what the tab has paid. A user that lives as long as its request need not call it.
func (t *Tab) Close() {
	t.account.give(t.paid)
	t.used, t.paid = 0, 0
}
