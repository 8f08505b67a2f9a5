package intercept

import (
	"errors"
	"net/netip"

	"github.com/helenusdb/helenus/cql"
)

// Disconnect is the name of the failure that closes the client's connection.
const Disconnect = "disconnect"

// ErrDisconnect is the cause of a chosen error that must close the client's connection.
var ErrDisconnect = errors.New("the test closes the connection")

// errorCodes holds the errors that a test can choose, by name.
var errorCodes = map[string]cql.ErrorCode{
	"write_timeout": cql.CodeWriteTimeout, "read_timeout": cql.CodeReadTimeout, "write_failure": cql.CodeWriteFailure, "read_failure": cql.CodeReadFailure,
	"cas_write_unknown": cql.CodeCASUnknown, "unavailable": cql.CodeUnavailable, "overloaded": cql.CodeOverloaded, "bootstrapping": cql.CodeBootstrapping,
	"server_error": cql.CodeServer, "truncate_error": cql.CodeTruncate, "syntax_error": cql.CodeSyntax, "config_error": cql.CodeConfig,
	"invalid": cql.CodeInvalid, "unauthorized": cql.CodeUnauthorized, Disconnect: cql.CodeServer,
}

// errorFor returns the named error. Its details say that no replica has answered, and have the request's level and type of write, because
// the retry policies of drivers decide by them.
func errorFor(name string, q *Request) *cql.Error {
	e := &cql.Error{Code: errorCodes[name], Message: "The test has made this statement fail with " + name}
	failed := []cql.Failure{{Endpoint: netip.MustParseAddrPort("127.0.0.1:7000")}}
	e.Detail = map[cql.ErrorCode]cql.Detail{
		cql.CodeWriteTimeout: &cql.WriteTimeout{Consistency: q.Level, BlockFor: 1, Type: q.WriteType, Conditional: q.WriteType == cql.WriteCAS},
		cql.CodeReadTimeout:  &cql.ReadTimeout{Consistency: q.Level, BlockFor: 1},
		cql.CodeWriteFailure: &cql.WriteFailure{Consistency: q.Level, BlockFor: 1, Type: q.WriteType, Failures: failed},
		cql.CodeReadFailure:  &cql.ReadFailure{Consistency: q.Level, BlockFor: 1, Failures: failed},
		cql.CodeCASUnknown:   &cql.CASUnknown{Consistency: q.Level, BlockFor: 1},
		cql.CodeUnavailable:  &cql.Unavailable{Consistency: q.Level, Required: 1},
	}[e.Code]
	if name == Disconnect {
		e.Cause = ErrDisconnect
	}
	return e
}
