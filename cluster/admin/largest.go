package admin

import (
	"github.com/helenusdb/helenus/cql/schema"

	"github.com/helenusdb/helenus/cluster/operations"
)

// LargestPartitionsVerb completes the answer of TableStatsVerb. It is a verb of its own because it shows keys, and so is not harmless.
// Its handler comes from Options.Extra.
var LargestPartitionsVerb = declare[StatsArguments, LargestPartitions]("largestpartitions", relayedReport)

// LargestPartitions is the answer to largestpartitions. Nodes of different versions exchange it, so a field must keep its name and meaning.
type LargestPartitions struct {
	// Tables leaves out the tables that have no partition to list.
	Tables []operations.TablePartitions `json:"tables,omitempty"`
	At     int64                        `json:"at"` // milliseconds since 1970
	// Unread is the uncompressed size in bytes of the data that the lists do not cover yet. Each call reads some more.
	Unread int64 `json:"unread,omitempty"`
}

// Selector returns a function that reports whether the arguments select a table.
func (a *StatsArguments) Selector(s *schema.Snapshot) (func(*schema.Table) bool, error) {
	named, err := a.named(s)
	ids := map[schema.UUID]bool{}
	for t := range named {
		ids[t.ID] = true
	}
	return func(t *schema.Table) bool { return len(a.Names) == 0 || ids[t.ID] != a.Ignore }, err
}
