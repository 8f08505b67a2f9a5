package csvtext

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"
)

func TestDamagedCharactersAreInvalid(t *testing.T) {
	for _, c := range []struct{ encoding, file, want string }{ // "want" is empty for a damaged file
		{"utf8", "\xff\xfea\x00\x3d\xd8\x00\xde\xfd\xff", "a😀\ufffd"},
		{"utf8", "\xfe\xff\x00a\xff\xfd", "a\ufffd"},
		{"utf8", "\ufeffa\ufffd", "a\ufffd"},
		{"utf8", "\xff\xfea\x00\x3d\xd8c\x00", ""},
		{"utf8", "\xfe\xff\xde\x00\x00c", ""},
		{"utf8", "\xff\xfea\x00b", ""},
		{"utf16le", "a\x00\xfd\xff", "a\ufffd"},
		{"utf16le", "a\x00\x3d\xd8", ""},
		{"utf8sig", "a\ufffd", "a\ufffd"},
		{"utf8sig", "a\xe9", ""},
		{"cp1252", "a\xe9", "aé"},
		{"cp1252", "a\x81", ""},
	} {
		e, _ := Encoding(c.encoding)
		for _, file := range []io.Reader{strings.NewReader(c.file), iotest.OneByteReader(strings.NewReader(c.file))} {
			got, err := io.ReadAll(Decode(file, e))
			if !utf8.Valid(got) {
				got = nil
			}
			if string(got) != c.want || err != nil {
				t.Errorf("%q in %s is read as %q, %v", c.file, c.encoding, got, err)
			}
		}
	}
}
