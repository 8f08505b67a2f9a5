// Package clause splits the CQL that a user gives as --set and --where. The server parses and computes the parts.
package clause

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/script"
)

// Expression is a selector or a condition, without comments.
type Expression []script.Token

// String returns the text of the expression.
func (e Expression) String() string {
	var text strings.Builder
	for i, t := range e {
		if i > 0 && t.Start > e[i-1].End {
			text.WriteByte(' ')
		}
		text.WriteString(t.Text)
	}
	return text.String()
}

func isName(t script.Token) bool { return t.Kind == script.Word || t.Kind == script.QuotedName }

// Column returns the name that is the whole expression, or "".
func (e Expression) Column() string {
	if len(e) != 1 || !isName(e[0]) {
		return ""
	}
	return e[0].Name()
}

// Names returns each word that may name a column, and each that names a function.
func (e Expression) Names() (columns, functions []string) {
	for i, t := range e {
		switch {
		case !isName(t):
		case i+1 < len(e) && e[i+1].Is("("):
			functions = append(functions, t.Name())
		default:
			columns = append(columns, t.Name())
		}
	}
	return columns, functions
}

// HasArithmetic reports whether the expression adds, subtracts, multiplies or divides.
func (e Expression) HasArithmetic() bool {
	return slices.ContainsFunc(e, func(t script.Token) bool { return t.Is("+") || t.Is("-") || t.Is("*") || t.Is("/") })
}

// Replace returns the text of the expression with what the callback gives for each word that may name a column. The result "" keeps a word.
func (e Expression) Replace(text func(name string) string) string {
	replaced := slices.Clone(e)
	for i, t := range e {
		isFunction, isField := i+1 < len(e) && e[i+1].Is("("), i > 0 && e[i-1].Is(".")
		if isName(t) && !isFunction && !isField {
			replaced[i].Text = cmp.Or(text(t.Name()), t.Text)
		}
	}
	return replaced.String()
}

// split divides a text at each separator that is outside of all brackets.
func split(text, separator string) (parts []Expression, err error) {
	var part Expression
	depth := 0
	for _, t := range script.Tokens(text) {
		switch {
		case t.Closer != "":
			return nil, fmt.Errorf("%s is missing at the end", t.Closer)
		case t.Kind == script.Invalid, t.Is(";"):
			return nil, fmt.Errorf("unexpected %s", t.Text)
		case t.Is("("), t.Is("["), t.Is("{"):
			depth++
		case t.Is(")"), t.Is("]"), t.Is("}"):
			if depth--; depth < 0 {
				return nil, fmt.Errorf("unexpected %s", t.Text)
			}
		case depth == 0 && t.Is(separator):
			parts, part = append(parts, part), nil
			continue
		}
		part = append(part, t)
	}
	parts = append(parts, part)
	if depth > 0 {
		return nil, errors.New("a bracket is not closed")
	}
	if slices.ContainsFunc(parts, func(p Expression) bool { return len(p) == 0 }) {
		return nil, errors.New("a part is empty")
	}
	return parts, nil
}

// Assignment gives a whole column the value of a selector.
type Assignment struct {
	Column string
	Value  Expression
}

// ParseSet reads assignments that are separated by commas.
func ParseSet(text string) (all []Assignment, err error) {
	parts, err := split(text, ",")
	for _, p := range parts {
		if len(p) < 3 || !isName(p[0]) || !p[1].Is("=") {
			return nil, fmt.Errorf("expected COLUMN = VALUE for a whole column, and not %s", p)
		}
		if slices.ContainsFunc(all, func(a Assignment) bool { return a.Column == p[0].Name() }) {
			return nil, fmt.Errorf("%s is set twice", p[0].Text)
		}
		all = append(all, Assignment{p[0].Name(), p[2:]})
	}
	return all, err
}

// Filter is a condition on rows. A row must meet all its parts.
type Filter struct {
	// Relations are for the server.
	Relations []Expression
	// NullTests are for the client, because CQL has none.
	NullTests []NullTest
}

// NullTest is IS NULL or IS NOT NULL.
type NullTest struct {
	Column string
	IsNull bool
}

// ParseWhere reads a condition.
func ParseWhere(text string) (f Filter, err error) {
	parts, err := split(text, "AND")
	if err != nil {
		return f, err
	}
	if alternatives, _ := split(text, "OR"); len(alternatives) > 1 { // the brackets keep a token range from applying to the last one alone
		parts = []Expression{script.Tokens("(" + Expression(script.Tokens(text)).String() + ")")}
	}
	for _, p := range parts {
		switch test := strings.ToUpper(p[1:].String()); {
		case isName(p[0]) && (test == "IS NULL" || test == "IS NOT NULL"):
			f.NullTests = append(f.NullTests, NullTest{p[0].Name(), test == "IS NULL"})
		case slices.ContainsFunc(p, func(t script.Token) bool { return t.Is("NULL") }):
			return f, errors.New("a test for null is COLUMN IS NULL or COLUMN IS NOT NULL, joined to the rest by AND")
		default:
			f.Relations = append(f.Relations, p)
		}
	}
	return f, nil
}

// Columns returns each word of the filter that may name a column.
func (f Filter) Columns() (names []string) {
	for _, r := range f.Relations {
		columns, _ := r.Names()
		names = append(names, columns...)
	}
	for _, t := range f.NullTests {
		names = append(names, t.Column)
	}
	return names
}

// Named returns the expression that is one column.
func Named(column string) Expression { return script.Tokens(cql.QuoteIdent(column)) }
