package client

import (
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cql"
)

// NotApplied reports whether a node has refused a request for a passing reason, before the request had any effect. Even a request that is
// not idempotent may then be sent again, at best to another node.
func NotApplied(err error) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && slices.Contains([]cql.ErrorCode{cql.CodeUnavailable, cql.CodeOverloaded, cql.CodeBootstrapping, cql.CodeUnprepared}, e.Code)
}

// Transient reports whether an idempotent request may succeed if it is sent again: it was refused, has timed out, or has lost its connection.
func Transient(err error) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return !ok || NotApplied(err) || e.Code == cql.CodeReadTimeout || e.Code == cql.CodeWriteTimeout
}
