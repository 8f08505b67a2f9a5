package values

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
)

// flaw says how a part of a value differs from a good one.
type flaw int

// A short or a long part has one byte less or more if it is native, and otherwise one element.
const (
	good flaw = iota
	empty
	null
	short
	long
)

// value is a value of a type, in which at most one part has a flaw.
type value struct {
	of    *cqlType
	flaw  flaw
	items []*value
}

// goodValue returns a value without a flaw.
func goodValue(t *cqlType) *value {
	v := &value{of: t}
	for _, p := range t.parts {
		v.items = append(v.items, goodValue(p))
	}
	for t.kind == vector && len(v.items) < dimension {
		v.items = append(v.items, goodValue(t.parts[0]))
	}
	return v
}

// all returns the value and its parts at every level.
func (v *value) all() []*value {
	found := []*value{v}
	for _, item := range v.items {
		found = append(found, item.all()...)
	}
	return found
}

// elements returns the items of a compound value, as its flaw leaves them.
func (v *value) elements() []*value {
	entry := 1
	if v.of.kind == dict {
		entry = 2
	}
	switch v.flaw {
	case empty:
		return nil
	case short:
		return v.items[:len(v.items)-entry]
	case long:
		return append(v.items[:len(v.items):len(v.items)], v.items[:entry]...)
	}
	return v.items
}

// bytes returns the value as a driver would bind it, or nil for null.
func (v *value) bytes() []byte {
	out, _ := hex.AppendDecode([]byte{}, []byte(v.of.hex)) // the table of native types has only hexadecimal digits
	switch {
	case v.flaw == null:
		return nil
	case v.flaw == empty:
		return []byte{}
	case v.of.kind == "" && v.flaw == short:
		return out[:len(out)-1]
	case v.of.kind == "" && v.flaw == long:
		return append(out, 0)
	case v.of.kind == list || v.of.kind == set || v.of.kind == dict:
		out = binary.BigEndian.AppendUint32(out, uint32(len(v.elements())/len(v.of.parts)))
	}
	for _, item := range v.elements() {
		b := item.bytes()
		switch {
		case v.of.kind == vector && item.of.hasFixedLength():
		case v.of.kind == vector && len(b) < 128:
			out = append(out, byte(len(b)))
		case v.of.kind == vector:
			out = binary.BigEndian.AppendUint16(out, 0x8000|uint16(len(b)))
		case b == nil:
			out = append(out, 0xff, 0xff, 0xff, 0xff)
		default:
			out = binary.BigEndian.AppendUint32(out, uint32(len(b)))
		}
		out = append(out, b...)
	}
	return out
}

// bound returns the value as the directive "values" of a script has it.
func (v *value) bound() string {
	if v.flaw == null {
		return "null"
	}
	return fmt.Sprintf("0x%x", v.bytes())
}

// literal returns the value in CQL. The function "odd" may give another text for the part with the flaw, or else "".
func (v *value) literal(odd func(*value) string) string {
	switch {
	case v.flaw != good && odd(v) != "":
		return odd(v)
	case v.flaw == null:
		return "null"
	case v.of.kind == "" && v.flaw == empty:
		return "''"
	case v.of.kind == "" && v.flaw != good:
		return v.bound()
	case v.of.kind == "":
		return v.of.literal
	}
	brackets := map[string]string{list: "[]", vector: "[]", set: "{}", dict: "{}", udt: "{}", tuple: "()"}[v.of.kind]
	return v.join(brackets, "f%d: %s", func(_ int, item *value) string { return item.literal(odd) })
}

// json returns the value in JSON, which has no short or long form of a native value.
func (v *value) json() string {
	switch {
	case v.flaw == null:
		return "null"
	case v.flaw == empty:
		return `""`
	case v.of.kind == "":
		return v.of.json
	}
	brackets := "[]"
	if v.of.kind == dict || v.of.kind == udt {
		brackets = "{}"
	}
	return v.join(brackets, `"f%d": %s`, func(i int, item *value) string {
		text := item.json()
		if v.of.kind == dict && i%2 == 0 && !strings.HasPrefix(text, `"`) {
			return strconv.Quote(text)
		}
		return text
	})
}

// join prints the elements of a compound value between two brackets. The format "field" joins the number and the text of a field.
func (v *value) join(brackets, field string, text func(int, *value) string) string {
	var texts []string
	for i, item := range v.elements() {
		switch {
		case v.of.kind == udt:
			texts = append(texts, fmt.Sprintf(field, i, text(i, item)))
		case v.of.kind == dict && i%2 == 1:
			texts[len(texts)-1] += ": " + text(i, item)
		default:
			texts = append(texts, text(i, item))
		}
	}
	return brackets[:1] + strings.Join(texts, ", ") + brackets[1:]
}
