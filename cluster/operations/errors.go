package operations

import (
	"fmt"
)

// The kinds of errors.
const (
	// KindArgument means that an argument is invalid or names something that does not exist.
	KindArgument = "argument"
	// KindRefused means that an argument is invalid, like KindArgument. It is used where Cassandra's nodetool reports a failure instead of
	// a usage error.
	KindRefused = "refused"
	// KindFailed means that the call was understood but could not be carried out.
	KindFailed = "failed"
	// KindUnsupported means that this version lacks the feature.
	KindUnsupported = "unsupported"
	// KindDenied means that the caller is not authorized.
	KindDenied = "denied"
)

// Error is the answer of an admin operation that has failed.
type Error struct {
	Kind    string `json:"kind"`
	Message string `json:"error"`
}

// Error implements error.
func (e *Error) Error() string { return e.Message }

// Argument returns an error of KindArgument.
func Argument(format string, args ...any) error {
	return &Error{Kind: KindArgument, Message: fmt.Sprintf(format, args...)}
}

// Refused returns an error of KindRefused.
func Refused(format string, args ...any) error {
	return &Error{Kind: KindRefused, Message: fmt.Sprintf(format, args...)}
}

// Failed returns an error of KindFailed.
func Failed(format string, args ...any) error {
	return &Error{Kind: KindFailed, Message: fmt.Sprintf(format, args...)}
}

// Unsupported returns an error of KindUnsupported.
func Unsupported(format string, args ...any) error {
	return &Error{Kind: KindUnsupported, Message: fmt.Sprintf(format, args...)}
}
