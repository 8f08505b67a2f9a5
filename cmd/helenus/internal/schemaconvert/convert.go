// Package schemaconvert turns the DESCRIBE output of another server into a script that runs. Package portable translates each statement.
// This package tries the result on a schema in memory, and turns a statement that still fails into a comment.
package schemaconvert

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql/client/script"
	"github.com/helenusdb/helenus/cql/portable"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Change is one change of the script.
type Change struct {
	portable.Change
	// Line is the line of the input in which the statement begins, and Object names what the statement defines.
	Line   int
	Object string
}

// omitted finds the comment that DESCRIBE prints in place of a table that CQL cannot express.
var omitted = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`Warning: Table (\S+) omitted because`)
})

// Convert returns the translated script, with its comments, and lists the changes. Unless "replicas" is empty, each keyspace gets that
// number of replicas in each data center.
func Convert(text string, replicas map[string]int) (string, []Change, error) {
	var out strings.Builder
	var all []Change
	lineOf := func(offset int) int { return 1 + strings.Count(text[:offset], "\n") }
	for _, at := range omitted().FindAllStringSubmatchIndex(text, -1) {
		why := "DESCRIBE has printed the table only as a comment: check its definition there, and remove the comment's marks"
		all = append(all, Change{portable.Change{Text: why, Lost: true}, lineOf(at[0]), text[at[2]:at[3]]})
	}
	t, copied, line := newTrial(), 0, 1
	for tokens := script.Tokens(text); len(tokens) > 0; {
		last := slices.IndexFunc(tokens, func(t script.Token) bool { return t.Is(";") })
		if last < 0 {
			return "", nil, fmt.Errorf("the statement in line %d has no semicolon: is the file cut off, or a quote not closed?", lineOf(tokens[0].Start))
		}
		gap, statement := text[copied:tokens[0].Start], text[tokens[0].Start:tokens[last].End]
		line += strings.Count(gap, "\n")
		converted, o, changes := t.convert(statement, replicas)
		all = sliceutil.Append(all, changes, func(c portable.Change) Change { return Change{c, line, o.String()} })
		out.WriteString(gap + converted)
		copied, tokens, line = tokens[last].End, tokens[last+1:], line+strings.Count(statement, "\n")
	}
	return out.String() + text[copied:], all, nil
}

// convert translates one statement, or turns it into a comment.
func (t *trial) convert(statement string, replicas map[string]int) (string, object, []portable.Change) {
	if statement == ";" {
		return "", object{}, nil
	}
	o := objectOf(statement, t.keyspace)
	why := portable.Change{Text: "it is left out, because the other server keeps its own state there"}
	if !t.isInternal(o) {
		converted, changes := portable.Statement(statement, replicas)
		err := t.run(converted, o)
		if err == nil {
			return converted, o, changes
		}
		why = portable.Change{Text: "it is left out: " + strings.Join(strings.Fields(err.Error()), " "), Lost: true}
	}
	return "-- " + strings.ReplaceAll(statement, "\n", "\n-- ") + "\n", o, []portable.Change{why}
}

// object is what a statement defines. For an index, it is the index's table.
type object struct{ kind, keyspace, name string }

func (o object) String() string {
	return cmp.Or(strings.Trim(o.keyspace+"."+o.name, "."), "a statement")
}

// objectOf finds the object of a statement. The keyspace "current" applies if the statement names none.
func objectOf(statement, current string) (o object) {
	c := script.Arguments(script.Statement{Text: statement})
	if script.Tokens(statement)[0].Is("USE") {
		name, _ := c.Name()
		return object{kind: "use", keyspace: name}
	}
	_ = c.Accept("OR", "REPLACE") || c.Accept("CUSTOM") || c.Accept("MATERIALIZED")
	if o.kind = c.OneOf("keyspace", "table", "columnfamily", "type", "view", "index", "function", "aggregate"); o.kind == "" {
		return o
	}
	_ = c.Accept("IF", "NOT", "EXISTS") || c.Accept("IF", "EXISTS")
	if o.keyspace, o.name, _ = c.Qualified(); c.Accept("ON") {
		o.keyspace, o.name, _ = c.Qualified()
	}
	if o.kind == "keyspace" {
		return object{kind: o.kind, keyspace: o.name}
	}
	o.keyspace = cmp.Or(o.keyspace, current)
	return o
}
