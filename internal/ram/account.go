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
	// allowance is the number of bytes that a request may use without taking them from the pool, so that small requests work when the pool
	// is empty.
	allowance = 32 << 10
	// These two sizes, in bytes, keep a Tab from charging its account too often. The constant "slack" is how much a Tab may use beyond
	// what it has charged. When the Tab needs more than that, it charges a multiple of "step".
	step, slack = 8 << 10, 4 << 10
	// largeShare defines which requests count as large. A request is large if it usually needs more than 1/largeShare of the pool. Such a
	// request reserves its memory before it begins.
	largeShare = 16
)

// Huge is a number of bytes that is larger than any pool. Estimates are capped at Huge, so that their sums and small multiples do not
// overflow.
const Huge = min(1<<40, math.MaxInt/16)

// Times returns a*b, capped at Huge.
func Times(a, b int) int {
	if b > 0 && a > Huge/b {
		return Huge
	}
	return a * b
}

// Ledger holds the state of an Account. It is reused for one request after another. The zero value is ready to use.
type Ledger struct {
	mu   sync.Mutex // guards the rest
	pool *Pool
	// number identifies the account that is currently open.
	number uint64
	// All three fields are in bytes. The field "used" is the total that is charged, and "held" is the total taken from the pool. The field
	// "wanted" is the highest total that was refused because the pool was busy.
	used, held, wanted int64
	// The field "peak" is the highest total that has been charged.
	peak int64
	// unpaced counts the bytes that were charged since the pool's pace function was last called.
	unpaced int
	refusal error
	beside  Account
}

// Account tracks the memory of one request. It is safe for concurrent use. Work that outlives the request may still use the account, but
// its charges are refused. The zero value has no limit.
type Account struct {
	l      *Ledger
	number uint64
}

// errClosed is returned to work that uses an account after its request has ended. No client sees it.
var errClosed = errors.New("the request has ended")

// Open starts a new account that takes its memory from p. The ledger's previous account must have been closed.
func (l *Ledger) Open(p *Pool) Account {
	if p == nil {
		return Account{}
	}
	if l.pool != p { // this write needs no lock, because closed accounts do not read l.pool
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

// clearAndUnlock resets the account, unlocks it, and returns all its memory to the pool.
func (a Account) clearAndUnlock() {
	p, held, beside := a.l.pool, a.l.held, a.l.beside
	a.l.used, a.l.held, a.l.wanted, a.l.peak, a.l.refusal, a.l.beside = 0, 0, 0, 0, nil, Account{}
	a.l.unpaced = 0
	a.l.mu.Unlock()
	beside.Close()
	p.Add(-held)
}

// Close ends the account and returns all its memory to the pool.
func (a Account) Close() {
	if a.lock() {
		a.l.number++
		a.clearAndUnlock()
	}
}

// Beside returns a second account for optional work, such as reading ahead. If a charge on the second account is refused, the first
// account is not affected. The second account is closed together with the first.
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

// Take charges n bytes. The error is InvalidRequest if the request's total would exceed the whole pool, and Overloaded if the pool has too
// little free memory at the moment.
func (a Account) Take(n int) error {
	if !a.lock() {
		return a.closed()
	}
	err := a.takeLocked(n)
	pace, due := a.l.pool.pace, err == nil && a.l.unpaced >= paceStep
	if due {
		a.l.unpaced = 0
	}
	if a.l.mu.Unlock(); due && pace != nil {
		pace(n)
	}
	return err
}

// Expect is called before a request allocates n bytes that it has been charged for, if that leaves as many bytes of garbage.
func (a Account) Expect(n int) {
	if n < paceStep || !a.lock() {
		return
	}
	pace := a.l.pool.pace
	if a.l.mu.Unlock(); pace != nil {
		pace(n)
	}
}

func (a Account) takeLocked(n int) error {
	sum := a.l.used + int64(n)
	switch more := sum - allowance - a.l.held; {
	case more <= 0:
	case sum > a.l.pool.limit:
		a.l.refusal = a.l.pool.tooLarge()
		return a.l.refusal
	case a.l.pool.take(more, a.l.held):
		a.l.held += more
	default:
		a.l.wanted, a.l.refusal = max(a.l.wanted, sum), cmp.Or[error](a.l.refusal, a.l.pool.busy())
		return a.l.refusal
	}
	a.l.used, a.l.peak, a.l.unpaced = sum, max(a.l.peak, sum), a.l.unpaced+n
	return nil
}

func (a Account) closed() error {
	if a.l == nil {
		return nil
	}
	return errClosed
}

// give subtracts n bytes from the account's charges. The memory is not returned to the pool, but stays with the request for later charges.
func (a Account) give(n int) {
	if n > 0 && a.lock() {
		a.l.used = max(a.l.used-int64(n), 0)
		a.l.mu.Unlock()
	}
}

// Err returns the error of a refused charge, if there was one. An iterator whose charge is refused may simply end early. So code that
// decides something from the rows that it has read must check Err first.
func (a Account) Err() error {
	if !a.lock() {
		return a.closed()
	}
	defer a.l.mu.Unlock()
	return a.l.refusal
}

// Refused reports whether a charge has failed only because the pool was busy. The request may then succeed after Await.
func (a Account) Refused() bool {
	e, ok := errors.AsType[*cql.Error](a.Err())
	return ok && e.Code == cql.CodeOverloaded
}

// Peak returns the highest total of the account's charges since the account was opened, or since the last call of Await.
func (a Account) Peak() int {
	if !a.lock() {
		return 0
	}
	defer a.l.mu.Unlock()
	return int(a.l.peak)
}

// Await drops all charges, and waits until the pool has enough free memory for the request to start again. At the deadline it returns
// Overloaded.
//
// Await tries to get all the memory that the request is likely to need. Otherwise restarted requests could make each other fail again and
// again. The parameter "usual" estimates that amount, and is the Peak of a similar request. The estimate is too low if this request was
// refused at a higher total. Await then asks for four times that refused total, but for at most half of the pool.
//
// If the queue of waiting requests makes no progress, Await accepts a smaller amount. That amount is the parameter "least", or one and a
// half times the refused total, whichever is more.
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
	if a.clearAndUnlock(); !p.take(want, 0) {
		if want = p.await(ctx, modest, want, deadline); want == 0 {
			return p.busy()
		}
	}
	a.hold(want)
	return nil
}

// Queue reserves memory for a request that is about to begin, and waits for the memory if necessary. The parameter "usual" is the number
// of bytes that such a request normally needs. Without the reservation, the request would take memory bit by bit, and might be refused
// after most of its work.
//
// Queue reserves only if the amount is a large share of the pool, or if other requests are waiting. A request that already holds memory
// does not wait. A request that gets nothing goes on anyway, because it may need less than expected.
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

// hold records that the account has taken n more bytes from the pool.
func (a Account) hold(n int64) {
	a.l.mu.Lock()
	defer a.l.mu.Unlock()
	a.l.held += n
}

// Tab tracks the memory of one part of a request. It charges the account only for that part's peak use, so a buffer that is reused for
// each row is charged once. A Tab is not safe for concurrent use. The zero value and nil have no limit.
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

// Take adds n bytes to the memory in use, and charges the account if the tab has not paid for that much yet.
func (t *Tab) Take(n int) error {
	if t == nil {
		return nil
	}
	if t.used += n; t.used <= t.paid+slack {
		return nil
	}
	return t.pay()
}

// Fit sets the number of bytes in use to n, and charges the account if that is more than the tab has paid for.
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

// Mark returns the number of bytes in use, which can later be passed to Rewind.
func (t *Tab) Mark() int {
	if t == nil {
		return 0
	}
	return t.used
}

// Rewind records that the memory taken since a call of Mark is no longer in use.
func (t *Tab) Rewind(mark int) {
	if t != nil {
		t.used = mark
	}
}

// Close takes back the charges that the tab has made to its account. A tab that lives as long as its request need not be closed.
func (t *Tab) Close() {
	t.account.give(t.paid)
	t.used, t.paid = 0, 0
}
