package auth

import (
	"errors"
	"strings"

	"github.com/helenusdb/helenus/cql"
)

// uncheckedText begins Cassandra's answer to a login whose role cannot be read. The answer has the code of a wrong password.
const uncheckedText = "Unable to perform authentication: "

func unchecked(cause error) error { return credentials(uncheckedText + cause.Error()) }

// IsUnchecked reports whether a login has failed before its credentials were checked, so that it may succeed later.
func IsUnchecked(err error) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && strings.HasPrefix(e.Message, uncheckedText)
}
