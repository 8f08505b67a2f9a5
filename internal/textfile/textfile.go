// Package textfile reads text files in the forms in which editors save them. A file may have a byte order mark, may be in UTF-16 with such
// a mark, and may have CRLF or CR as line ends. Any other text is assumed to be UTF-8, and is not checked.
package textfile

import (
	"bytes"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode returns a file's text as UTF-8 without a byte order mark, with LF as every line end.
func Decode(file []byte) ([]byte, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(file)))
	if err != nil {
		return nil, err
	}
	return bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n")), nil
}

// NewReader returns the text of r as UTF-8 without a byte order mark. Line ends stay as they are, because in a CSV
// field or a CQL string they are data.
func NewReader(r io.Reader) io.Reader {
	// Unlike a decoder of UTF-8, Nop leaves invalid bytes as they are, so that a caller can refuse them.
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}
