package keylock

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// TestSet checks the time limit and the first-in, first-out order.
func TestSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all Set[string]
		end, ok := all.TryTake("k")
		if !ok {
			t.Fatal("nobody is there, and it waits")
		}
		begun := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := all.Take(ctx, "k"); err == nil || time.Since(begun) != time.Second {
			t.Errorf("%v after %v", err, time.Since(begun))
		}
		endOther, err := all.Take(ctx, "other")
		if err != nil {
			t.Fatal("a free key is refused:", err)
		}
		endOther()
		order := make(chan int, 3)
		for i := range 3 {
			go func() {
				if end, err := all.Take(t.Context(), "k"); err == nil {
					order <- i
					end()
				}
			}()
			synctest.Wait()
		}
		end()
		for i := range 3 {
			if got := <-order; got != i {
				t.Errorf("%d comes in the place of %d", got, i)
			}
		}
		synctest.Wait()
		if len(all.locks) > 0 {
			t.Errorf("%d keys are kept that nobody is at", len(all.locks))
		}
	})
}
