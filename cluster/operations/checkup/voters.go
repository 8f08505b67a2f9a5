package checkup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

const votersCheck = "voters"

// voters only informs, because with fewer than three sites one of them must hold a majority.
func voters(c *Cluster) []operations.Finding {
	if len(c.Voters) == 0 {
		return nil
	}
	var names, vital []string
	for _, n := range c.Voters {
		names = append(names, fmt.Sprintf("%v (%s, %s)", n.Internode, n.DC, n.Rack))
		if 2*sliceutil.Count(c.Voters, n.SharesRack) >= len(c.Voters) {
			vital = append(vital, fmt.Sprintf("rack %s in %s", n.Rack, n.DC))
		} else if 2*len(ring.InDC(c.Voters, n.DC)) >= len(c.Voters) {
			vital = append(vital, "data center "+n.DC)
		}
	}
	slices.Sort(names)
	slices.Sort(vital)
	text := "These nodes vote: " + strings.Join(names, ", ") + "."
	if len(vital) > 0 {
		text += " The loss of " + strings.Join(slices.Compact(vital), " or of ") + " would freeze the schema and the ring."
	}
	return []operations.Finding{{Verdict: operations.Safe, Problem: text}}
}
