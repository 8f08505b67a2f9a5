package script

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"github.com/helenusdb/helenus/internal/textfile"
)

// Lines reads a script line by line, in any encoding that package textfile detects. Each line keeps its ending (LF, CRLF or CR), because
// inside a CQL string the ending is data.
type Lines struct{ scanner *bufio.Scanner }

// NewLines returns the lines of r.
func NewLines(r io.Reader) Lines {
	s := bufio.NewScanner(textfile.NewReader(r))
	s.Buffer(make([]byte, 64<<10), MaxBytes)
	searched := 0 // how many bytes are known to have no line ending, so that a long line is not searched again
	s.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		end := len(data)
		if n := bytes.IndexAny(data[searched:], "\r\n"); n >= 0 {
			end = searched + n
		}
		switch rest := data[end:]; {
		case len(data) == 0, !atEOF && (len(rest) == 0 || string(rest) == "\r"):
			searched = end
			return 0, nil, nil
		case bytes.HasPrefix(rest, []byte("\r\n")):
			end += 2
		case len(rest) > 0:
			end++
		}
		searched = 0
		return end, data[:end], nil
	})
	return Lines{s}
}

// Next returns the next line, or io.EOF after the last.
func (l Lines) Next() (string, error) {
	more := l.scanner.Scan()
	switch err := l.scanner.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return "", ErrTooLong
	case err != nil: // the line may be cut off
		return "", err
	case !more:
		return "", io.EOF
	}
	return l.scanner.Text(), nil
}
