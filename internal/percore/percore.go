// Package percore has counters and a lock that many cores can use at once. When all cores change the same word, they must pass its cache
// line from core to core, and that limits a large machine to a few million changes a second. So these types give each core its own word.
//
// The package imports nothing of this module.
package percore

import (
	"runtime"
	"sync/atomic"
	_ "unsafe" // go:linkname needs this import
)

// The constant "cells" limits how many words one value is spread over, so that the value's memory does not grow with the number of cores.
// Each of these words has a cache line to itself.
const (
	cells     = 32
	cacheLine = 64
)

var cores = runtime.GOMAXPROCS(0)

// Cores returns the number of cores that the process could use when it started.
func Cores() int { return cores }

// Index returns the number of the core that runs the caller, as Go's scheduler counts cores. The goroutine can move to another core at any
// time, so the number is only a hint.
func Index() int {
	i := procPin()
	procUnpin()
	return i
}

// Go keeps these two functions open to other modules: see go.dev/issue/67401.
//
//go:linkname procPin runtime.procPin
func procPin() int

//go:linkname procUnpin runtime.procUnpin
func procUnpin()

// TryAdd adds n to a word, and returns the new value. It gives up after three failed compare-and-swap attempts, and then returns false and
// adds nothing. That happens only to a word that many cores change all the time.
func TryAdd(word *atomic.Int64, n int64) (sum int64, ok bool) {
	for range 3 {
		if old := word.Load(); word.CompareAndSwap(old, old+n) {
			return old + n, true
		}
	}
	return 0, false
}
