package messaging

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestPending compares pending with a map: a value stays until it is taken or expires, and ids are unique.
func TestPending(t *testing.T) {
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 0))
		var p pending[int]
		type entry struct {
			value    int
			deadline int64
		}
		model, ids, now := map[uint64]entry{}, []uint64(nil), r.Int64N(int64(time.Hour))
		for i := range 3000 {
			switch r.IntN(5) {
			case 0, 1:
				e := entry{i, now + r.Int64N(int64(5*time.Second)) - int64(50*time.Millisecond)}
				id := p.add(e.value, e.deadline)
				e.deadline = max(e.deadline, now)
				if _, twice := model[id]; id == 0 || twice || slices.Contains(ids, id) {
					t.Fatalf("id %d comes again", id)
				}
				model[id], ids = e, append(ids, id)
			case 2:
				if len(ids) > 0 {
					id := ids[r.IntN(len(ids))]
					got, ok := p.take(id)
					if e, is := model[id]; ok != is || got != e.value {
						t.Fatalf("seed %d: %d, %v, want %+v, %v", seed, got, ok, e, is)
					}
					delete(model, id)
				}
			case 3:
				now += r.Int64N(int64(100 * time.Millisecond))
			default:
				now += r.Int64N(int64(20 * time.Millisecond))
				over := p.expire(now, nil)
				for id, e := range model {
					switch gone := slices.Contains(over, e.value); {
					case gone && e.deadline > now:
						t.Fatalf("seed %d: over %v early", seed, time.Duration(e.deadline-now))
					case !gone && e.deadline < now-2*int64(wheelStep):
						t.Fatalf("seed %d: not over for %v", seed, time.Duration(now-e.deadline))
					case gone:
						delete(model, id)
					}
				}
			}
			if p.count != len(model) {
				t.Fatalf("seed %d: %d, want %d", seed, p.count, len(model))
			}
		}
	}
}

// TestCapacity checks that queues never exceed their share plus the reserves by more than one large message, and that they release everything.
func TestCapacity(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	all := &reserve{limit: 1000}
	peers := []*reserve{{limit: 700}, {limit: 700}}
	queues := make([]capacity, 6)
	for i := range queues {
		queues[i] = capacity{own: 100, peer: peers[i%2], all: all}
	}
	refused := 0
	for range 100000 {
		q := &queues[r.IntN(len(queues))]
		if n := r.Int64N(300); r.IntN(2) == 0 {
			if !q.take(n) {
				refused++
			}
		} else {
			q.give(min(n, q.used))
		}
		var beyond [2]int64
		for i := range queues {
			beyond[i%2] += max(0, queues[i].used-100)
		}
		if beyond[0] != peers[0].used.Load() || beyond[1] != peers[1].used.Load() || beyond[0]+beyond[1] != all.used.Load() ||
			max(beyond[0], beyond[1]) >= 700+300 || all.used.Load() >= 1000+300 {
			t.Fatalf("%v beyond; the reserves say %d, %d, %d", beyond, peers[0].used.Load(), peers[1].used.Load(), all.used.Load())
		}
	}
	if refused == 0 {
		t.Error("nothing was refused")
	}
}

// TestTurnstile lets many readers wait for little capacity. All must get in, and those that give up must leak nothing.
func TestTurnstile(t *testing.T) {
	var s turnstile
	room := reserve{limit: 3}
	var ended atomic.Int32
	for i := range 200 {
		go func() {
			done := make(chan struct{})
			if i%10 == 0 {
				time.AfterFunc(time.Microsecond, func() { close(done) })
			}
			if s.wait(func() bool { return room.take(1) }, done) {
				room.used.Add(-1)
				s.open()
			}
			ended.Add(1)
		}()
	}
	harness.Await(t, "all calls end", func() bool { return ended.Load() == 200 })
	if s.waiting.Load() != 0 || len(s.queue) != 0 || room.used.Load() != 0 {
		t.Errorf("%d wait, %d are in use", s.waiting.Load(), room.used.Load())
	}
}

// TestTransit checks that only delayed frames count as late, even with unrelated, drifting clocks.
func TestTransit(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, offset := range []uint32{0, 1 << 31, 1<<32 - 1000} {
		var way transit
		for now := int64(0); now < int64(5*time.Minute); now += r.Int64N(int64(20 * time.Millisecond)) {
			waited := time.Duration(0)
			if now > 0 && r.IntN(4) == 0 {
				waited = time.Duration(r.Int64N(int64(3 * time.Second)))
			}
			drifted := now + now/20000
			sent := uint32((drifted-int64(waited))/1000) + offset
			got := way.late(sent, now, time.Hour)
			if diff := got - waited; diff < -5*time.Millisecond || diff > 5*time.Millisecond {
				t.Fatalf("after %v: %v late, want %v", time.Duration(now), got, waited)
			}
			if way.late(sent, now, time.Millisecond) > time.Millisecond {
				t.Fatal("later than anybody looked away")
			}
		}
	}
}
