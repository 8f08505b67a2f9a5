package operations

import (
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// PastTable names a table, which may have been dropped.
type PastTable struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
}

// PastCopy holds the arguments of undocopy, which stages a table's earlier rows for a restore that has begun.
type PastCopy struct {
	RestoreTarget
	PastTable
	// Original is the id that the table had at the time At.
	Original schema.UUID  `json:"original"`
	At       time.Time    `json:"at"`
	Ranges   token.Ranges `json:"ranges"`
}

// Undo says how far back a node's undo window reaches. Times are in seconds.
type Undo struct {
	Window int64 `json:"window"`
	Reach  int64 `json:"reach"`
	// Crowded says that a lack of disk space has cut the reach to less than half of the window.
	Crowded bool `json:"crowded,omitempty"`
}
