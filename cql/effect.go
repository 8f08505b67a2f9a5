package cql

import (
	"errors"
	"net/netip"
)

// Unapplied reports whether an error tells drivers that their request has had no effect. After such an error, they send even a counter
// update or a list append again.
func Unapplied(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && (e.Code == CodeOverloaded || e.Code == CodeUnavailable || e.Code == CodeBootstrapping)
}

// Effect records whether a write may have changed anything. The zero value says that it has not. Begin and End do nothing on a nil Effect.
type Effect struct {
	kind  WriteType
	level Consistency
}

// Begin records that the write is handed to the cluster.
func (f *Effect) Begin(kind WriteType, level Consistency) {
	if f != nil {
		f.kind, f.level = kind, level
	}
}

// End takes the cluster's result, which may say that nothing was applied after all.
func (f *Effect) End(err error) {
	if f != nil && err != nil && Unapplied(err) {
		*f = Effect{}
	}
}

// Possible reports whether the write may have changed something.
func (f *Effect) Possible() bool { return f.kind != "" }

// Answer returns the error that the client gets in place of e. If the write may have changed something, an error after which some driver
// would repeat it becomes a WriteFailure of the given node.
func (f *Effect) Answer(e *Error, node netip.AddrPort) *Error {
	if !f.Possible() || !Unapplied(e) && e.Code != CodeServer {
		return e
	}
	return &Error{
		Code: CodeWriteFailure, Message: "The write may have been applied, but then an error occurred: " + e.Message,
		Detail: &WriteFailure{Consistency: f.level, BlockFor: 1, Failures: []Failure{{Endpoint: node}}, Type: f.kind},
	}
}
