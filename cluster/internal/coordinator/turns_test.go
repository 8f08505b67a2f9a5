package coordinator

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestTurns checks the time limit and the first-in, first-out order.
func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all turns
		end, ok := all.take("k", bubbleClock{}, time.Second)
		if !ok {
			t.Fatal("nobody is there, and it waits")
		}
		begun := time.Now()
		if _, ok := all.take("k", bubbleClock{}, time.Second); ok || time.Since(begun) != time.Second {
			t.Errorf("%v after %v", ok, time.Since(begun))
		}
		order := make(chan int, 3)
		for i := range 3 {
			go func() {
				if end, ok := all.take("k", bubbleClock{}, time.Second); ok {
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
		if len(all.at) > 0 {
			t.Errorf("%d keys are kept that nobody is at", len(all.at))
		}
	})
}
