package fastlz4

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/pierrec/lz4/v4"
)

// TestLZ4 compresses chunks of all kinds and decompresses them with the LZ4 library.
func TestLZ4(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 3000 {
		chunk := make([]byte, 1+r.IntN(1<<(1+r.IntN(16))))
		for i := 0; i < len(chunk); {
			n := min(1+r.IntN(1<<r.IntN(14)), len(chunk)-i)
			switch r.IntN(3) {
			case 0:
				for j := range chunk[i : i+n] {
					chunk[i+j] = byte(r.Uint32())
				}
			case 1:
				for from, j := r.IntN(i+1), 0; j < n; j++ {
					chunk[i+j] = chunk[from+j]
				}
			}
			i += n
		}
		checkLZ4(t, chunk)
	}
	checkLZ4(t, bytes.Repeat([]byte("longest!"), MaxChunk/8))
}

func FuzzLZ4(f *testing.F) {
	f.Add([]byte("a long text a long text a long text a long text a long text"))
	f.Fuzz(func(t *testing.T, chunk []byte) {
		if len(chunk) > 0 && len(chunk) <= MaxChunk {
			checkLZ4(t, chunk)
		}
	})
}

func checkLZ4(t *testing.T, chunk []byte) {
	t.Helper()
	payload := AppendBlock(nil, chunk)
	if most := len(chunk) + len(chunk)/255 + 16; len(payload) > most {
		t.Errorf("%d bytes become %d", len(chunk), len(payload))
	}
	got := make([]byte, len(chunk))
	if n, err := lz4.UncompressBlock(payload, got); err != nil || n != len(chunk) || !bytes.Equal(got, chunk) {
		t.Fatalf("a chunk of %d bytes does not come back: %v", len(chunk), err)
	}
	// Cassandra's decompressor, unlike this library, relies on the rules for the end of a block.
	if start, end := lastMatch(payload); end > 0 && (start > len(chunk)-lz4Tail || end > len(chunk)-lz4Literals) {
		t.Errorf("a chunk of %d bytes has a match from %d to %d", len(chunk), start, end)
	}
}

// lastMatch returns the position of the last match of a valid LZ4 block in the uncompressed data, or zeros.
func lastMatch(b []byte) (start, end int) {
	length := func(n int) int {
		for more := n == lz4Full; more; b = b[1:] {
			n, more = n+int(b[0]), b[0] == 0xff
		}
		return n
	}
	for {
		token := int(b[0])
		b = b[1:]
		literals := length(token >> 4)
		if literals == len(b) {
			return start, end
		}
		b, start = b[literals+2:], end+literals
		end = start + lz4MinMatch + length(token&lz4Full)
	}
}
