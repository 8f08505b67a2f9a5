package ringview

import (
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cql"
)

// Timing of a change of the metadata.
const (
	// ChangeTimeout is how long a change may wait for the majority that decides on it.
	ChangeTimeout = 10 * time.Second
	// CatchUpTimeout is how long a starting node waits for changes that were made while it was away.
	CatchUpTimeout = 5 * time.Second
	// ChangeAgain is the longest delay before retrying a change that lost a race.
	ChangeAgain = 20 * time.Millisecond
)

// StalledError returns the error that refuses a request because the metadata log cannot be written. On this error, drivers try another
// node.
func StalledError(what string, reason error) error {
	return &cql.Error{Code: cql.CodeOverloaded, Message: fmt.Sprintf("%s, because this node cannot write to its disk (%v)", what, reason)}
}
