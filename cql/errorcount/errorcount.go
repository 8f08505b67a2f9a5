// Package errorcount counts the errors that clients get, by the codes of the protocol. The metrics, the history and the statistics by
// statement share its names for the codes.
package errorcount

import (
	"sync/atomic"

	"github.com/helenusdb/helenus/cql"
)

// codes lists all error codes. The files of the history depend on the order, so a new code goes to the end.
var codes = [...]struct {
	code cql.ErrorCode
	name string
}{
	{cql.CodeServer, "server_error"}, {cql.CodeProtocol, "protocol_error"}, {cql.CodeCredentials, "bad_credentials"},
	{cql.CodeUnavailable, "unavailable"}, {cql.CodeOverloaded, "overloaded"}, {cql.CodeBootstrapping, "is_bootstrapping"},
	{cql.CodeTruncate, "truncate_error"}, {cql.CodeWriteTimeout, "write_timeout"}, {cql.CodeReadTimeout, "read_timeout"},
	{cql.CodeReadFailure, "read_failure"}, {cql.CodeFunctionFailure, "function_failure"}, {cql.CodeWriteFailure, "write_failure"},
	{cql.CodeCDCWrite, "cdc_write_failure"}, {cql.CodeCASUnknown, "cas_write_unknown"}, {cql.CodeSyntax, "syntax_error"},
	{cql.CodeUnauthorized, "unauthorized"}, {cql.CodeInvalid, "invalid"}, {cql.CodeConfig, "config_error"},
	{cql.CodeAlreadyExists, "already_exists"}, {cql.CodeUnprepared, "unprepared"},
}

// Kind is an error code as a small number, from 0 to Kinds-1.
type Kind int

// Kinds is the number of error codes.
const Kinds = Kind(len(codes))

// KindOf returns the kind of a code. A code that the protocol lacks counts as a server error.
func KindOf(code cql.ErrorCode) Kind {
	for k := range Kinds {
		if codes[k].code == code {
			return k
		}
	}
	return 0
}

// String returns the name of the code in Cassandra's ExceptionCode, in lower case.
func (k Kind) String() string { return codes[k].name }

// Counts holds a number for each Kind.
type Counts [Kinds]int64

// ByName returns the numbers that are not 0, by the names of their codes.
func (c Counts) ByName() map[string]int64 {
	named := map[string]int64{}
	for k, n := range c {
		if n != 0 {
			named[Kind(k).String()] = n
		}
	}
	return named
}

// Counter is safe for concurrent use. The zero value has counted nothing.
type Counter struct{ counts [Kinds]atomic.Int64 }

// Add counts one error.
func (c *Counter) Add(code cql.ErrorCode) { c.counts[KindOf(code)].Add(1) }

// Load returns the totals.
func (c *Counter) Load() (all Counts) {
	for k := range all {
		all[k] = c.counts[k].Load()
	}
	return all
}
