// Package textfile reads text files in the forms in which editors save them. A file may have a byte order mark, may be in UTF-16 or
// UTF-32, and may have CRLF or CR as line ends. Any other text is assumed to be UTF-8, and is not checked.
package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf16"
	"unicode/utf8"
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
func NewReader(r io.Reader) io.Reader { return &reader{in: bufio.NewReader(r)} }

type reader struct {
	in        *bufio.Reader
	unit      int // bytes in a code unit; 0 before the first Read
	bigEndian bool
	decoded   bytes.Buffer
	err       error
}

// Read implements io.Reader.
func (r *reader) Read(p []byte) (int, error) {
	if r.unit == 0 {
		r.detect()
	}
	if r.unit == 1 {
		return r.in.Read(p)
	}
	for r.err == nil && r.decoded.Len() < len(p) && (r.decoded.Len() == 0 || r.in.Buffered() > 0) {
		var c rune
		if c, r.err = r.next(); r.err == nil {
			r.decoded.WriteRune(c)
		}
	}
	if r.decoded.Len() == 0 {
		return 0, r.err
	}
	return r.decoded.Read(p)
}

// detect determines the encoding and skips the byte order mark. It waits for no more bytes than it needs, because the input may be a pipe.
func (r *reader) detect() {
	r.unit = 1
	head, _ := r.in.Peek(2) // Read gets the same error again
	if len(head) < 2 {
		return
	}
	skip := func(mark string) bool {
		if string(head) != mark[:2] {
			return false
		}
		if all, _ := r.in.Peek(len(mark)); string(all) != mark {
			return false
		}
		_, _ = r.in.Discard(len(mark))
		return true
	}
	head = bytes.Clone(head)
	switch {
	case skip("\xef\xbb\xbf"):
	case skip("\xff\xfe\x00\x00"):
		r.unit = 4
	case skip("\x00\x00\xfe\xff"):
		r.unit, r.bigEndian = 4, true
	case skip("\xff\xfe"), head[0] != 0 && head[1] == 0:
		r.unit = 2
	case skip("\xfe\xff"), head[0] == 0 && head[1] != 0:
		r.unit, r.bigEndian = 2, true
	}
}

// next decodes one character of UTF-16 or UTF-32.
func (r *reader) next() (rune, error) {
	c, err := r.codeUnit()
	if err == nil && r.unit == 2 && utf16.IsSurrogate(c) {
		// If no second code unit follows, the surrogate pair is invalid.
		low, _ := r.codeUnit()
		if c = utf16.DecodeRune(c, low); c == utf8.RuneError {
			return 0, r.damaged()
		}
	}
	if err == nil && !utf8.ValidRune(c) {
		return 0, r.damaged()
	}
	return c, err
}

func (r *reader) codeUnit() (c rune, err error) {
	for i := range r.unit {
		b, err := r.in.ReadByte()
		if i > 0 && errors.Is(err, io.EOF) {
			err = r.damaged()
		}
		if err != nil {
			return 0, err
		}
		if r.bigEndian {
			c = c<<8 | rune(b)
		} else {
			c |= rune(b) << (8 * i)
		}
	}
	return c, nil
}

func (r *reader) damaged() error {
	return fmt.Errorf("the text begins as UTF-%d, but is damaged or cut off", 8*r.unit)
}
