package serializable

import (
	"fmt"
	"strings"
)

// explain returns the error for a cycle, with a line for each edge.
func (c *checker) explain(cycle []edge) error {
	title := "cycle"
	from := cycle[len(cycle)-1].to
	names := []string{fmt.Sprintf("T%d", from)}
	var lines []string
	for _, e := range cycle {
		var line string
		switch e.kind {
		case writeWrite:
			line = fmt.Sprintf("ww: T%d appends to %q before T%d does", from, e.list.key, e.to)
		case writeRead:
			line = fmt.Sprintf("wr: T%d appends to %q what T%d reads", from, e.list.key, e.to)
		case readWrite:
			line = fmt.Sprintf("rw: T%d reads %q without an append of T%d", from, e.list.key, e.to)
		case unseenWrite:
			title = "half transaction"
			line = fmt.Sprintf("rw: T%d reads %q without an append of T%d, which no read shows", from, e.list.key, e.to)
		case realTime:
			line = fmt.Sprintf("real time: T%d ends at %d, and T%d starts at %d", from, c.history[from].End, e.to, c.history[e.to].Start)
		}
		names, lines = append(names, fmt.Sprintf("T%d", e.to)), append(lines, line)
		from = e.to
	}
	return fmt.Errorf("%s: %s\n  %s", title, strings.Join(names, " -> "), strings.Join(lines, "\n  "))
}
