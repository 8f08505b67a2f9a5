package config

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// propertyBlanks are white space in a .properties file.
const propertyBlanks = " \t\f"

// This function reads a Java .properties file, and passes each setting with its line number to the callback "with". A file that is not
// valid UTF-8 is read as Latin-1. White space around values is removed. If the file is missing, the error is os.ErrNotExist. Source:
// java.util.Properties.load.
func properties(path string, with func(line int, key, value string) error) error {
	text, err := readFile(path)
	if err != nil {
		return err
	}
	if !utf8.Valid(text) {
		runes := sliceutil.Map(text, func(b byte) rune { return rune(b) })
		text = []byte(string(runes))
	}
	lines := strings.Split(string(text), "\n")
	for i := 0; i < len(lines); i++ {
		first, line := i+1, strings.TrimLeft(lines[i], propertyBlanks)
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		var whole strings.Builder
		for ; continues(line) && i+1 < len(lines); i++ {
			whole.WriteString(line[:len(line)-1])
			line = strings.TrimLeft(lines[i+1], propertyBlanks)
		}
		key, value := splitProperty(whole.String() + line)
		key, keyErr := unescape(key)
		value, err := unescape(value)
		if err = errors.Join(keyErr, err); err != nil {
			return fmt.Errorf("%s:%d: %w", path, first, err)
		}
		if err := with(first, strings.TrimSpace(key), strings.TrimSpace(value)); err != nil {
			return err
		}
	}
	return nil
}

// This function reports whether a line ends with a backslash that is not escaped.
func continues(line string) bool { return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1 }

// splitProperty cuts a line at the first =, : or blank that is not escaped.
func splitProperty(line string) (key, value string) {
	end := 0
	for ; end < len(line) && strings.IndexByte("=:"+propertyBlanks, line[end]) < 0; end++ {
		if line[end] == '\\' && end+1 < len(line) {
			end++
		}
	}
	if value = strings.TrimLeft(line[end:], propertyBlanks); value != "" && (value[0] == '=' || value[0] == ':') {
		value = value[1:]
	}
	return line[:end], value
}

var propertyEscapes = map[uint16]uint16{'t': '\t', 'n': '\n', 'r': '\r', 'f': '\f'}

// unescape replaces the escape sequences in a key or value.
func unescape(s string) (string, error) {
	var out []uint16
	for in := utf16.Encode([]rune(s)); len(in) > 0; {
		switch {
		case in[0] != '\\':
			out, in = append(out, in[0]), in[1:]
		case len(in) == 1:
			in = nil
		case in[1] == 'u':
			unit, err := strconv.ParseUint(string(utf16.Decode(in[2:min(6, len(in))])), 16, 16)
			if err != nil || len(in) < 6 {
				return "", errors.New(`\u needs four hexadecimal digits; write a backslash as \\`)
			}
			out, in = append(out, uint16(unit)), in[6:]
		case propertyEscapes[in[1]] != 0:
			out, in = append(out, propertyEscapes[in[1]]), in[2:]
		default:
			out, in = append(out, in[1]), in[2:]
		}
	}
	return string(utf16.Decode(out)), nil
}
