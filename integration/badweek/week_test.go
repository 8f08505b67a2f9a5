package main

import (
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/machine"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// The weeks of the second tier.
const firstSeed, weeks, steps = 21, 6, 15

// TestWeeks runs a few seeds, a third of them with encryption. make badweek runs hundreds, and with an older version.
func TestWeeks(t *testing.T) {
	spareport.NeedAddresses(t)
	program, err := machine.Build()
	if err != nil {
		t.Fatal(err)
	}
	c := campaign{runner: runner{programs: programs{current: program}, pace: usualPace}, jobs: weeks, out: t.Output()}
	planOf := func(seed uint64) plan {
		if seed%3 == 0 {
			return draw(seed, steps, false).withKeySteps(seed)
		}
		return draw(seed, steps, false)
	}
	if err := c.run(seedsFrom(firstSeed, weeks), planOf); err != nil {
		t.Fatal(err)
	}
}

// TestFewWeeksHaveFaults fails when a change of the kinds has left the second tier without a fault of a machine. Choose another firstSeed then.
func TestFewWeeksHaveFaults(t *testing.T) {
	var all plan
	for i := range uint64(weeks) {
		all = append(all, draw(firstSeed+i, steps, false)...)
	}
	for _, name := range []string{"skew", "glitch", "leap", "fulldisk", "baddisk", "stall", "powercut", "badindex", "sicklink", "sickdisk", "stutter", "compressor"} {
		if !slices.ContainsFunc(all, func(s step) bool { return s.kind.name == name }) {
			t.Errorf("no week has the step %s", name)
		}
	}
}

func TestPlansCanBeReplayed(t *testing.T) {
	drawn := map[*kind]bool{}
	for seed := range uint64(100) {
		p := draw(seed, 30, true)
		if again, err := parse(p.String()); err != nil || !slices.Equal(again, p) || !slices.Equal(draw(seed, 30, true), p) {
			t.Fatalf("%v is read as %v, %v", p, again, err)
		}
		for _, s := range p.withKeySteps(seed) {
			drawn[s.kind] = true
		}
		if p := draw(seed, 30, false); p.needsOld() {
			t.Errorf("%v needs an older version", p)
		}
	}
	if all := len(openings) + len(kinds); len(drawn) != all {
		t.Errorf("%d of %d kinds of steps were drawn", len(drawn), all)
	}
	for _, text := range []string{"", "kill:1", "ring:1 ring:2", "ring:1 kill"} {
		if _, err := parse(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestShrink(t *testing.T) {
	p, err := parse("ring:1 kill:1 truncate:1 stop:1 flush:1 swap:1 purge:1 join:1 repair:1 wipe:1")
	if err != nil {
		t.Fatal(err)
	}
	if got := p.until([]string{"truncate", "flush"}); len(got) != 5 || p.until([]string{"flush", "truncate"}) != nil {
		t.Errorf("until the flush after a truncation: %v", got)
	}
	got := shrink(p, 3, time.Now().Add(time.Hour), func(shorter plan) int {
		if !slices.Contains(shorter, p[2]) {
			return 0
		}
		return slices.Index(shorter, p[7]) + 1
	})
	if want := "ring:1 truncate:1 join:1"; got.String() != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestModel(t *testing.T) {
	h := newHistory("t")
	written := func(key, value int) {
		ack, _ := h.begin(key, value, 0)
		ack()
	}
	expect := func(want string, rows ...[2]int) {
		t.Helper()
		got := ""
		if f := h.judgeAll(h.acknowledged(), rows); f != nil {
			got = f.kind
		}
		if got != want {
			t.Errorf("%v is judged %q, want %q", rows, got, want)
		}
	}
	written(1, 10)
	written(1, 11)
	written(2, 20)
	written(2, absent)
	h.begin(1, 12, 0)
	expect("", [2]int{1, 11})
	expect("", [2]int{1, 12})
	expect(lost, [2]int{1, 10})
	expect(lost)
	expect(back, [2]int{1, 11}, [2]int{2, 20})
	expect(back, [2]int{1, 11}, [2]int{3, 30})

	saved := h.save()
	written(1, 13)
	h.empty(0, true)
	expect("")
	expect(back, [2]int{1, 13})
	h.restore(saved)
	expect("", [2]int{1, 11})
	expect(lost, [2]int{1, 13})
	expect(lost)

	durable := h.acknowledged()
	written(1, 14)
	written(4, 40)
	h.doubt(durable)
	expect("", [2]int{1, 11})
	expect("", [2]int{1, 14}, [2]int{4, 40})
	expect(lost, [2]int{4, 40})

	h = newHistory("counters")
	h.raise(1, 1)()
	h.raise(1, 1)
	h.raise(1, 1)
	h.withdraw(1, 1)
	expect(lost)
	expect("", [2]int{1, 1})
	expect("", [2]int{1, 2})
	expect(back, [2]int{1, 3})
	h.empty(0, true)
	expect(back, [2]int{1, 1})
}
