// Package prefetch asks the processor for memory ahead of its use.
//
// A lookup in a large table spends most of its time on cache misses, one after the other. Asked for together, they take
// about the time of one. Go has no such instruction of its own.
package prefetch

import "unsafe"

const lineSize = 64

// At asks for the memory of *p.
func At[T any](p *T) { All(unsafe.Slice(p, 1)) }

// All asks for the memory of a short slice.
func All[T any](s []T) {
	if len(s) > 0 {
		p := unsafe.Pointer(&s[0])
		lines(p, int((uintptr(p)%lineSize+uintptr(len(s))*unsafe.Sizeof(s[0])+lineSize-1)/lineSize))
	}
}
