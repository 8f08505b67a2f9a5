package vector

import "unsafe"

// plain holds the kernels in pure Go. They run on every processor, and the other kernels are checked against them.
var plain = &kernels{
	name: "plain", lanes: 1,
	dot:      func(a, b *float32, n int) float32 { return plainDot(unsafe.Slice(a, n), unsafe.Slice(b, n)) },
	distance: func(a, b *float32, n int) float32 { return plainDistance(unsafe.Slice(a, n), unsafe.Slice(b, n)) },
	cosine: func(a, b *float32, n int) (dot, aa, bb float32) {
		return plainCosine(unsafe.Slice(a, n), unsafe.Slice(b, n))
	},
	codes: func(a, b *int8, n int) uint32 { return plainCodes(unsafe.Slice(a, n), unsafe.Slice(b, n)) },
}

func plainDot(a, b []float32) (sum float32) {
	for i, x := range a {
		sum += x * b[i]
	}
	return sum
}

func plainDistance(a, b []float32) (sum float32) {
	for i, x := range a {
		sum += (x - b[i]) * (x - b[i])
	}
	return sum
}

func plainCosine(a, b []float32) (dot, aa, bb float32) {
	for i, x := range a {
		dot, aa, bb = dot+x*b[i], aa+x*x, bb+b[i]*b[i]
	}
	return dot, aa, bb
}

func plainCodes(a, b []int8) (sum uint32) {
	for i, x := range a {
		d := int32(x) - int32(b[i])
		sum += uint32(d * d)
	}
	return sum
}
