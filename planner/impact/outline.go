package impact

import (
	"cmp"
	"regexp"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
)

// parts returns the outlines of the statements in a BATCH message. Any other outline is its own only part.
func parts(outline string) []string {
	if _, list, ok := strings.Cut(outline, "BATCH: "); ok {
		return strings.Split(list, "; ")
	}
	return []string{outline}
}

// markers turns an outline into CQL, by putting bind markers in the place of the lists that it hides. An IN list gets two markers, because
// the planner takes a list of one value for an equation. A blank tells a list from an element, as in "= [...]" and "m[...]".
var markers = strings.NewReplacer("(...)", "(?, ?)", "{...}", "?", " [...]", " ?", "([...]", "(?", "[...]", "[?]")

// constantPattern matches a call or an operation whose operands are all markers.
var constantPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`[\w.]+\((\?(, \?)*)?\)|\? ([-+*/%] )?\?|\(\? [-+*/%] \?\)`)
})

// planOutline plans an outline, and also returns the text that it has planned. Markers lack the types of the literals that they stand for,
// so a term such as "now() - ?" may be ambiguous. Such a term is replaced by one marker, and a selection by its columns.
func (c *Checker) planOutline(snap *schema.Snapshot, keyspace, outline string) (p *planner.Plan, text string, err error) {
	for text = markers.Replace(outline); ; {
		if p, err = c.plan(snap, keyspace, text); err == nil {
			return p, text, nil
		}
		simpler := constantPattern().ReplaceAllString(text, "?")
		if simpler == text {
			simpler = withPlainSelection(text)
		}
		if simpler == text {
			return nil, text, err
		}
		text = simpler
	}
}

// namePattern matches the names in a selection. Its group matches only those of columns, and not those of aliases, fields, types or functions.
var namePattern = sync.OnceValue(func() *regexp.Regexp {
	const name = `(?:(?:"[^"]*")+|\b[a-z]\w*)`
	return regexp.MustCompile(`(?:AS |\.)` + name + `|\([^()]*\) \?|[\w.]+\(|(` + name + `)`)
})

// withPlainSelection replaces a selection that has markers by the columns that it reads.
func withPlainSelection(text string) string {
	selected, rest, ok := strings.Cut(text, " FROM ")
	if !ok || !strings.HasPrefix(text, "SELECT ") || !strings.Contains(selected, "?") {
		return text
	}
	var columns []string
	for _, m := range namePattern().FindAllStringSubmatch(selected, -1) {
		if m[1] != "" {
			columns = append(columns, m[1])
		}
	}
	return "SELECT " + cmp.Or(strings.Join(columns, ", "), "*") + " FROM " + rest
}

func (c *Checker) plan(snap *schema.Snapshot, keyspace, text string) (_ *planner.Plan, err error) {
	p := c.parsed[text]
	if p == nil {
		if p, err = parser.ParseIn(c.env.Dialect, text); err != nil {
			return nil, err
		}
		c.parsed[text] = p
	}
	return planner.Prepare(snap, keyspace, p.Statement, p.Markers, c.env)
}
