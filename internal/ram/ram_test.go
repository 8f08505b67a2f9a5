package ram

import (
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
)

const mib = 1 << 20

func wantCode(t *testing.T, err error, code cql.ErrorCode) {
	t.Helper()
	if e, ok := errors.AsType[*cql.Error](err); !ok || e.Code != code || !strings.Contains(e.Message, "memory_limit") {
		t.Fatalf("%v, want code %v and the setting", err, code)
	}
}

func take(t *testing.T, p *Pool, n int) Account {
	t.Helper()
	a := new(Ledger).Open(p)
	if err := a.Take(n); err != nil {
		t.Fatal(err)
	}
	return a
}

// TestRefusals checks that a refusal says whether trying again can help, and that small requests need no pool.
func TestRefusals(t *testing.T) {
	p := NewPool(8 * mib)
	first, second := take(t, p, 8*mib), take(t, p, allowance)
	wantCode(t, first.Take(1), cql.CodeInvalid)
	wantCode(t, second.Take(mib), cql.CodeOverloaded)
	if first.Refused() || !second.Refused() {
		t.Error("only the second request may wait")
	}
	wantCode(t, second.Await(t.Context(), 0, 0, time.Now()), cql.CodeOverloaded)
	go first.Close()
	if err := errors.Join(second.Await(t.Context(), mib, 0, time.Now().Add(time.Minute)), second.Take(mib), second.Err()); err != nil {
		t.Error(err)
	}
}

// TestLateWork checks that work which outlives its request is not charged to the next one.
func TestLateWork(t *testing.T) {
	p := NewPool(8 * mib)
	var l Ledger
	old := l.Open(p)
	beside := old.Beside()
	if beside.Take(mib) != nil || beside.Take(8*mib) == nil || old.Err() != nil {
		t.Error("a refusal beside a request must not be the request's")
	}
	old.Close()
	next := l.Open(p)
	if old.Take(mib) == nil || beside.Take(mib) == nil || next.Err() != nil || p.Used() != 0 {
		t.Errorf("after the end: %v, %d bytes", next.Err(), p.Used())
	}
}

// TestTab checks that a buffer which is used again is paid once.
func TestTab(t *testing.T) {
	p := NewPool(8 * mib)
	tab := take(t, p, 0).Tab()
	for range 100 {
		mark := tab.Mark()
		if err := tab.Take(mib); err != nil {
			t.Fatal(err)
		}
		tab.Rewind(mark)
	}
	wantCode(t, tab.Take(Times(Huge, Huge)), cql.CodeInvalid)
}

// TestMany checks that requests which wait for each other all end, stay within the pool, and give all back.
func TestMany(t *testing.T) {
	p := NewPool(8 * mib)
	var running sync.WaitGroup
	for seed := range uint64(16) {
		running.Go(func() {
			r := rand.New(rand.NewPCG(seed, 0))
			var l Ledger
			for range 300 {
				a, n := l.Open(p), r.IntN(4*mib)
				for a.Take(n) != nil || a.Take(n/2) != nil {
					if err := a.Await(t.Context(), 0, 0, time.Now().Add(time.Minute)); err != nil {
						t.Error(err)
						return
					}
				}
				if used := p.Used(); used > 8*mib {
					t.Errorf("%d bytes are taken", used)
				}
				a.Close()
			}
		})
	}
	if running.Wait(); p.Used() != 0 {
		t.Errorf("%d bytes were not given back", p.Used())
	}
}

// TestPace checks that small requests never call the pace function, and that large ones call it without the account's lock.
func TestPace(t *testing.T) {
	var l Ledger
	var a Account
	calls := 0
	p := NewPool(64 << 20).PacedBy(func(int) {
		if calls++; a.Err() != nil {
			t.Error("a refused charge is paced")
		}
	})
	for range 1000 {
		a = l.Open(p)
		a.Expect(allowance)
		if err := a.Take(allowance); err != nil || calls > 0 {
			t.Fatalf("a small request: %d calls, %v", calls, err)
		}
		a.Close()
	}
	a = l.Open(p)
	for range 40 {
		if err := a.Take(paceStep / 4); err != nil {
			t.Fatal(err)
		}
	}
	if a.Expect(paceStep); a.Take(Huge) == nil || calls != 11 {
		t.Errorf("%d calls, want 11", calls)
	}
}
