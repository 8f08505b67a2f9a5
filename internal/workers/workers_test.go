package workers

import (
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// deep uses n times 128 bytes of stack.
//
//go:noinline
func deep(n int) byte {
	var room [128]byte
	if n > 0 {
		room[n%128] = deep(n - 1)
	}
	return room[n%64] + 1
}

// onePart is a Pool as a small machine uses it.
type onePart struct{ Pool }

func (p *onePart) Go(f func()) { p.parts[0].start(f, &p.running) }

// TestReuse checks that goroutines are reused, and stopped when they are no longer needed.
func TestReuse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c onePart
		var wg sync.WaitGroup
		for range 100 {
			wg.Add(1)
			c.Go(wg.Done)
			synctest.Wait()
		}
		if n := poolGoroutines(); n != 1 {
			t.Errorf("%d goroutines for sequential calls", n)
		}
		hold := make(chan struct{})
		for range 10 {
			wg.Add(1)
			c.Go(func() { <-hold; wg.Done() })
		}
		close(hold)
		wg.Wait()
		synctest.Wait()
		if n := poolGoroutines(); n != 10 {
			t.Errorf("%d goroutines for ten calls at once", n)
		}
		for range 4 { // one is always in use
			wg.Add(1)
			c.Go(wg.Done)
			time.Sleep(restTime * 3 / 4)
		}
		synctest.Wait()
		if n := poolGoroutines(); n != 1 {
			t.Errorf("%d goroutines when one is enough", n)
		}
		time.Sleep(3 * restTime)
		synctest.Wait()
		if n := poolGoroutines(); n != 0 {
			t.Errorf("%d goroutines when nothing happens", n)
		}
		c.Close()
	})
}

// TestClose checks that Close waits for running functions and leaves no goroutine. synctest.Test fails if one is left.
func TestClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Pool
		ended := false
		c.Go(func() {})
		synctest.Wait()
		c.Go(func() { time.Sleep(time.Minute); ended = true })
		c.Go(func() {})
		synctest.Wait()
		c.Close()
		if !ended {
			t.Error("Close has returned before a function ended")
		}
	})
}

// BenchmarkGo compares the pool with new goroutines, for functions that need 8 KiB of stack.
func BenchmarkGo(b *testing.B) {
	var c Pool
	defer c.Close()
	for name, start := range map[string]func(func()){"pool": c.Go, "go": func(f func()) { go f() }} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			done := make(chan struct{})
			f := func() { deep(50); done <- struct{}{} }
			for b.Loop() {
				start(f)
				<-done
			}
		})
	}
}

// poolGoroutines counts the goroutines of all pools. runtime.NumGoroutine would also count those of an earlier test that are just ending.
func poolGoroutines() int {
	stacks := make([]byte, 1<<20)
	return strings.Count(string(stacks[:runtime.Stack(stacks, true)]), "(*part).work(")
}
