package script

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"strings"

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
	length := 0   // the bytes in earlier pieces of the current line
	s.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		end := len(data)
		if n := bytes.IndexAny(data[searched:], "\r\n"); n >= 0 {
			end = searched + n
		}
		switch rest := data[end:]; {
		case length+end >= MaxBytes:
			return 0, nil, ErrTooLong
		case len(rest) == 0 && end >= linePiece: // Next joins the pieces, so that the scanner's buffer need not grow to a whole line
			searched, length = 0, length+end
			return end, data, nil
		case len(data) == 0, !atEOF && (len(rest) == 0 || string(rest) == "\r"):
			searched = end
			return 0, nil, nil
		case bytes.HasPrefix(rest, []byte("\r\n")):
			end += 2
		case len(rest) > 0:
			end++
		}
		searched, length = 0, 0
		return end, data[:end], nil
	})
	return Lines{s}
}

// linePiece is the number of bytes from which a line is scanned in pieces.
const linePiece = 64 << 10

// Next returns the next line, or io.EOF after the last.
func (l Lines) Next() (string, error) {
	var pieces []string
	for {
		piece, err := l.piece()
		if err != nil && (pieces == nil || !errors.Is(err, io.EOF)) {
			return "", err
		}
		if pieces == nil && len(piece) < linePiece {
			return piece, nil
		}
		pieces = append(pieces, piece)
		if len(piece) < linePiece || strings.ContainsAny(piece[len(piece)-1:], "\r\n") {
			return strings.Join(pieces, ""), nil
		}
	}
}

// piece returns the rest of the current line, or at least linePiece bytes of it.
func (l Lines) piece() (string, error) {
	more := l.scanner.Scan()
	switch err := l.scanner.Err(); {
	case err != nil: // the line may be cut off
		return "", err
	case !more:
		return "", io.EOF
	}
	return l.scanner.Text(), nil
}
