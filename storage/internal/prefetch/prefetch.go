// Package prefetch loads memory into the processor's cache before it is used.
//
// A lookup in a large table spends most of its time on cache misses, one after the other. If the memory is prefetched, the misses overlap
// and take about the time of one. Go has no prefetch instruction of its own.
package prefetch

import "unsafe"

const lineSize = 64

// At prefetches the memory of *p into the processor's cache.
func At[T any](p *T) { All(unsafe.Slice(p, 1)) }

// All prefetches the memory of a short slice into the processor's cache.
func All[T any](s []T) {
	if len(s) > 0 {
		p := unsafe.Pointer(&s[0])
		lines(p, int((uintptr(p)%lineSize+uintptr(len(s))*unsafe.Sizeof(s[0])+lineSize-1)/lineSize))
	}
}
