package vector

// available returns the kernels that this processor can run. Every arm64 processor has NEON.
func available() []*kernels {
	return []*kernels{{"NEON", 4, dotNEON, distanceNEON, cosineNEON, codesNEON, nil, nil}}
}

//go:noescape
func dotNEON(a, b *float32, n int) float32

//go:noescape
func distanceNEON(a, b *float32, n int) float32

//go:noescape
func cosineNEON(a, b *float32, n int) (dot, aa, bb float32)

//go:noescape
func codesNEON(a, b *int8, n int) uint32
