package function

import (
	"math"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// similarityFactories returns the functions that compare two float vectors of equal length. Results are scaled as in
// Lucene. Source: VectorFcts.
func similarityFactories() map[string]*factory {
	isFloats := func(t *types.Type) bool { return t.Kind == types.Vector && t.Elems[0].Kind == types.Float }
	of := func(zeros bool, f func(a, b []byte) float32) *factory {
		first := param{name: "vector<float, n>", want: "a float vector argument", sameAs: 1, vectorOf: types.TFloat, accepts: isFloats}
		second := first
		second.sameAs = 0
		return &factory{params: []param{first, second}, make: func(name string, args []*types.Type, _ *types.Type) (*Function, error) {
			if args[0].Dim != args[1].Dim {
				return nil, cql.Invalidf("All arguments must have the same vector dimensions")
			}
			return scalar(name, args, types.TFloat, func(values [][]byte) ([]byte, error) {
				a, b := values[0], values[1]
				if !zeros && (allZero(a) || allZero(b)) {
					return nil, cql.Invalidf("Function system.%s doesn't support all-zero vectors.", name)
				}
				return types.AppendFloat32(nil, f(a, b)), nil
			}), nil
		}}
	}
	return map[string]*factory{
		"similarity_cosine":      of(false, cosine),
		"similarity_euclidean":   of(true, euclidean),
		"similarity_dot_product": of(true, dotProduct),
	}
}

// Similarity returns a similarity function for vectors of floats. The parameter "name" is the suffix of the CQL function's name: "cosine",
// "euclidean" or "dot_product".
func Similarity(name string) func(a, b []byte) float32 {
	return map[string]func(a, b []byte) float32{"cosine": cosine, "euclidean": euclidean, "dot_product": dotProduct}[name]
}

// floatAt decodes the element at a byte offset of a vector.
func floatAt(v []byte, i int) float32 { return types.Float32(v[i : i+4 : i+4]) }

// allZero reports whether all elements are zero, so that v has no direction.
func allZero(v []byte) bool {
	for i := 0; i <= len(v)-4; i += 4 {
		if floatAt(v, i) != 0 {
			return false
		}
	}
	return true
}

// cosine returns (1 + cos) / 2.
func cosine(a, b []byte) float32 {
	var sum, normA, normB float32
	for i := 0; i <= len(a)-4; i += 4 {
		x, y := floatAt(a, i), floatAt(b, i)
		sum += x * y
		normA += x * x
		normB += y * y
	}
	cos := float32(float64(sum) / math.Sqrt(float64(normA)*float64(normB)))
	return (1 + cos) / 2
}

// euclidean returns 1 / (1 + d²).
func euclidean(a, b []byte) float32 {
	var sum float32
	for i := 0; i <= len(a)-4; i += 4 {
		d := floatAt(a, i) - floatAt(b, i)
		sum += d * d
	}
	return 1 / (1 + sum)
}

// dotProduct returns (1 + a·b) / 2.
func dotProduct(a, b []byte) float32 {
	var sum float32
	for i := 0; i <= len(a)-4; i += 4 {
		sum += floatAt(a, i) * floatAt(b, i)
	}
	return (1 + sum) / 2
}
