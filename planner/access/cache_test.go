package access

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/auth"
)

func TestCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stored, wake := 1, make(chan struct{}, 1)
		var down error
		policy := auth.CachePolicy{Validity: 10 * time.Second, UpdateInterval: 2 * time.Second, MaxEntries: 3}
		c := newCache(policy, wake, func(context.Context, string) (*int, error) {
			v := stored
			time.Sleep(time.Millisecond)
			return &v, down
		})
		want := func(when string, n int) {
			t.Helper()
			if v, err := c.get(t.Context(), "a"); err != nil || *v != n {
				t.Fatalf("%s: %d, %v; want %d", when, *v, err, n)
			}
		}
		want("first", 1)
		stored = 2
		time.Sleep(3 * time.Second)
		c.refresh(t.Context())
		want("an unused entry is not updated", 1)
		<-wake
		c.refresh(t.Context())
		want("after the update", 2)

		stored, down = 3, errors.New("unavailable")
		time.Sleep(9 * time.Second)
		want("due", 2)
		c.refresh(t.Context())
		want("after a failed update", 2)
		time.Sleep(time.Second)
		if _, err := c.get(t.Context(), "a"); err == nil {
			t.Fatal("an expired entry is used")
		}

		down = nil
		go c.get(t.Context(), "a")
		synctest.Wait()
		stored = 4
		c.invalidate("a")
		time.Sleep(time.Second)
		want("a read from before an invalidation is not kept", 4)

		policy.ActiveUpdate = true
		c.setPolicy(policy)
		want("active", 4)
		stored = 5
		for began := time.Now(); time.Since(began) < policy.UpdateInterval; {
			time.Sleep(c.refresh(t.Context()))
		}
		want("an unused entry is updated", 5)

		for i := range 10 {
			c.get(t.Context(), strconv.Itoa(i))
		}
		if keys := c.keys(); len(keys) != 3 || !slices.Contains(keys, "9") {
			t.Errorf("the cache holds %q", keys)
		}
	})
}

// TestEarlyReload checks that a busy caller of getOrStale sees a change without ever waiting for a read.
func TestEarlyReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		c := newCache(auth.CachePolicy{Validity: 2 * time.Second, MaxEntries: 1}, make(chan struct{}, 1), func(context.Context, string) (*int, error) {
			time.Sleep(time.Millisecond)
			reads++
			return new(reads), nil
		})
		last := c.getOrStale("a", true)
		for range 40 {
			time.Sleep(100 * time.Millisecond)
			began := time.Now()
			if last = c.getOrStale("a", true); time.Since(began) > 0 {
				t.Fatal("the caller has waited")
			}
			c.refresh(t.Context())
		}
		if *last != 3 {
			t.Errorf("the caller sees read %d, want 3", *last)
		}
	})
}
