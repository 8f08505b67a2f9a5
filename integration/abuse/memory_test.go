package abuse

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// outcomes counts how statements were answered.
type outcomes struct {
	mu      sync.Mutex
	count   map[string]int
	slowest time.Duration
}

// note returns an error for an answer that a node may not give to a valid statement.
func (o *outcomes) note(e envelope, took time.Duration) error {
	code, message := e.failure()
	name := map[int]string{fine: "answered", 0x1001: "overloaded", 0x1100: "timed out", 0x1200: "timed out"}[code]
	if code == 0x2200 && (strings.Contains(message, "memory_limit") || strings.Contains(message, "max_mutation_size")) {
		name = "too large"
	}
	if name == "" {
		return errors.New(e.String())
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.count[name]++
	o.slowest = max(o.slowest, took)
	return nil
}

// TestMultiply sends small statements that need much memory, from many clients of which some read slowly. The node must
// stay within its memory limit, answer each, and serve another client.
func TestMultiply(t *testing.T) {
	harness.Tier3(t)
	const limit, clients = 256, 32
	total, seed := setting(t, "ABUSE_STATEMENTS", 600), setting(t, "ABUSE_SEED", 1)
	within := time.Minute // the machine may be busy
	if setting(t, "ABUSE_STRICT", 0) == 1 {
		within = 12 * time.Second // native_transport_timeout
	}
	n, err := start.In(t.TempDir(), fmt.Sprint("HELENUS_MEMORY_LIMIT=", limit, "MiB"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := errors.Join(n.Stop(), panics(n.Log())); err != nil {
			t.Error(err)
		}
	}()
	good := open(t, n.Address, form{v: 4})
	for _, s := range stock() {
		if e := call(t, good, 1, s.op, s.body(4)); e.op != opResult {
			t.Fatalf("%.80s: %s", s.text, e)
		}
	}
	seen := outcomes{count: map[string]int{}}
	var sent atomic.Uint64
	var running sync.WaitGroup
	for c := range clients {
		p := open(t, n.Address, []form{{v: 4}, {v: 5}, {4, "lz4"}, {5, "lz4"}}[c%4])
		running.Go(func() {
			for i := sent.Add(1); i <= total && !t.Failed(); i = sent.Add(1) {
				d := dice{rand.New(rand.NewPCG(seed, i))}
				s, began := d.next(), time.Now()
				err := p.send(1, s.op, s.body(p.v))
				if c >= clients*3/4 {
					time.Sleep(time.Duration(d.upTo(2000)) * time.Millisecond)
				}
				var e envelope
				if err == nil {
					e, err = p.read(within)
				}
				if err == nil {
					err = seen.note(e, time.Since(began))
				}
				if err != nil {
					t.Errorf("statement %d of seed %d, %.200s: %v", i, seed, s.text, err)
				}
			}
		})
	}
	served, refused := behave(t, good, func() bool { return sent.Load() > total || t.Failed() })
	running.Wait()
	peak := process(n.PID()).status("VmHWM") >> 10
	t.Logf("%v, the slowest in %.1f s; resident memory %d MiB at most; the good client: %d served, %d overloaded",
		seen.count, seen.slowest.Seconds(), peak, served, refused)
	if peak > limit*11/10 {
		t.Errorf("resident memory of %d MiB, with a memory_limit of %d", peak, limit)
	}
	if seen.count["answered"] == 0 || seen.count["too large"] == 0 || served == 0 {
		t.Error("some statements must be answered, and some must be too large")
	}
}

// TestFirstOfMany checks that the first rows of several partitions are found without keeping all of them.
func TestFirstOfMany(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "192MiB") // a node in memory does not bound its garbage
	p := open(t, own(t, 282).Address, form{v: 4})
	for _, s := range stock() {
		if !strings.Contains(s.text, "UPDATE") || strings.Contains(s.text, "m.wide") {
			call(t, p, 1, s.op, s.body(4))
		}
	}
	sorted := "SELECT c, v, v, v FROM m.wide WHERE k IN (" + numbers(0, widePartitions) + ") ORDER BY c DESC LIMIT "
	want{code: 0x2200, text: "memory_limit", stream: 1}.answer(t, p, call(t, p, 1, opQuery, query(4, sorted+"100000")))
	e := call(t, p, 1, opQuery, query(4, sorted+"1000"))
	for c, rows := range map[int]int{wideRows - 1: widePartitions, wideRows - 25: widePartitions, wideRows - 26: 0} {
		if got := bytes.Count(e.body, long(long(long(nil, 4), c), 1000)); got != rows {
			t.Errorf("%d rows with c = %d, want %d: %s", got, c, rows, e)
		}
	}
}

// behave writes and reads small rows until done. The only error that it may get is Overloaded.
func behave(t *testing.T, p *peer, done func() bool) (served, refused int) {
	t.Helper()
	for i := 0; !done(); i++ {
		text := fmt.Sprintf([]string{"UPDATE m.good SET v = 1 WHERE k = %d", "SELECT v FROM m.good WHERE k = %d"}[i%2], i/2%1000)
		e, err := p.call(1, opQuery, query(4, text))
		switch code, _ := e.failure(); {
		case err == nil && code == fine:
			served++
		case err == nil && code == 0x1001:
			refused++
		default:
			t.Errorf("the good client, %s: %s, %v", text, e, err)
		}
		time.Sleep(5 * time.Millisecond)
	}
	return served, refused
}
