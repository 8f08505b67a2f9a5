package vector

import "golang.org/x/sys/cpu"

// available returns the kernels that this processor can run, the fastest first.
func available() (list []*kernels) {
	if !cpu.X86.HasAVX2 || !cpu.X86.HasFMA {
		return nil
	}
	if cpu.X86.HasAVX512F {
		list = append(list, &kernels{"AVX-512", 16, dotAVX512, distanceAVX512, cosineAVX512, codesAVX2, farAVX2, eachAVX2})
	}
	return append(list, &kernels{"AVX2", 8, dotAVX2, distanceAVX2, cosineAVX2, codesAVX2, farAVX2, eachAVX2})
}

//go:noescape
func dotAVX2(a, b *float32, n int) float32

//go:noescape
func distanceAVX2(a, b *float32, n int) float32

//go:noescape
func cosineAVX2(a, b *float32, n int) (dot, aa, bb float32)

//go:noescape
func codesAVX2(a, b *int8, n int) uint32

//go:noescape
func farAVX2(a, b *int8, n, count int, limit uint32) int

//go:noescape
func eachAVX2(a *int8, list *[]byte, n, count int, out *float32)

//go:noescape
func dotAVX512(a, b *float32, n int) float32

//go:noescape
func distanceAVX512(a, b *float32, n int) float32

//go:noescape
func cosineAVX512(a, b *float32, n int) (dot, aa, bb float32)
