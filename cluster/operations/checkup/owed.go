package checkup

import (
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// owedCheck is the name of a check that appears only while rows are owed.
const owedCheck = "owed"

func owedRows(c *Cluster) []operations.Finding {
	return sliceutil.Map(c.Owed, func(d operations.Debt) operations.Finding {
		return unsafe(d.Summary()+" Reads and backups may miss them.", d.Advice, "")
	})
}
