package planner

import (
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser/ast"
)

// prepareAbsent plans statements about triggers. Helenus has no triggers, so these statements get Cassandra's error for a missing object.
func (s *scope) prepareAbsent(st *ast.Other) (*Plan, error) {
	w := &wordReader{text: st.Text}
	if w.skip("create", "trigger") {
		return nil, s.createTrigger(w)
	}
	w.skip("drop", "trigger")
	ifExists, trigger := w.skip("if", "exists"), w.name().Name
	w.skip("on")
	ks, table, err := s.qualify(w.name())
	switch {
	case err != nil:
		return nil, err
	case !ifExists:
		return nil, cql.Invalidf("Trigger '%s' on '%s.%s' doesn't exist", trigger, ks, table)
	}
	nothing := func(*schema.Snapshot, *schema.Env) (schema.Result, error) { return schema.Result{NoOp: true}, nil }
	return &Plan{Kind: KindOther, Body: &SchemaPlan{Change: nothing}}, nil
}

// createTrigger rejects CREATE TRIGGER, because no class can be loaded.
func (s *scope) createTrigger(w *wordReader) error {
	w.skip("if", "not", "exists")
	w.name()
	w.skip("on")
	ks, table, err := s.qualify(w.name())
	if err != nil {
		return err
	}
	k := s.snap.Keyspaces.At(ks)
	switch {
	case k == nil:
		return cql.Invalidf("Keyspace '%s' doesn't exist", ks)
	case k.Tables.At(table) == nil:
		return cql.Invalidf("Table '%s' doesn't exist", table)
	}
	w.skip("using")
	return cql.Invalidf("Trigger class '%s' couldn't be loaded", strings.Trim(w.next(), "'"))
}

// wordReader reads the words of a statement that was already parsed.
type wordReader struct {
	text string
	i    int
}

// next returns the next word, quoted name, string or punctuation as written, or "" at the end.
func (w *wordReader) next() string {
	for {
		w.i += len(w.text[w.i:]) - len(strings.TrimLeft(w.text[w.i:], " \t\r\n"))
		end := ""
		switch rest := w.text[w.i:]; {
		case strings.HasPrefix(rest, "--"), strings.HasPrefix(rest, "//"):
			end = "\n"
		case strings.HasPrefix(rest, "/*"):
			end = "*/"
		case rest == "":
			return ""
		}
		if end == "" {
			break
		}
		_, rest, _ := strings.Cut(w.text[w.i:], end)
		w.i = len(w.text) - len(rest)
	}
	start := w.i
	switch c := w.text[w.i]; {
	case c == '"' || c == '\'':
		w.i++
		if n := strings.IndexByte(w.text[w.i:], c); n >= 0 {
			w.i += n + 1
		} else {
			w.i = len(w.text)
		}
	case isWord(c):
		for w.i < len(w.text) && isWord(w.text[w.i]) {
			w.i++
		}
	default:
		w.i++
	}
	return w.text[start:w.i]
}

func isWord(c byte) bool {
	return c == '_' || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}

// word returns the next word in lower case.
func (w *wordReader) word() string { return strings.ToLower(w.next()) }

// skip skips the given words if all of them follow.
func (w *wordReader) skip(words ...string) bool {
	start := w.i
	for _, x := range words {
		if w.word() != x {
			w.i = start
			return false
		}
	}
	return true
}

// name reads an optionally qualified name.
func (w *wordReader) name() ast.Name {
	part := func() string {
		x := w.next()
		if strings.HasPrefix(x, `"`) {
			return strings.Trim(x, `"`)
		}
		return strings.ToLower(x)
	}
	n := ast.Name{Name: part()}
	if w.skip(".") {
		n.Keyspace, n.Name = n.Name, part()
	}
	return n
}
