package checkup

import (
	"fmt"
	"path"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/shellword"
)

const leftoverCheck = "unused-files"

// These are the values of Leftover.Kind. The constants of the same names in storage/folder explain them.
const (
	LeftAside    = "aside"
	LeftParcel   = "parcel"
	LeftCopied   = "copied"
	LeftSnapshot = "snapshot"
	LeftInvalid  = "invalid"
)

// Leftover is a folder with files that a node neither uses nor deletes.
type Leftover struct {
	Kind     string `json:"kind"`
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	// Dropped says that the schema has no such table.
	Dropped bool   `json:"dropped,omitempty"`
	Dir     string `json:"dir"`
	Bytes   int64  `json:"bytes"`
}

// leftovers reports all files as safe, because a rolling restart need not wait for a person.
func leftovers(c *Cluster) (found []operations.Finding) {
	for _, n := range c.answered() {
		for _, x := range n.Facts.Leftovers {
			found = append(found, x.finding(n.Address))
		}
	}
	return found
}

func (x *Leftover) finding(node string) operations.Finding {
	f := operations.Finding{Verdict: operations.Safe}
	files := fmt.Sprintf("%s of %s.%s in %s", size(x.Bytes), x.Keyspace, x.Table, x.Dir)
	switch x.Kind {
	case LeftCopied:
		f.Problem = fmt.Sprintf("Node %s has not loaded the SSTables that were copied in: %s.", node, files)
		f.Fix = "Its next start loads them, which can bring deleted rows back. Delete them, or load them now on that node."
		f.Command = fmt.Sprintf("nodetool refresh %s %s", x.Keyspace, x.Table)
	case LeftParcel:
		f.Problem = fmt.Sprintf("Node %s has set aside the schema or the ring of a snapshot: %s.", node, files)
		f.Fix = "Delete the folder. To restore the whole node instead, stop it, and then copy the snapshot back."
	case LeftSnapshot:
		f.Problem = fmt.Sprintf("Node %s has a snapshot without manifest.json, which may be incomplete: %s.", node, files)
		f.Fix = "Unless you have put those files there, clear the snapshot on that node."
		f.Command = fmt.Sprintf("nodetool clearsnapshot -t %s %s", shellword.Quote(path.Base(x.Dir)), x.Keyspace)
	case LeftInvalid:
		f.Problem = fmt.Sprintf("Node %s has set aside writes with invalid values: %s.", node, files)
		f.Fix = "The table lacks those values. The node's log has the token of each write. Write the right values, and delete the folder."
	default:
		f.Problem = fmt.Sprintf("Node %s has set aside SSTables that it does not use: %s.", node, files)
		f.Fix = "Delete the folder, because it can hold rows that were deleted since. If you have copied them in and want their rows, "
		if x.Dropped {
			f.Fix += "create the table again, and "
		}
		f.Fix += "load them on that node."
		f.Command = fmt.Sprintf("nodetool import %s %s %s", x.Keyspace, x.Table, shellword.Quote(x.Dir))
	}
	return f
}
