package remote

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/display"
)

// Refused reports whether err is an error from the server with the given code.
func Refused(err error, code cql.ErrorCode) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && e.Code == code
}

// classes holds the Python driver's exception and summary for each code. Source: cassandra/protocol.py.
var classes = map[cql.ErrorCode]struct{ name, summary string }{
	cql.CodeServer:          {"ServerError", "Server error"},
	cql.CodeProtocol:        {"ProtocolException", "Protocol error"},
	cql.CodeCredentials:     {"BadCredentials", "Bad credentials"},
	cql.CodeUnavailable:     {"Unavailable", "Unavailable exception"},
	cql.CodeOverloaded:      {"OverloadedErrorMessage", "Coordinator node overloaded"},
	cql.CodeBootstrapping:   {"IsBootstrappingErrorMessage", "Coordinator node is bootstrapping"},
	cql.CodeTruncate:        {"TruncateError", "Error during truncate"},
	cql.CodeWriteTimeout:    {"WriteTimeout", "Coordinator node timed out waiting for replica nodes' responses"},
	cql.CodeReadTimeout:     {"ReadTimeout", "Coordinator node timed out waiting for replica nodes' responses"},
	cql.CodeReadFailure:     {"ReadFailure", "Replica(s) failed to execute read"},
	cql.CodeFunctionFailure: {"FunctionFailure", "User Defined Function failure"},
	cql.CodeWriteFailure:    {"WriteFailure", "Replica(s) failed to execute write"},
	cql.CodeCDCWrite:        {"CDCWriteException", ""},
	cql.CodeCASUnknown:      {"ErrorMessage", ""},
	cql.CodeSyntax:          {"SyntaxException", ""},
	cql.CodeUnauthorized:    {"Unauthorized", "Unauthorized"},
	cql.CodeInvalid:         {"InvalidRequest", "Invalid query"},
	cql.CodeConfig:          {"ConfigurationException", ""},
	cql.CodeAlreadyExists:   {"AlreadyExists", ""},
	cql.CodeUnprepared:      {"PreparedQueryNotFound", ""},
}

// Class returns the name of the Python driver's exception for err, and its message.
func Class(err error) (name, message string) {
	e, ok := errors.AsType[*cql.Error](err)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "OperationTimedOut", "Client request timeout"
	case !ok:
		return "ConnectionException", err.Error()
	}
	class, known := classes[e.Code]
	if d, ok := e.Detail.(*cql.AlreadyExists); ok && d.Table == "" {
		return class.name, fmt.Sprintf("Keyspace '%s' already exists", d.Keyspace)
	} else if ok {
		return class.name, fmt.Sprintf("Table '%s.%s' already exists", d.Keyspace, d.Table)
	}
	if !known {
		return "ErrorMessage", e.Message
	}
	if class.summary == "" {
		return class.name, e.Message
	}
	return class.name, fmt.Sprintf(`Error from server: code=%04x [%s] message="%s"%s`, uint32(e.Code), class.summary, e.Message, info(e.Detail))
}

func info(detail cql.Detail) string {
	const responses = " info={'consistency': '%s', 'required_responses': %d, 'received_responses': %d%s}"
	switch d := detail.(type) {
	case *cql.Unavailable:
		return fmt.Sprintf(" info={'consistency': '%s', 'required_replicas': %d, 'alive_replicas': %d}", d.Consistency, d.Required, d.Alive)
	case *cql.ReadTimeout:
		return fmt.Sprintf(responses, d.Consistency, d.BlockFor, d.Received, "")
	case *cql.WriteTimeout:
		return fmt.Sprintf(responses, d.Consistency, d.BlockFor, d.Received, ", 'write_type': '"+d.Type+"'")
	case *cql.ReadFailure:
		return fmt.Sprintf(responses, d.Consistency, d.BlockFor, d.Received, failures(d.Failures))
	case *cql.WriteFailure:
		return fmt.Sprintf(responses, d.Consistency, d.BlockFor, d.Received, failures(d.Failures))
	}
	return ""
}

func failures(list []cql.Failure) string {
	var codes []string
	for _, f := range list {
		if f.Endpoint.Addr().IsValid() { // from v5 on
			codes = append(codes, fmt.Sprintf("'%s': '0x%04x'", f.Endpoint.Addr(), uint16(f.Reason)))
		}
	}
	if codes == nil {
		return fmt.Sprintf(", 'failures': %d", len(list))
	}
	return fmt.Sprintf(", 'failures': %d, 'error_code_map': {%s}", len(list), strings.Join(codes, ", "))
}

// Error is the error of a failed request, worded as cqlsh words it.
type Error struct {
	text  string
	cause error
}

func (e *Error) Error() string { return e.text }

// Unwrap returns the error of the server or the connection.
func (e *Error) Unwrap() error { return e.cause }

// Explain rewords an error from Session.Execute in the way that cqlsh prints it.
func (s *Session) Explain(err error) error {
	name, message := Class(err)
	address := s.Target.Address()
	// After some errors the Python driver tries another node. cqlsh allows it only one node, so the error becomes NoHostAvailable.
	const noHost = "NoHostAvailable: ('Unable to complete the operation against any hosts', {<Host: %s %s>: %s})"
	switch name {
	case "OperationTimedOut":
		message = fmt.Sprintf("errors={'%s': 'Client request timeout. See Session.execute[_async](timeout)'}, last_host=%[1]s", address)
	case "Unavailable", "ConnectionException":
		return &Error{fmt.Sprintf(noHost, address, s.Server.Datacenter, name+"("+display.Quote(message)+")"), err}
	case "ServerError", "OverloadedErrorMessage", "IsBootstrappingErrorMessage", "TruncateError":
		return &Error{fmt.Sprintf(noHost, address, s.Server.Datacenter, "<"+message+">"), err}
	}
	return &Error{name + ": " + message, err}
}

// unreachable explains why a first connection failed.
func (t *Target) unreachable(err error) error {
	name, message := Class(err)
	cause := name + "(" + display.Quote(message) + ")"
	timeout, _ := errors.AsType[net.Error](err)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		cause = fmt.Sprintf(`ConnectionRefusedError(%d, "Tried connecting to [('%s', %s)]. Last error: Connection refused")`, int(syscall.ECONNREFUSED), t.Host, t.Port)
	case timeout != nil && timeout.Timeout():
		cause = fmt.Sprintf("OperationTimedOut('errors=Timed out creating connection (%g seconds), last_host=None')", t.Client.Timeout.Seconds())
	case name == "BadCredentials" && t.Client.User == "":
		cause = "AuthenticationFailed('Remote end requires authentication')"
	case name == "BadCredentials":
		cause = "AuthenticationFailed(" + display.Quote("Failed to authenticate to "+t.Address()+": "+message) + ")"
	}
	return &Error{fmt.Sprintf("('Unable to connect to any servers', {'%s': %s})", t.Address(), cause), err}
}

func (t *Target) noKeyspace(keyspace string) error {
	return fmt.Errorf("(%s, ['%s'])", display.Quote("Unable to connect to any servers using keyspace '"+keyspace+"'"), t.Host)
}
