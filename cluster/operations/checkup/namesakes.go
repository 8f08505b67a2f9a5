package checkup

import (
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// namesakes reports the seeds and callers that belong to another cluster of the same name. Each is listed once, however many nodes see it.
func namesakes(c *Cluster) (found []operations.Finding) {
	var problems []string
	for _, n := range c.answered() {
		problems = append(problems, n.Facts.Namesakes...)
	}
	slices.Sort(problems)
	for _, problem := range slices.Compact(problems) {
		witnesses := sliceutil.Filter(c.answered(), func(n Node) bool { return slices.Contains(n.Facts.Namesakes, problem) })
		found = append(found, unsafe(fmt.Sprintf("%s It was seen by %s.", problem, inWords(addresses(witnesses))), c.NamesakeAdvice, ""))
	}
	return found
}
