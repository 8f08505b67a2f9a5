package oracle

import (
	"regexp"
	"slices"
	"strings"
)

// Ring says how to run a script on several nodes that was recorded on a single Cassandra: with three replicas instead
// of one, at Level instead of ONE, and with unpaged queries read in pages of Page rows. The answers must be the same.
type Ring struct {
	Level string // QUORUM or ALL
	Page  int    // 0: queries keep their own page size
}

// Rings are the combinations of consistency level and page size for the scripts.
var Rings = []Ring{
	{Level: "QUORUM"}, {Level: "ALL", Page: 2}, {Level: "QUORUM", Page: 1}, {Level: "ALL", Page: 7}, {Level: "QUORUM", Page: 3},
	{Level: "ALL", Page: 1}, {Level: "QUORUM", Page: 2}, {Level: "ALL", Page: 3}, {Level: "QUORUM", Page: 7}, {Level: "ALL"},
}

var oneCopy = regexp.MustCompile(`('replication_factor'\s*:\s*)'?1'?`)

// Run runs a script on the node at address and compares the answers with the recorded ones. It ignores differences that
// come from the number of nodes or replicas.
func (g Ring) Run(address string, s *Script, want []Answer, deviations []*Deviation) ([]Difference, error) {
	titles := make([]string, len(s.Steps))
	for i := range s.Steps {
		titles[i] = s.Steps[i].Title()
		g.spread(&s.Steps[i])
		s.Steps[i].EachPart(g.spread)
	}
	r := NewRunner(address)
	r.page = g.Page
	got, failed := r.Run(s)
	for i := range got {
		got[i].Title = titles[i] // the recording has the original statement
	}
	diffs, err := Compare(s.Name, want, got, deviations)
	if err == nil {
		err = failed
	}
	return slices.DeleteFunc(diffs, func(d Difference) bool { return tellsSize(d.String()) }), err
}

// spread changes the replication factor and the consistency level of a step.
func (g Ring) spread(s *Step) {
	s.Text = oneCopy.ReplaceAllString(s.Text, "${1}3")
	if s.Level == levels["ONE"] {
		s.Level = levels[g.Level]
	}
}

// tellsSize reports whether a difference comes from the number of nodes or replicas.
func tellsSize(diff string) bool {
	return strings.Contains(diff, "DESCRIBE CLUSTER") || strings.Contains(diff, "replication_factor")
}

// mayPage reports whether a step is an unpaged query that Cassandra could also answer in pages.
func (s *Step) mayPage(text string) bool {
	text = strings.ToUpper(text)
	return s.Page == 0 && s.Save == "" && s.Resume == "" && strings.HasPrefix(strings.TrimSpace(text), "SELECT") && !strings.Contains(text, " ANN ")
}

// isUnpageable reports whether a line is the error for a query that cannot be paged.
func isUnpageable(line string) bool {
	return strings.Contains(line, "Cannot page queries with both ORDER BY and a IN")
}

// joined adds another page to the lines of an answer: its rows after the earlier rows, and its warnings if they are
// new.
func joined(lines, page []string, first bool) []string {
	page = slices.DeleteFunc(page, func(line string) bool { return line == "more" })
	if first || len(page) == 0 || !strings.HasPrefix(page[0], "rows ") {
		return append(lines, page...)
	}
	end := len(lines)
	for end > 0 && strings.HasPrefix(lines[end-1], "warning ") {
		end--
	}
	for _, line := range page[1:] {
		if !strings.HasPrefix(line, "warning ") {
			lines = slices.Insert(lines, end, line)
			end++
		} else if !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines
}
