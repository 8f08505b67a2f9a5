package vfs

import (
	"errors"
	"io"
	"testing"
)

// TestTogether makes two calls that wait for each other, and expects both errors.
func TestTogether(t *testing.T) {
	meet := make(chan error)
	err := OS{}.Together(func() error { meet <- io.EOF; return io.ErrShortWrite }, func() error { return <-meet })
	if !errors.Is(err, io.EOF) || !errors.Is(err, io.ErrShortWrite) {
		t.Errorf("got %v", err)
	}
}
