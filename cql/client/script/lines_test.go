package script

import (
	"errors"
	"io"
	"strings"
	"testing"
)

// TestLongLines puts each kind of line ending around the end of a piece.
func TestLongLines(t *testing.T) {
	for _, ending := range []string{"\n", "\r", "\r\n"} {
		for _, n := range []int{linePiece - 2, linePiece - 1, linePiece, linePiece + 1, 2*linePiece - 1, 2 * linePiece, 5 * linePiece} {
			long := strings.Repeat("x", n)
			want := []string{long + ending, "short" + ending, long}
			lines := NewLines(strings.NewReader(strings.Join(want, "")))
			for _, line := range append(want, "") {
				if got, err := lines.Next(); got != line || errors.Is(err, io.EOF) != (line == "") {
					t.Fatalf("%d bytes and %q: a line has %d bytes, want %d: %v", n, ending, len(got), len(line), err)
				}
			}
		}
	}
}
