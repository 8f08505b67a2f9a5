package csvtext

import (
	"fmt"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// latinParts maps the number in an encoding name such as latin9 to the number of the matching part of ISO 8859.
var latinParts = map[string]string{"1": "1", "2": "2", "3": "3", "4": "4", "5": "9", "6": "10", "7": "13", "8": "14", "9": "15", "10": "16"}

// Encoding returns the encoding that has the given name in Python. The result is nil for UTF-8.
func Encoding(text string) (_ encoding.Encoding, found bool) {
	squeeze := strings.NewReplacer("-", "", "_", "", " ", "")
	name := squeeze.Replace(strings.ToLower(text))
	switch name {
	case "utf8", "u8", "utf", "cp65001", "ascii", "usascii":
		return nil, true
	case "utf8sig":
		return unicode.UTF8BOM, true
	case "utf16":
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), true
	case "utf16le":
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), true
	case "utf16be":
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), true
	case "latin", "8859", "cp819":
		return charmap.ISO8859_1, true
	case "macroman":
		return charmap.Macintosh, true
	}
	if part, ok := latinParts[strings.TrimPrefix(strings.TrimPrefix(name, "l"), "atin")]; ok && name[0] == 'l' {
		name = "iso8859" + part
	}
	for _, e := range charmap.All {
		known := squeeze.Replace(strings.ToLower(fmt.Sprint(e)))
		if page, ok := strings.CutPrefix(name, "cp"); known == name || ok && known == "windows"+page || known == "ibmcodepage"+strings.TrimPrefix(page, "ibm") {
			return e, true
		}
	}
	return nil, false
}
