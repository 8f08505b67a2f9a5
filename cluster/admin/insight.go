package admin

import (
	"github.com/helenusdb/helenus/cql/statements"

	"github.com/helenusdb/helenus/cluster/operations"
)

// These verbs ask all nodes what they have done. Their handlers come from Options.Extra.
var (
	TopQueriesVerb = declare[QuerySelection, TopQueries]("topqueries", 0)
	DiagnoseVerb   = declare[Profile, Diagnosis]("diagnose", lasting)
)

// Asked identifies a member to which a question was put.
type Asked struct {
	Address string             `json:"address"`
	HostID  string             `json:"host_id"`
	Silence operations.Silence `json:"silence,omitempty"`
}

// NoHistory is the Silence of a node with history_enabled: false. PartialHistory is that of a node which could tell only what it has in memory.
const (
	NoHistory      operations.Silence = "history is off"
	PartialHistory operations.Silence = "disk too slow, so only the last minutes"
)

// QuerySelection holds the arguments of topqueries.
type QuerySelection struct {
	// From and To select a range of the history, in Unix milliseconds. A negative From counts back from now, and a To of 0 means now. If
	// From is 0, the figures are those since each node's start.
	From int64 `json:"from,omitempty"`
	To   int64 `json:"to,omitempty"`
	// Top is the number of statements wanted, or 0 for all.
	Top int `json:"top,omitempty"`
}

// TopQueries lists the costliest statements of the cluster.
type TopQueries struct {
	Statements []statements.Judged `json:"statements"`
	// Failing lists statements that have errors, and are too cheap for the list above. Its row of the other statements includes them.
	Failing []statements.Judged `json:"failing,omitempty"`
	// OnlyOwn is true if the statements of other roles are hidden.
	OnlyOwn bool `json:"only_own,omitempty"`
	// Missing lists the nodes whose figures are left out.
	Missing []Asked `json:"missing,omitempty"`
}

// Diagnosis holds the files for a bug report, by their paths. Missing says what could not be collected.
type Diagnosis struct {
	Files   map[string][]byte `json:"files"`
	Missing []string          `json:"missing,omitempty"`
}
