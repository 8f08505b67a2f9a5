package fastlz4

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pierrec/lz4/v4"
)

// chunkSize is the default of chunk_length_in_kb.
const chunkSize = 16 << 10

// sample returns 64 chunks of rows. Each row has a key, a timestamp, and a value from the given function.
func sample(appendValue func([]byte, *rand.Rand) []byte) [][]byte {
	const chunks = 64
	r := rand.New(rand.NewPCG(1, 1))
	var data []byte
	for i := uint64(0); len(data) < chunks*chunkSize; i++ {
		data = binary.BigEndian.AppendUint64(append(data, 0x24, 0), 1_700_000_000_000+1000*i)
		data = binary.AppendUvarint(data, 1000*i+r.Uint64N(1000))
		data = appendValue(append(data, 0x08), r)
	}
	return slices.Collect(slices.Chunk(data[:chunks*chunkSize], chunkSize))
}

// BenchmarkCompress compares the speed and the result's size with those of the LZ4 library.
func BenchmarkCompress(b *testing.B) {
	words := strings.Fields("the order of a customer was paid shipped returned and cancelled in London Paris Tokyo on Monday Friday")
	samples := []struct {
		name   string
		chunks [][]byte
	}{
		{"numbers", sample(func(dst []byte, r *rand.Rand) []byte { return binary.BigEndian.AppendUint64(dst, r.Uint64N(5000)) })},
		{"text", sample(func(dst []byte, r *rand.Rand) []byte {
			for range 20 {
				dst = append(append(dst, words[r.IntN(len(words))]...), ' ')
			}
			return dst
		})},
		{"random", sample(func(dst []byte, r *rand.Rand) []byte {
			for range 16 {
				dst = binary.BigEndian.AppendUint64(dst, r.Uint64())
			}
			return dst
		})},
	}
	var library lz4.Compressor
	dst := make([]byte, 2*chunkSize)
	encoders := []struct {
		name     string
		compress func(chunk []byte) (size int, err error)
	}{
		{"fastlz4", func(chunk []byte) (int, error) { return len(AppendBlock(dst[:0], chunk)), nil }},
		{"library", func(chunk []byte) (int, error) { return library.CompressBlock(chunk, dst) }},
	}
	for _, s := range samples {
		for _, e := range encoders {
			b.Run(s.name+"/"+e.name, func(b *testing.B) {
				b.ReportAllocs()
				b.SetBytes(chunkSize)
				total := 0
				for i := 0; b.Loop(); i++ {
					size, err := e.compress(s.chunks[i%len(s.chunks)])
					if err != nil {
						b.Fatal(err)
					}
					total += size
				}
				b.ReportMetric(float64(total)/float64(b.N*chunkSize), "size")
			})
		}
	}
}
