package cql

import (
	"encoding/hex"
	"fmt"
	"net/netip"
)

// ErrorCode is the code of an ERROR message. Source: native_protocol_v5.spec 9.
type ErrorCode uint32

// The error codes of the protocol. The server never sends any other code, because drivers treat an unknown one as a
// corrupt frame.
const (
	CodeServer          ErrorCode = 0x0000
	CodeProtocol        ErrorCode = 0x000A
	CodeCredentials     ErrorCode = 0x0100
	CodeUnavailable     ErrorCode = 0x1000
	CodeOverloaded      ErrorCode = 0x1001
	CodeBootstrapping   ErrorCode = 0x1002
	CodeTruncate        ErrorCode = 0x1003
	CodeWriteTimeout    ErrorCode = 0x1100
	CodeReadTimeout     ErrorCode = 0x1200
	CodeReadFailure     ErrorCode = 0x1300
	CodeFunctionFailure ErrorCode = 0x1400
	CodeWriteFailure    ErrorCode = 0x1500
	CodeCDCWrite        ErrorCode = 0x1600
	CodeCASUnknown      ErrorCode = 0x1700
	CodeSyntax          ErrorCode = 0x2000
	CodeUnauthorized    ErrorCode = 0x2100
	CodeInvalid         ErrorCode = 0x2200
	CodeConfig          ErrorCode = 0x2300
	CodeAlreadyExists   ErrorCode = 0x2400
	CodeUnprepared      ErrorCode = 0x2500
)

// Error is an error for the client: a code, Cassandra's text, and the additional fields that the code requires. It is
// created where the error is detected; only wire.AppendError encodes it.
type Error struct {
	Code    ErrorCode
	Message string
	// Detail holds the additional fields of the code, or nil. Its type depends on Code: Unavailable, WriteTimeout,
	// ReadTimeout, ReadFailure, WriteFailure, FunctionFailure, CASUnknown, AlreadyExists, Unprepared.
	Detail Detail
	// Cause lets the server recognize an error whose code is shared by many others. It may be nil, and is not sent to clients.
	Cause error
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// Because sets the error's cause, and returns the error.
func (e *Error) Because(cause error) *Error {
	e.Cause = cause
	return e
}

// Detail is implemented by the structs that Error.Detail can hold.
type Detail interface{ errorDetail() }

// WriteType is the kind of write that failed. Source: org.apache.cassandra.db.WriteType.
type WriteType string

// The write types. Retry policies of drivers depend on them.
const (
	WriteSimple        WriteType = "SIMPLE"
	WriteBatch         WriteType = "BATCH"
	WriteUnloggedBatch WriteType = "UNLOGGED_BATCH"
	WriteCounter       WriteType = "COUNTER"
	WriteBatchLog      WriteType = "BATCH_LOG"
	WriteCAS           WriteType = "CAS"
	WriteView          WriteType = "VIEW"
	WriteCDC           WriteType = "CDC"
)

// FailureReason is the reason why a replica failed. Source: org.apache.cassandra.exceptions.RequestFailureReason.
type FailureReason uint16

// The reasons defined by the protocol.
const (
	ReasonUnknown            FailureReason = 0
	ReasonTooManyTombstones  FailureReason = 1
	ReasonTimeout            FailureReason = 2
	ReasonIncompatibleSchema FailureReason = 3
	ReasonReadSize           FailureReason = 4
	ReasonNodeDown           FailureReason = 5
	ReasonIndexNotAvailable  FailureReason = 6
	ReasonTooManyIndexes     FailureReason = 7
)

var reasonNames = [...]string{
	"UNKNOWN", "READ_TOO_MANY_TOMBSTONES", "TIMEOUT", "INCOMPATIBLE_SCHEMA", "READ_SIZE", "NODE_DOWN", "INDEX_NOT_AVAILABLE", "READ_TOO_MANY_INDEXES",
}

// String returns Cassandra's name of the reason.
func (r FailureReason) String() string {
	if int(r) < len(reasonNames) {
		return reasonNames[r]
	}
	return "UNKNOWN"
}

// Failure is the failure of one replica.
type Failure struct {
	Endpoint netip.AddrPort
	Reason   FailureReason
}

// Unavailable says that fewer replicas are alive than the consistency level requires.
type Unavailable struct {
	Consistency     Consistency
	Required, Alive int
}

// WriteTimeout says that too few replicas acknowledged a write in time.
type WriteTimeout struct {
	Consistency        Consistency
	Received, BlockFor int
	// Type is WriteCAS for a conditional write. It is WriteSimple if Paxos has already decided that write, but too few replicas have
	// stored it yet.
	Type WriteType
	// Conditional is true for a conditional write, and Contentions is how often that write was retried. Only clients of protocol v5
	// receive this information.
	Conditional bool
	Contentions int
}

// ReadTimeout says that too few replicas answered a read in time.
type ReadTimeout struct {
	Consistency        Consistency
	Received, BlockFor int
	DataPresent        bool
}

// ReadFailure says that replicas answered a read with errors.
type ReadFailure struct {
	Consistency        Consistency
	Received, BlockFor int
	Failures           []Failure
	DataPresent        bool
}

// WriteFailure says that replicas failed to write.
type WriteFailure struct {
	Consistency        Consistency
	Received, BlockFor int
	Failures           []Failure
	Type               WriteType
}

// FunctionFailure says that a function or an arithmetic operator failed.
type FunctionFailure struct {
	Keyspace, Function string
	ArgTypes           []string
}

// CASUnknown says that only a minority accepted a proposal, so the outcome of the conditional write is unknown.
type CASUnknown struct {
	Consistency        Consistency
	Received, BlockFor int
}

// AlreadyExists names the existing object. Table is empty for a keyspace.
type AlreadyExists struct{ Keyspace, Table string }

// Unprepared says that a prepared statement is unknown. ID is the id that the client sent.
type Unprepared struct{ ID []byte }

func (*Unavailable) errorDetail()     {}
func (*WriteTimeout) errorDetail()    {}
func (*ReadTimeout) errorDetail()     {}
func (*ReadFailure) errorDetail()     {}
func (*WriteFailure) errorDetail()    {}
func (*FunctionFailure) errorDetail() {}
func (*CASUnknown) errorDetail()      {}
func (*AlreadyExists) errorDetail()   {}
func (*Unprepared) errorDetail()      {}

// Invalidf returns an InvalidRequestException (0x2200).
func Invalidf(format string, args ...any) *Error { return errorf(CodeInvalid, format, args) }

// Syntaxf returns a SyntaxException (0x2000).
func Syntaxf(format string, args ...any) *Error { return errorf(CodeSyntax, format, args) }

// Configf returns a ConfigurationException (0x2300).
func Configf(format string, args ...any) *Error { return errorf(CodeConfig, format, args) }

// Protocolf returns a ProtocolException (0x000A).
func Protocolf(format string, args ...any) *Error { return errorf(CodeProtocol, format, args) }

// Unauthorizedf returns an UnauthorizedException (0x2100).
func Unauthorizedf(format string, args ...any) *Error { return errorf(CodeUnauthorized, format, args) }

// Serverf returns a ServerError (0x0000), which means a fault of the server and never a mistake of the user.
func Serverf(format string, args ...any) *Error { return errorf(CodeServer, format, args) }

func errorf(code ErrorCode, format string, args []any) *Error {
	if len(args) == 0 {
		return &Error{Code: code, Message: format}
	}
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// UnavailableError returns error 0x1000 with Cassandra's text. dc is empty unless the level counts a single data
// center.
func UnavailableError(c Consistency, dc string, required, alive int) *Error {
	msg := "Cannot achieve consistency level " + c.String()
	if dc != "" {
		msg += " in DC " + dc
	}
	return &Error{Code: CodeUnavailable, Message: msg, Detail: &Unavailable{c, required, alive}}
}

// KeyspaceExists returns error 0x2400 for a keyspace.
func KeyspaceExists(ks string) *Error {
	return &Error{Code: CodeAlreadyExists, Message: fmt.Sprintf("Cannot add existing keyspace %q", ks), Detail: &AlreadyExists{ks, ""}}
}

// TableExists returns error 0x2400 for a table.
func TableExists(ks, table string) *Error {
	return &Error{
		Code: CodeAlreadyExists, Message: fmt.Sprintf("Cannot add already existing table %q to keyspace %q", table, ks),
		Detail: &AlreadyExists{ks, table},
	}
}

// UnpreparedError returns error 0x2500. It copies id.
func UnpreparedError(id []byte) *Error {
	return &Error{
		Code: CodeUnprepared, Message: "Prepared query with ID " + hex.EncodeToString(id) + " not found (either the query was not prepared on this host " +
			"(maybe the host has been restarted?) or you have prepared too many queries and it has been evicted from the internal cache)",
		Detail: &Unprepared{append([]byte(nil), id...)},
	}
}

// FunctionError returns error 0x1400 for the function ks.name. argTypes are its argument types in CQL.
func FunctionError(ks, name string, argTypes []string, message string) *Error {
	return &Error{Code: CodeFunctionFailure, Message: message, Detail: &FunctionFailure{ks, name, argTypes}}
}
