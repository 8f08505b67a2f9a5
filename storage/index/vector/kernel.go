// Package vector finds the vectors that are nearest to a query. It has kernel functions that compare two vectors, a Set that is searched
// exactly, and a Graph over quantized vectors for large sets. It knows nothing of rows or files.
package vector

import (
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// kernels is a set of functions that compare the first n elements of two vectors. n must be a positive multiple of kernels.lanes. For
// quantized vectors, n must be a positive multiple of codeLanes instead.
type kernels struct {
	name     string
	lanes    int
	dot      func(a, b *float32, n int) float32
	distance func(a, b *float32, n int) float32
	cosine   func(a, b *float32, n int) (dot, aa, bb float32)
	codes    func(a, b *int8, n int) uint32
	// far implements Far for "count" codes, which must be positive. It may be nil.
	far func(a, b *int8, n, count int, limit uint32) int
	// each implements EachCode for "count" codes, which must be positive. It may be nil.
	each func(a *int8, list *[]byte, n, count int, out *float32)
}

const codeLanes = 32

// The variable "best" holds the fastest kernels that give correct results on this processor. No single test machine can run all kernels,
// so each process checks at startup the kernels that it could use.
var best = func() *kernels {
	list := append(available(), plain)
	return list[slices.IndexFunc(list, (*kernels).agree)]
}()

// agree reports whether these kernels give the same results as the pure Go kernels. It tests them on numbers that add up without rounding.
func (k *kernels) agree() bool {
	const n = 7 * codeLanes
	a, b, x, y := make([]float32, n), make([]float32, n), make([]int8, n), make([]int8, n)
	for i := range n {
		x[i], y[i] = int8(i*37), int8(i*i)
		a[i], b[i] = float32(x[i]), float32(y[i])
	}
	apart, list := plain.Codes(x, y), slices.Concat(y, y, x)
	var each [1]float32
	k.EachCode(each[:], x, [][]byte{sliceutil.Map(y, func(v int8) byte { return byte(v) })})
	return each[0] == float32(apart) && k.results(a, b) == plain.results(a, b) && k.Codes(x, y) == apart &&
		k.Far(x, list, apart) == 2 && k.Far(x, list, apart+1) == 0
}

func (k *kernels) results(a, b []float32) [5]float32 {
	dot, aa, bb := k.Cosine(a, b)
	return [...]float32{k.Dot(a, b), k.Distance(a, b), dot, aa, bb}
}

// Kernel returns the name of the instruction set that is used to compare vectors.
func Kernel() string { return best.name }

// Dot returns the dot product. b must be at least as long as a, here and in the other methods of kernels.
func (k *kernels) Dot(a, b []float32) (sum float32) {
	b = b[:len(a)]
	n := len(a) &^ (k.lanes - 1)
	if n > 0 {
		sum = k.dot(&a[0], &b[0], n)
	}
	return sum + plainDot(a[n:], b[n:])
}

// Distance returns the square of the Euclidean distance.
func (k *kernels) Distance(a, b []float32) (sum float32) {
	b = b[:len(a)]
	n := len(a) &^ (k.lanes - 1)
	if n > 0 {
		sum = k.distance(&a[0], &b[0], n)
	}
	return sum + plainDistance(a[n:], b[n:])
}

// Cosine returns the dot product and the squares of both lengths.
func (k *kernels) Cosine(a, b []float32) (dot, aa, bb float32) {
	b = b[:len(a)]
	n := len(a) &^ (k.lanes - 1)
	if n > 0 {
		dot, aa, bb = k.cosine(&a[0], &b[0], n)
	}
	x, y, z := plainCosine(a[n:], b[n:])
	return dot + x, aa + y, bb + z
}

// Codes returns the squared Euclidean distance of two quantized vectors, whose length is a positive multiple of codeLanes.
func (k *kernels) Codes(a, b []int8) uint32 { return k.codes(&a[0], &b[:len(a)][0], len(a)) }

// EachCode stores the squared distance from a to each code of a list in "out".
func (k *kernels) EachCode(out []float32, a []int8, list [][]byte) {
	out = out[:len(list)]
	for _, b := range list {
		_ = b[len(a)-1] // the assembler code checks no bounds
	}
	if k.each != nil && len(list) > 0 {
		k.each(&a[0], &list[0], len(a), len(list), &out[0])
		return
	}
	for i, b := range prefetched(list) {
		out[i] = float32(k.Codes(a, as[int8](b)))
	}
}

// Far returns how many of the codes at the start of a list have at least the squared distance "limit" from a. It may stop early.
func (k *kernels) Far(a, list []int8, limit uint32) (far int) {
	// The garbage collector has to wait for assembler code, so one call looks at a limited number of codes.
	count := min(len(list)/len(a), 4096)
	if k.far != nil && count > 0 {
		return k.far(&a[0], &list[0], len(a), count, limit)
	}
	for far < count && k.Codes(a, list[far*len(a):]) >= limit {
		far++
	}
	return far
}
