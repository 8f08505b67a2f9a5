package valuetext

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
)

// compound parses a collection, vector, tuple or UDT. As in cqlsh, any kind of brackets is accepted, and texts need no quotes.
func (c Parser) compound(t *types.Type, s string) (v []byte, err error) {
	if len(s) < 2 || !slices.Contains([]string{"{}", "[]", "()"}, s[:1]+s[len(s)-1:]) {
		return nil, errors.New("Invalid composite string, it should start and end with matching parentheses")
	}
	body := strings.TrimSuffix(s[1:len(s)-1], ",")
	if body == "" && len(s) > 2 {
		return nil, errors.New("it has a comma and no elements")
	}
	if c.DecimalSep != "," && c.ThousandsSep != "," || !slices.ContainsFunc(t.Elems, (*types.Type).IsNumeric) {
		return c.items(t, body, false)
	}
	// As in cqlsh, a comma between two digits normally separates elements. The comma is read as part of a number if the elements are
	// separated by ", ", which is how COPY TO writes them. It is also read that way if the text cannot be parsed otherwise.
	spaced, _ := c.split(body, ", ", false)
	if v, err = c.items(t, body, len(spaced) > 1); err != nil {
		if other, wrong := c.items(t, body, len(spaced) <= 1); wrong == nil {
			return other, nil
		}
	}
	return v, err
}

// items parses the text between the brackets of a compound value. If inNumbers is true, a comma between two digits is part of a number and
// not a separator.
func (c Parser) items(t *types.Type, body string, inNumbers bool) (v []byte, err error) {
	items, err := c.split(body, ",", inNumbers)
	if err != nil {
		return nil, err
	}
	switch t.Kind {
	case types.Tuple, types.UDT:
		v, err = c.fields(t, items)
	case types.Vector:
		if len(items) != t.Dim {
			return nil, fmt.Errorf("it has %d elements, and the vector %d", len(items), t.Dim)
		}
		for i := 0; i < len(items) && err == nil; i++ {
			var e []byte
			e, err = c.element(t.Elems[0], items[i])
			v = t.AppendItem(v, e)
		}
	default:
		v, err = c.collection(t, items)
	}
	if err != nil {
		return nil, err
	}
	return t.Normalize(v)
}

func (c Parser) collection(t *types.Type, items []string) ([]byte, error) {
	v := types.AppendCount(nil, len(items))
	for _, item := range items {
		texts := []string{item}
		if t.Kind == types.Map {
			key, value, err := c.pair(item)
			if err != nil {
				return nil, err
			}
			texts = []string{key, value}
		}
		for i, text := range texts {
			e, err := c.element(t.Elems[i], text)
			if err != nil {
				return nil, err
			}
			v = types.AppendElement(v, e)
		}
	}
	return v, nil
}

func (c Parser) fields(t *types.Type, items []string) (v []byte, err error) {
	if len(items) > len(t.Elems) {
		return nil, fmt.Errorf("it has %d fields, and the type %d", len(items), len(t.Elems))
	}
	values := make([][]byte, len(t.Elems))
	// Omit a tuple's missing fields. Filling them with nulls would give a partition key a different token than cqlsh does.
	if t.Kind == types.Tuple {
		values = values[:len(items)]
	}
	for i, text := range items {
		if t.Kind == types.UDT {
			var name string
			if name, text, err = c.pair(text); err != nil {
				return nil, err
			}
			if i = slices.Index(t.Fields, strings.Trim(name, `'"`)); i < 0 {
				i = slices.Index(t.Fields, strings.ToLower(name))
			}
			if i < 0 {
				return nil, fmt.Errorf("the type %s has no field %q", t.Name, name)
			}
		}
		if text == c.Null || text == "None" || strings.EqualFold(text, "null") {
			continue
		}
		if values[i], err = c.element(t.Elems[i], text); err != nil {
			return nil, err
		}
	}
	for _, field := range values {
		v = types.AppendField(v, field)
	}
	return v, nil
}

func (c Parser) element(t *types.Type, s string) ([]byte, error) {
	if len(s) >= 2 && s[0] == '\'' && s[len(s)-1] == '\'' {
		s = strings.ReplaceAll(s[1:len(s)-1], "''", "'")
	} else if strings.HasPrefix(s, `"`) {
		return nil, errors.New("the elements are in double quotes, as in JSON; CQL has single ones")
	}
	c.inCompound = true
	return c.Append([]byte{}, t, s)
}

// This method splits a text of the form "key: value". It looks for ": " first, and only then for ":". A time of day also contains colons,
// but has no space after them.
func (c Parser) pair(s string) (key, value string, err error) {
	for _, separator := range []string{": ", ":"} {
		if parts, err := c.split(s, separator, false); err == nil && len(parts) == 2 {
			return parts[0], parts[1], nil
		}
	}
	return "", "", fmt.Errorf("%.40q is no key: value", s)
}

// split cuts s at the separators outside of quotes and brackets, and trims the parts.
func (c Parser) split(s, separator string, inNumbers bool) (parts []string, err error) {
	if strings.TrimSpace(s) == "" {
		return nil, nil
	}
	betweenDigits := func(i int) bool { return i > 0 && i+1 < len(s) && isDigit(s[i-1]) && isDigit(s[i+1]) }
	from, depth, inQuotes := 0, 0, false
	// inWord is true if the opening quote stands inside a word, as in the word "it's". Such a quote may be just an apostrophe.
	inWord := false
	for i := range len(s) {
		switch {
		case s[i] == '\'' && (inQuotes || c.ThousandsSep != "'" || !betweenDigits(i)):
			if inQuotes = !inQuotes; inQuotes {
				inWord = i > 0 && strings.IndexByte(" \t,:([{'", s[i-1]) < 0
			}
		case inQuotes && inWord && s[i] == ',':
			return nil, errors.New("a text with an apostrophe needs quotes, and the apostrophe twice")
		case inQuotes:
		case s[i] == '{' || s[i] == '[' || s[i] == '(':
			depth++
		case s[i] == '}' || s[i] == ']' || s[i] == ')':
			depth--
		case depth == 0 && strings.HasPrefix(s[i:], separator) && (!inNumbers || !betweenDigits(i)):
			parts, from = append(parts, strings.TrimSpace(s[from:i])), i+len(separator)
		}
	}
	if inQuotes || depth != 0 {
		return nil, errors.New("a quote or a bracket is not closed")
	}
	return append(parts, strings.TrimSpace(s[from:])), nil
}
