package portable

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql/client/script"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Statement translates one statement of a schema, which ends with its semicolon. It keeps the text of all parts that need no change.
// Unless "replicas" is empty, a keyspace gets that number of replicas in each data center.
func Statement(text string, replicas map[string]int) (string, []Change) {
	var c changes
	switch kind := kindOf(script.Tokens(text)); kind {
	case "keyspace":
		text = c.rewriteOptions(text, func(given []schema.Property) []schema.Property { return c.keyspaceOptions(given, replicas) })
	case "table", "materialized":
		text = c.rewriteOptions(text, func(given []schema.Property) []schema.Property {
			kept, more := TableOptions(given)
			c = append(c, more...)
			return kept
		})
		if kind == "materialized" {
			text = c.requireKey(text)
		}
	case "index":
		text = c.localIndex(text)
	}
	return text, c
}

// kindOf returns the word that follows CREATE or ALTER, in lower case, or "".
func kindOf(tokens []script.Token) string {
	if len(tokens) < 3 || !tokens[0].Is("CREATE") && !tokens[0].Is("ALTER") {
		return ""
	}
	return strings.Replace(tokens[1].Name(), "columnfamily", "table", 1)
}

// IsForeign reports whether a statement has an option, a class or a form that is known from another server. A misspelt option does not count.
func IsForeign(text string) bool {
	tokens := script.Tokens(text)
	_, changed := Statement(text, nil)
	with := find(tokens, "WITH")
	if len(changed) == 0 || with < 0 {
		return len(changed) > 0 && kindOf(tokens) == "index"
	}
	return slices.ContainsFunc(tokens[with:], func(t script.Token) bool {
		word := shortName(t.Name())
		others := []string{"sstable_compression", "chunk_length_kb", "cold_reads_to_omit", "SingleRegionStrategy", "EverywhereStrategy", "label"}
		return slices.Contains(tuningOptions, word) || slices.Contains(others, word) || successors[word] != "" || lostOptions[word] != "" ||
			strings.HasPrefix(t.Value(), "com.amazonaws.") || strings.HasPrefix(t.Value(), `{"keys"`)
	})
}

// find returns the position of the first token outside of brackets that is the given word or mark, or -1.
func find(tokens []script.Token, word string) int {
	depth := 0
	for i, t := range tokens {
		switch {
		case depth == 0 && t.Is(word):
			return i
		case t.Is("(") || t.Is("{") || t.Is("["):
			depth++
		case t.Is(")") || t.Is("}") || t.Is("]"):
			depth--
		}
	}
	return -1
}

// split cuts tokens at each separator outside of brackets. It leaves out empty parts.
func split(tokens []script.Token, separator string) (parts [][]script.Token) {
	for i := find(tokens, separator); i >= 0; i = find(tokens, separator) {
		parts, tokens = append(parts, tokens[:i]), tokens[i+1:]
	}
	return slices.DeleteFunc(append(parts, tokens), func(part []script.Token) bool { return len(part) == 0 })
}

func joined(tokens []script.Token) string {
	return strings.Join(sliceutil.Map(tokens, script.Token.Value), "")
}

// parseOption reads a clause of the form NAME = VALUE.
func parseOption(clause []script.Token) (p schema.Property, ok bool) {
	if len(clause) < 3 || !clause[1].Is("=") {
		return p, false
	}
	if p.Name, p.IsMap = clause[0].Name(), clause[2].Is("{"); !p.IsMap {
		p.Value = joined(clause[2:])
		return p, true
	}
	if !clause[len(clause)-1].Is("}") {
		return p, false
	}
	for _, entry := range split(clause[3:len(clause)-1], ",") {
		if len(entry) < 3 || !entry[1].Is(":") {
			return p, false
		}
		p.Keys, p.Values = append(p.Keys, entry[0].Value()), append(p.Values, joined(entry[2:]))
	}
	return p, true
}

// printOption prints an option whose value is a map or a number.
func printOption(p schema.Property) string {
	if !p.IsMap {
		return p.Name + " = " + p.Value
	}
	m := types.MapOf(types.TText, types.TText, true)
	return p.Name + " = " + string(m.AppendCQL(nil, types.AppendTextMap(nil, entries(p))))
}

// rewriteOptions replaces the options of a statement's WITH clause by the result of translate.
func (c *changes) rewriteOptions(text string, translate func([]schema.Property) []schema.Property) string {
	tokens := script.Tokens(strings.TrimSuffix(text, ";"))
	with := find(tokens, "WITH")
	if with < 0 {
		return text
	}
	var given []schema.Property
	var clauses []string
	spelling := map[string]string{} // the original text of each option, by the result of printOption
	for _, clause := range split(tokens[with+1:], "AND") {
		written := text[clause[0].Start:clause[len(clause)-1].End]
		if p, ok := parseOption(clause); ok {
			given, spelling[printOption(p)] = append(given, p), written
		} else if clause[0].Is("VERTEX") || clause[0].Is("EDGE") {
			c.lost("%s LABEL is removed: %s", clause[0].Text, lostOptions["graph_engine"])
		} else {
			clauses = append(clauses, written)
		}
	}
	clauses = sliceutil.Append(clauses, translate(given), func(p schema.Property) string { return cmp.Or(spelling[printOption(p)], printOption(p)) })
	switch {
	case len(*c) == 0:
		return text
	case len(clauses) == 0:
		return text[:tokens[with-1].End] + ";"
	}
	return text[:tokens[with].End] + " " + strings.Join(clauses, "\n    AND ") + ";"
}

func (c *changes) keyspaceOptions(given []schema.Property, replicas map[string]int) (kept []schema.Property) {
	for _, p := range given {
		switch {
		case p.Name == "durable_writes":
		case p.Name != "replication":
			c.drop(p)
			continue
		case len(replicas) > 0:
			m := map[string]string{"class": "NetworkTopologyStrategy"}
			for dc, n := range replicas {
				m[dc] = strconv.Itoa(n)
			}
			p = MapOption(p.Name, m)
			c.tuned("replication is replaced")
		default:
			if m, more := Replication(entries(p)); len(more) > 0 {
				p, *c = MapOption(p.Name, m), append(*c, more...)
			}
		}
		kept = append(kept, p)
	}
	return kept
}

// CompleteView adds to CREATE MATERIALIZED VIEW the conditions that Cassandra 5.0 asks for, and that select no other rows.
func CompleteView(text string) string { return new(changes).requireKey(text) }

// requireKey adds IS NOT NULL for each column of a view's key that has no condition. ScyllaDB and Cassandra 3 imply some of those.
func (c *changes) requireKey(text string) string {
	tokens := script.Tokens(text)
	where, key := find(tokens, "WHERE"), find(tokens, "PRIMARY")
	if where < 0 || key < where || key+3 > len(tokens) {
		return text
	}
	columns := tokens[key+3:]
	var added strings.Builder
	for _, column := range columns[:max(find(columns, ")"), 0)] {
		names := func(t script.Token) bool { return t.Kind != script.String && t.Name() == column.Name() }
		if column.Kind != script.Mark && !slices.ContainsFunc(tokens[where:key], names) {
			fmt.Fprintf(&added, " AND %s IS NOT NULL", column.Text)
			c.tuned("the condition %s IS NOT NULL is added", column.Text)
		}
	}
	end := tokens[key-1].End
	return text[:end] + added.String() + text[end:]
}

// LocalIndex describes what becomes of ScyllaDB's local indexes. Each of Cassandra's indexes is stored with the rows that it covers.
const LocalIndex = "the local index becomes an ordinary index, which serves the same queries"

// localIndex removes the partition key from ScyllaDB's CREATE INDEX ON t ((key), column).
func (c *changes) localIndex(text string) string {
	tokens := script.Tokens(text)
	inner := tokens[find(tokens, "(")+1:]
	comma := find(inner, ",")
	if comma < 0 || comma+1 == len(inner) || !inner[0].Is("(") {
		return text
	}
	c.tuned(LocalIndex)
	return text[:inner[0].Start] + text[inner[comma+1].Start:]
}
