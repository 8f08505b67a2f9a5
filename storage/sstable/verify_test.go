package sstable

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

// TestGoldenVerify checks that Verify accepts the tables that Cassandra wrote.
func TestGoldenVerify(t *testing.T) {
	for _, g := range goldens(t) {
		if err := g.open(t).Verify(); err != nil {
			t.Errorf("%s: %v", g, err)
		}
	}
}

// TestVerifyStops ends the work at its first, a middle and its last step.
func TestVerifyStops(t *testing.T) {
	r, steps := golden{"testdata/nb/plain", Descriptor{"nb", "1", "big"}}.open(t), 0
	if err := r.VerifyUntil(func() error { steps++; return nil }); err != nil || int64(steps) < r.Statistics().Stats.Rows {
		t.Fatalf("%v after %d steps", err, steps)
	}
	left := errors.New("the caller has left")
	for _, n := range []int{1, steps / 2, steps} {
		err := r.VerifyUntil(func() error {
			if n--; n > 0 {
				return nil
			}
			return left
		})
		if !errors.Is(err, left) || errors.Is(err, ErrCorrupt) || n != 0 {
			t.Errorf("%v, %d steps too late", err, -n)
		}
	}
}

// TestSpoilt reads tables with a truncated Summary.db or Filter.db. All data must be readable, and Spoilt must report
// the damage.
func TestSpoilt(t *testing.T) {
	g := golden{"testdata/nb/plain", Descriptor{"nb", "1", "big"}}
	want, err := try(inMemory(t, g.load(t)), g.desc)
	if err != nil || g.open(t).Spoilt() != nil {
		t.Fatal(err, g.open(t).Spoilt())
	}
	for _, c := range []string{CompSummary, CompFilter} {
		files := g.load(t)
		files[g.desc.File(c)] = files[g.desc.File(c)][:9]
		fs := inMemory(t, files)
		if got, err := try(fs, g.desc); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %v, %d bytes of %d", c, err, len(got), len(want))
		}
		r, err := Open(fs, "d", g.desc)
		if err != nil {
			t.Fatal(err)
		}
		if !errors.Is(r.Spoilt(), ErrCorrupt) || !strings.Contains(r.Spoilt().Error(), c) {
			t.Errorf("%s: %v", c, r.Spoilt())
		}
		r.Close()
	}
}
