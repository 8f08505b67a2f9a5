package coordinator

import (
	"errors"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql"
)

// ErrLacking means that a replica refuses a request because it has lost rows that the request needs. The replica has done nothing, so the
// coordinator asks another replica. Nodes recognize the error by its text.
var ErrLacking = &messaging.Failure{Reason: cql.ReasonTimeout, Text: "the replica has lost rows and does not have them back yet; its log says why"}

// IsLacking reports whether err is ErrLacking, from this node or another.
func IsLacking(err error) bool {
	f, ok := errors.AsType[*messaging.Failure](err)
	return ok && *f == *ErrLacking
}
