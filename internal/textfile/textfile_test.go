package textfile

import (
	"bytes"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
)

func TestDecode(t *testing.T) {
	text := strings.Repeat("a: café 😀\n\nb\n", 1000)
	for _, e := range []encoding.Encoding{
		unicode.UTF8, unicode.UTF8BOM,
		unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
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
	for file, want := range map[string]string{
		"": "", "a": "a", "caf\xe9": "caf\xe9", "\xef\xbb\xbfcaf\xe9": "caf\xe9", "a\x00b\x00": "a\x00b\x00", "\xff\xfea\x00b": "a\ufffd",
	} {
		if got, err := Decode([]byte(file)); string(got) != want || err != nil {
			t.Errorf("%q is read as %q, %v", file, got, err)
		}
	}
}
