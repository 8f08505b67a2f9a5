package harness

import (
	"errors"
	"io"
	"slices"
	"testing"
	"time"
)

// observed is a test whose failures and skips are only noted.
type observed struct {
	testing.TB
	failed, skipped bool
}

func (o *observed) Failed() bool          { return o.failed }
func (o *observed) Fatalf(string, ...any) { o.failed = true }
func (o *observed) Skipf(string, ...any)  { o.skipped = true }

func TestTiersIncludeLowerOnes(t *testing.T) {
	for tier, want := range map[string]struct {
		skipsSecond, skipsThird bool
		limit                   time.Duration
	}{"1": {true, true, Patience}, "2": {false, true, Patience}, "3": {false, false, time.Second}} {
		t.Setenv(tierVariable, tier)
		second, third := &observed{TB: t}, &observed{TB: t}
		Tier2(second)
		Tier3(third)
		if limit := TimeLimit(time.Second); second.skipped != want.skipsSecond || third.skipped != want.skipsThird || limit != want.limit {
			t.Errorf("tier %s: got %v, %v and %v, want %+v", tier, second.skipped, third.skipped, limit, want)
		}
	}
}

func TestFailedSeedJoinsFixedOnes(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"TEST_SEED", "TEST_SEEDS", "HELENUS_SEED", "SIMULATOR_SEED", "SIMULATOR_SEEDS"} {
		t.Setenv(name, "")
	}
	expect := func(want ...uint64) {
		t.Helper()
		t.Setenv(tierVariable, "1")
		if got := slices.Collect(Seeds(t, 2)); !slices.Equal(got, want) {
			t.Errorf("got the seeds %v, want %v", got, want)
		}
	}
	expect(1, 2)

	t.Setenv(tierVariable, "3")
	night := &observed{TB: t}
	var drawn []uint64
	for seed := range Seeds(night, 5) {
		drawn = append(drawn, seed)
		night.failed = len(drawn) >= 2
	}
	if len(drawn) != 2 {
		t.Fatalf("the second seed has failed, and %v have run", drawn)
	}
	expect(drawn[1], 1, 2)

	t.Setenv("TEST_SEED", "7")
	expect(7)
	t.Setenv("SIMULATOR_SEEDS", "3")
	expect(7, 8, 9)
}

func TestAwait(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		took := Await(t, "a second passes", func() bool { return time.Since(Today) >= time.Second })
		if took < time.Second || took > 1100*time.Millisecond {
			t.Errorf("the wait for a second takes %v", took)
		}
		hanging := &observed{TB: t}
		if took := Await(hanging, "nothing", func() bool { return false }); !hanging.failed || took < Patience {
			t.Errorf("a wait in vain ends after %v, and fails the test: %v", took, hanging.failed)
		}
		if err := Poll(func() error { return io.EOF }); !errors.Is(err, io.EOF) {
			t.Errorf("the last error is %v", err)
		}
	})
}
