package vfs

import (
	"bytes"
	"errors"
	"testing"
)

// TestCopyFile copies files of sizes around copyStep.
func TestCopyFile(t *testing.T) {
	fs := NewMem()
	for _, size := range []int{0, 1, copyStep - 1, copyStep, copyStep + 1} {
		b := bytes.Repeat([]byte{7, 1, 3}, size/3+1)[:size]
		if err := errors.Join(WriteFile(fs, "/a", b), CopyFile(t.Context(), fs, "/a", "/b")); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadFile(fs, "/b", int64(size)); err != nil || !bytes.Equal(got, b) {
			t.Errorf("%d bytes: %d, %v", size, len(got), err)
		}
	}
}
