package sstable

import (
	"bytes"
	"testing"

	"github.com/helenusdb/helenus/storage/internal/fastlz4"
)

// TestFastLZ4 compresses chunks on both sides of the length at which the LZ4 library takes over.
func TestFastLZ4(t *testing.T) {
	var l lz4Fast
	for _, size := range []int{1, fastlz4.MaxChunk, fastlz4.MaxChunk + 1, 2 * fastlz4.MaxChunk} {
		chunk := bytes.Repeat([]byte("some text"), size)[:size]
		payload, err := l.compress(nil, chunk)
		if err != nil {
			t.Fatal(err)
		}
		got := make([]byte, size)
		if err := (lz4Chunks{}).decompress(got, payload); err != nil || !bytes.Equal(got, chunk) {
			t.Errorf("a chunk of %d bytes does not come back: %v", size, err)
		}
	}
}
