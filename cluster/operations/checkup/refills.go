package checkup

import (
	"fmt"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
)

const refillCheck = "lost-rows"

// Refills is what a node reports about the rows that it has lost.
type Refills struct {
	// Tables names the tables in which the node refuses some reads, and Waits says why it has not fetched their rows yet.
	Tables []string `json:"tables,omitempty"`
	Waits  []string `json:"waits,omitempty"`
	// Damaged names the tables in which a node without peers has a damaged SSTable. Such a node keeps it until the operator decides.
	Damaged []string `json:"damaged,omitempty"`
	// Snapshots lists the snapshots with rows that the node has taken for deleted.
	Snapshots []RefillSnapshot `json:"snapshots,omitempty"`
}

// RefillSnapshot is the snapshot of one table.
type RefillSnapshot struct {
	Tag      string `json:"tag"`
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	Dir      string `json:"dir"`
}

// refills reports a snapshot as safe, because the node has finished its work, and a rolling restart need not wait for a person.
func refills(c *Cluster) []operations.Finding {
	var open, ended []operations.Finding
	for _, n := range c.answered() {
		r := &n.Facts.Refills
		if len(r.Tables) > 0 {
			open = append(open, unsafe(fmt.Sprintf("Node %s has lost rows of %s, and refuses reads of them.", n.Address, inWords(r.Tables)),
				"Stop no other replica until it has fetched them. It says: "+strings.Join(r.Waits[:min(len(r.Waits), maxNames)], " "), ""))
		}
		if len(r.Damaged) > 0 {
			open = append(open, unsafe(fmt.Sprintf("Node %s has damaged SSTables of %s, and reads of the damaged parts fail.", n.Address, inWords(r.Damaged)),
				"Run nodetool scrub --dry-run to see what a scrub would give up. Afterwards, restore those rows from a backup.", ""))
		}
		for _, s := range r.Snapshots {
			ended = append(ended, operations.Finding{
				Verdict: operations.Safe,
				Problem: fmt.Sprintf("Node %s has moved old rows of %s.%s that no other replica had into the snapshot %s.", n.Address, s.Keyspace, s.Table, s.Tag),
				Fix: fmt.Sprintf("If rows are missing, run nodetool import %s %s %s on that node, and then a repair. That can also bring deleted rows back.",
					s.Keyspace, s.Table, s.Dir),
			})
		}
	}
	return append(open, ended...)
}
