package textfile

import (
	"bytes"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

func TestDecode(t *testing.T) {
	text := strings.Repeat("a: café 😀\n\nb\n", 1000)
	for _, e := range []encoding.Encoding{
		unicode.UTF8, unicode.UTF8BOM,
		unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
		unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
		utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), utf32.UTF32(utf32.BigEndian, utf32.UseBOM),
	} {
		for _, end := range []string{"\n", "\r\n", "\r"} {
			saved := []byte(strings.ReplaceAll(text, "\n", end))
			file, err := e.NewEncoder().Bytes(saved)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := Decode(file); string(got) != text || err != nil {
				t.Errorf("%v with %q: %.30q, %v", e, end, got, err)
			}
			if err := iotest.TestReader(NewReader(iotest.OneByteReader(bytes.NewReader(file))), saved); err != nil {
				t.Errorf("%v with %q: %.200v", e, end, err)
			}
		}
	}
	for _, file := range []string{"\xff\xfea\x00b", "\xff\xfe\x00\xd8", "\xfe\xff\xd8\x00\x00a", "\xff\xfe\x00\x00\xff\xff\xff\xff"} {
		if got, err := Decode([]byte(file)); err == nil {
			t.Errorf("%q is read as %q", file, got)
		}
	}
}
