package main

import (
	"regexp"
	"slices"
	"strings"
)

// fieldType is the type of a column. kind is a name of CQL, or "address" for the user type.
type fieldType struct {
	kind  string
	elems []fieldType
}

func of(kind string, elems ...fieldType) fieldType { return fieldType{kind, elems} }

const createAddress = "CREATE TYPE fields.address (street text, zip int, since date)"

var addressFields = []string{"street", "zip", "since"}

var fieldTypes = func() (all []fieldType) {
	for kind := range strings.FieldsSeq("tinyint smallint int bigint varint float double decimal boolean blob uuid timeuuid inet date time timestamp duration text ascii") {
		all = append(all, of(kind))
	}
	text, number, address := of("text"), of("int"), of("address", of("text"), of("int"), of("date"))
	return append(all, of("timestamp"), of("list", number), of("list", text), of("list", of("double")), of("list", of("timestamp")), of("list", of("boolean")), of("list", of("blob")),
		of("set", text), of("set", of("uuid")), of("set", of("decimal")), of("map", text, number), of("map", number, text), of("map", of("date"), of("time")), of("map", text, of("inet")),
		of("tuple", number, text), address, of("vector", of("float")), of("list", address), of("map", text, of("list", number)), of("list", of("tuple", number, text)))
}()

func (t fieldType) String() string {
	var elems []string
	for _, e := range t.elems {
		if e.elems != nil {
			elems = append(elems, "frozen<"+e.String()+">")
		} else {
			elems = append(elems, e.String())
		}
	}
	switch {
	case t.kind == "address" || elems == nil:
		return t.kind
	case t.kind == "vector":
		elems = append(elems, "2")
	}
	return t.kind + "<" + strings.Join(elems, ", ") + ">"
}

// field draws a whole field.
func (s speller) field(t fieldType) spelling {
	var f spelling
	if t.elems == nil {
		f = oneOf(s, s.scalar(t.kind)...)
	} else {
		f = s.compound(t)
	}
	switch isText := t.kind == "text" || t.kind == "ascii"; {
	case s.IntN(40) == 0:
		return spelt(s.null, "null")
	case s.IntN(40) == 0:
		return spelt("", "null", emptyField)
	case s.IntN(15) == 0 && !isText:
		f.text, f.listed = oneOf(s, " "+f.text, f.text+" ", "\t"+f.text+"  "), append(f.listed, padded)
	}
	return f
}

var separatedDigits = regexp.MustCompile(`^[-+]?\d[\d. _]*([,']\d[\d.]*)+(e-?\d+)?$`)

// element draws a value within brackets. Most have the usual spelling, or few collections would load.
func (s speller) element(t fieldType, keyed bool) spelling {
	if t.elems != nil {
		return s.compound(t)
	}
	all := s.scalar(t.kind)
	e := all[0]
	if s.IntN(4) == 0 || t.kind == "text" {
		e = oneOf(s, all...)
	}
	if slices.Contains(e.listed, doubtful) { // CQL writes elements with points
		e = spelt(e.text, e.text)
	}
	needsQuotes := slices.Contains([]string{"text", "inet", "date", "time", "timestamp"}, t.kind)
	isPlain := !strings.ContainsAny(e.text, ",'\"[]{}") && e.text == strings.TrimSpace(e.text) && e.text != "null" && e.text != "None" && e.text != s.null
	switch n := s.IntN(40); {
	case n == 0 && t.kind == "text":
		return spelt(`"word"`, "", jsonQuotes)
	case n == 1 && t.kind == "text":
		return spelt("it's", "", openQuote)
	case n == 2 && t.kind == "text":
		if e = spelt("''", "''"); keyed {
			e.listed = []string{emptyElement}
		}
	case needsQuotes && (n >= 8 || !isPlain || e.text == "k: v"), !needsQuotes && n < 3:
		e.text = quoted(e.text)
	case strings.ContainsAny(e.text, ",'") && (e.meant == "" || !separatedDigits.MatchString(e.text)): // or nobody can tell where it ends
		e.text = quoted(e.text)
	case strings.Contains(e.text, "'"):
		e.listed = append(e.listed, apostrophes)
	case keyed && strings.Contains(e.text, ":"):
		e.listed = append(e.listed, bareColons)
	case strings.Contains(e.text, ","):
		e.listed = append(e.listed, commaNumbers)
	}
	return e
}

// compound draws a collection, a vector, a tuple or an address.
func (s speller) compound(t fieldType) spelling {
	var (
		out          spelling
		texts, meant []string
		valid        = true
	)
	take := func(e spelling) spelling {
		out.listed, valid = append(out.listed, e.listed...), valid && e.meant != ""
		return e
	}
	colon, comma := oneOf(s, ": ", ": ", ":", " : "), oneOf(s, ", ", ", ", ",", " , ")
	pair := func(key, value spelling) string {
		if take(key); slices.Contains(append(take(value).listed, key.listed...), bareColons) {
			return key.text + ": " + value.text // only the blank shows where the key ends
		}
		return key.text + colon + value.text
	}
	brackets := map[string]string{"list": "[]", "vector": "[]", "set": "{}", "map": "{}", "address": "{}", "tuple": "()"}[t.kind]
	switch t.kind {
	case "tuple", "address":
		fields := t.elems
		if t.kind == "tuple" && s.IntN(15) == 0 {
			fields = fields[:1]
		}
		for i, field := range fields {
			e := s.element(field, t.kind == "address")
			if s.IntN(12) == 0 {
				e = spelt(oneOf(s, "null", "None", s.null+"null"[min(len(s.null)*4, 4):]), "null", nullField)
			}
			if t.kind == "address" {
				if s.IntN(6) == 0 {
					continue
				}
				e.text = pair(spelt(oneOf(s, addressFields[i], quoted(addressFields[i])), addressFields[i]), e)
				e.meant = addressFields[i] + ": " + e.meant
			}
			texts, meant = append(texts, take(e).text), append(meant, e.meant)
		}
		switch n := s.IntN(15); {
		case n == 0 && len(fields) > 1:
			texts = append(texts, take(spelt("more: 1", "", extraField)).text)
		case n < 6 && t.kind == "address":
			slices.Reverse(texts)
		}
		if meant == nil {
			meant = []string{"zip: null"}
		}
	case "map":
		if s.IntN(8) > 0 { // of two equal keys cqlsh keeps any
			for range 1 + s.IntN(3) {
				k, v := s.element(t.elems[0], true), s.element(t.elems[1], true)
				if len(texts) == 0 || k.meant != "" && valid && !slices.ContainsFunc(meant, func(entry string) bool { return strings.HasPrefix(entry, k.meant+":") }) {
					texts, meant = append(texts, pair(k, v)), append(meant, k.meant+": "+v.meant)
				}
			}
		}
	default:
		n := s.IntN(4)
		if t.kind == "vector" {
			n = oneOf(s, 2, 2, 2, 2, 2, 1, 3)
			valid = n == 2
		}
		for range n {
			e := take(s.element(t.elems[0], false))
			texts, meant = append(texts, e.text), append(meant, e.meant)
		}
	}
	if valid {
		out.meant = brackets[:1] + strings.Join(meant, ", ") + brackets[1:]
	}
	if slices.Contains(out.listed, commaNumbers) {
		if comma = ", "; len(texts) < 2 && !slices.ContainsFunc(t.elems, func(e fieldType) bool { return e.elems != nil }) {
			return s.compound(t) // only a comma and a blank show that the other commas are in numbers
		}
	}
	body := strings.Join(texts, comma)
	switch n := s.IntN(30); {
	case n == 0:
		brackets = oneOf(s, "[]", "{}", "()")
	case n == 1 && body != "":
		body += ","
	case n == 2 && body != "":
		body = " " + body + " "
	case n == 2:
		body, out.listed = " ", append(out.listed, blankBody)
	}
	out.text = brackets[:1] + body + brackets[1:]
	return out
}
