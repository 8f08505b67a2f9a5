package display

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mattn/go-runewidth"
)

// Color is the escape sequence that begins a colour.
type Color string

// cqlsh's colours.
const (
	Red         Color = "\x1b[0;1;31m"
	green       Color = "\x1b[0;1;32m"
	Yellow      Color = "\x1b[0;1;33m"
	Blue        Color = "\x1b[0;1;34m"
	Magenta     Color = "\x1b[0;1;35m"
	Cyan        Color = "\x1b[0;1;36m"
	White       Color = "\x1b[0;1;37m"
	darkMagenta Color = "\x1b[0;35m"
	noColor     Color = "\x1b[0m"
)

// Paint returns s in a colour, if f has colours.
func (f *Format) Paint(c Color, s string) string { return string(f.paint(nil, c, s)) }

// Text formats s as cqlsh formats a value of type text, in the colour c.
func (f *Format) Text(c Color, s string) string { return string(f.text(nil, []byte(s), c, false)) }

func (f *Format) paint(dst []byte, c Color, s string) []byte {
	return f.reset(append(f.begin(dst, c), s...))
}

func (f *Format) begin(dst []byte, c Color) []byte {
	if f.Color {
		return append(dst, c...)
	}
	return dst
}

func (f *Format) reset(dst []byte) []byte { return f.begin(dst, noColor) }

// This method appends the text v. Control characters are escaped, so that data cannot steer the terminal. An escape sequence must not be
// mistaken for a backslash in the data. So escape sequences get their own colour. If colours are off, backslashes in the data are doubled
// instead.
func (f *Format) text(dst, v []byte, c Color, quoted bool) []byte {
	if quoted {
		v = fmt.Appendf(nil, "'%s'", bytes.ReplaceAll(v, []byte("'"), []byte("''")))
	}
	if f.Data {
		return append(dst, v...)
	}
	dst = f.begin(slices.Grow(dst, len(v)), c)
	for _, r := range string(v) {
		switch {
		case r == '\\' && !f.Color:
			dst = append(dst, `\\`...)
		case r < ' ' || r >= 0x7f && r <= 0xa0:
			dst = f.begin(appendEscape(f.begin(dst, darkMagenta), r), c)
		default:
			dst = utf8.AppendRune(dst, r)
		}
	}
	return f.reset(dst)
}

func appendEscape(dst []byte, r rune) []byte {
	switch i := strings.IndexRune("\t\n\r", r); {
	case i >= 0:
		return append(dst, '\\', "tnr"[i])
	case r <= 0xff:
		return fmt.Appendf(dst, `\x%02x`, r)
	case r <= 0xffff:
		return fmt.Appendf(dst, `\u%04x`, r)
	}
	return fmt.Appendf(dst, `\U%08x`, r)
}

// Quote returns s in quotes as Python's repr does, which is how cqlsh's messages name things.
func Quote(s string) string {
	quote := '\''
	if strings.Contains(s, "'") && !strings.Contains(s, `"`) {
		quote = '"'
	}
	out := []byte{byte(quote)}
	for _, r := range s {
		switch {
		case r == quote || r == '\\':
			out = append(out, '\\', byte(r))
		case unicode.IsPrint(r):
			out = utf8.AppendRune(out, r)
		default:
			out = appendEscape(out, r)
		}
	}
	return string(append(out, byte(quote)))
}

// widths measures the width of characters. It ignores the locale, so that a table has the same bytes everywhere.
var widths = runewidth.Condition{StrictEmojiNeutral: true}

// width returns how many terminal columns a cell occupies.
func width(cell string) (n int) {
	for cell != "" {
		var shown string
		shown, cell, _ = strings.Cut(cell, "\x1b")
		_, cell, _ = strings.Cut(cell, "m")
		n += widths.StringWidth(shown)
	}
	return n
}
