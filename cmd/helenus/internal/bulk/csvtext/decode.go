package csvtext

import (
	"bytes"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode returns the text of a file as UTF-8 without a byte order mark. If e is nil, the file is in UTF-8, or in UTF-16 with such a mark.
// Damaged characters become invalid UTF-8, so that the caller can reject their rows.
func Decode(file io.Reader, e encoding.Encoding) io.Reader {
	if e != nil {
		file = transform.NewReader(file, strictDecoder{e.NewDecoder()})
	}
	return transform.NewReader(file, strictDecoder{unicode.BOMOverride(transform.Nop)})
}

// strictDecoder wraps a decoder of x/text, all of which turn a damaged character into the valid U+FFFD.
type strictDecoder struct{ transform.Transformer }

// Transform implements transform.Transformer.
func (d strictDecoder) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	const replacement, invalid = "\ufffd", "\xff\xff\xff"
	nDst, nSrc, err = d.Transformer.Transform(dst, src, atEOF)
	text := dst[:nDst]
	if bytes.Contains(text, []byte(replacement)) && !spells(src[:nSrc], text) {
		copy(text, bytes.ReplaceAll(text, []byte(replacement), []byte(invalid)))
	}
	return nDst, nSrc, err
}

// spells reports whether some bytes end with a text in UTF-8 or UTF-16. A byte order mark may precede the text.
func spells(encoded, text []byte) bool {
	for _, e := range []encoding.Encoding{
		encoding.Nop, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
	} {
		if again, err := e.NewEncoder().Bytes(text); err == nil && bytes.HasSuffix(encoded, again) {
			return true
		}
	}
	return false
}
