package parser

import (
	"testing"

	"github.com/helenusdb/helenus/cql"
)

// TestSearchForms checks that each clause prints as it is written, and that the dialect 5.0 has none of them.
func TestSearchForms(t *testing.T) {
	for _, clause := range []string{
		"WHERE a = ? OR b = ? AND (c BETWEEN 1 AND 2 OR (d, e) = (1, ?))",
		"WHERE bm25 = ? AND BM25(rrf, ?) > 0 ORDER BY BM25(rrf, ?)",
		"WHERE a = ? ORDER BY bm25 BM25 OF ? LIMIT ?",
		"ORDER BY RRF(ANN(ann, ?), BM25(b, ?)) LIMIT ?",
	} {
		text := "SELECT * FROM t " + clause
		if p, err := ParseIn(cql.Dialect6, text); err != nil || p.Statement.String() != text || len(p.Markers) != 3 {
			t.Errorf("%s gives %v, %v", text, p, err)
		}
		if _, err := Parse(text); err == nil {
			t.Errorf("the dialect 5.0 accepts %s", text)
		}
	}
}
