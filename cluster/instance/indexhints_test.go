package instance_test

import (
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestIndexHints asks the replica which indexes it has used, and compares the pages of a ring with the rows that were
// written.
func TestIndexHints(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		for _, nodes := range []int{1, 2} {
			s := startSite(t, nodes, dialect6+withSASI)
			c := s.Login("")
			s.Run(c, append([]string{createKeyspace}, indexedTable...)...)
			s.Run(c, "CREATE INDEX classic ON ks.t (c)")
			s.fillIndexed(c, 0, 100)
			const two, three = "a >= 20 AND b = 3", "a >= 20 AND b = 3 AND c = 33 AND name LIKE '%33'"
			many := []int{23, 33, 43, 53, 63, 73, 83, 93}
			for _, x := range []struct {
				where, hints, indexes string
				want                  []int
			}{
				{two, "excluded_indexes = {a}", "b", many},
				{two, "excluded_indexes = {b}", "a", many},
				{two, "excluded_indexes = {a, b}", "none", many},
				{two + " LIMIT 100", "excluded_indexes = {a, b}", "none", many},
				{"a = 93 LIMIT 1", "excluded_indexes = {a}", "none", []int{93}},
				{"b = 3 AND c = 33", "included_indexes = {b}", "b", []int{33}},
				{"b = 3 AND c = 33", "excluded_indexes = {classic}", "b", []int{33}},
				{three, "included_indexes = {classic}", "classic", []int{33}},
				{three, "included_indexes = {name}", "name", []int{33}},
				{three, "included_indexes = {a} AND excluded_indexes = {b}", "a", []int{33}},
			} {
				text := "SELECT k FROM ks.t WHERE " + x.where + " ALLOW FILTERING WITH " + x.hints
				if got := slices.Sorted(slices.Values(s.pagedInts(c, cql.One, 3, text))); !slices.Equal(got, x.want) {
					t.Errorf("%d nodes, %s: %v", nodes, text, got)
				}
				if told := s.explained(c, cql.One, "ANALYZE "+text); told["indexes"] != x.indexes || nodes == 1 && told["indexes used"] != x.indexes {
					t.Errorf("%d nodes, %s: %v", nodes, text, told)
				}
			}
			s.refused(c, "SELECT k FROM ks.t WHERE b = 3 ORDER BY v ANN OF [1, 0] LIMIT 1 ALLOW FILTERING WITH excluded_indexes = {b}", cql.CodeInvalid, "to be indexed")
		}
	})
}
