package wire

import (
	"errors"
	"fmt"
	"net/netip"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// AppendError appends the body of an ERROR for a client with protocol version v. Error codes and fields that this version lacks are
// replaced by their closest equivalents. Some codes need a Detail. If that Detail is missing or has the wrong type, the error is sent as a
// server error, because a client would misread the body.
//
// Source: ErrorMessage.getBackwardsCompatibleException and its codec.
func AppendError(dst []byte, v cql.Version, err *cql.Error) []byte {
	code, msg := err.Code, err.Message
	head := func() { dst = AppendString(AppendInt(dst, int32(code)), msg) }
	counts := func(c cql.Consistency, received, blockFor int) {
		dst = AppendInt(AppendInt(AppendShort(dst, uint16(c)), int32(received)), int32(blockFor))
	}
	switch d := err.Detail.(type) {
	case *cql.Unavailable:
		head()
		counts(d.Consistency, d.Required, d.Alive)
	case *cql.WriteTimeout:
		kind := d.Type
		if d.Conditional && v < cql.V5 {
			kind, msg = cql.WriteCAS, timeoutText(d.Received)
		}
		head()
		counts(d.Consistency, d.Received, d.BlockFor)
		dst = AppendString(dst, string(kind))
		if d.Conditional && v >= cql.V5 {
			dst = AppendShort(dst, uint16(d.Contentions))
		}
	case *cql.CASUnknown:
		if v < cql.V5 {
			code, msg = cql.CodeWriteTimeout, timeoutText(d.Received)
		}
		head()
		counts(d.Consistency, d.Received, d.BlockFor)
		if v < cql.V5 {
			dst = AppendString(dst, string(cql.WriteCAS))
		}
	case *cql.ReadTimeout:
		head()
		counts(d.Consistency, d.Received, d.BlockFor)
		dst = types.AppendBool(dst, d.DataPresent)
	case *cql.ReadFailure:
		if v < cql.V4 {
			code, msg = cql.CodeReadTimeout, timeoutText(d.Received)
		}
		head()
		counts(d.Consistency, d.Received, d.BlockFor)
		dst = types.AppendBool(appendFailures(dst, v, d.Failures), d.DataPresent)
	case *cql.WriteFailure:
		if v < cql.V4 {
			code, msg = cql.CodeWriteTimeout, timeoutText(d.Received)
		}
		head()
		counts(d.Consistency, d.Received, d.BlockFor)
		dst = AppendString(appendFailures(dst, v, d.Failures), string(d.Type))
	case *cql.FunctionFailure:
		if v < cql.V4 {
			code, msg = cql.CodeInvalid, "ERROR FUNCTION_FAILURE: "+msg
			head()
			break
		}
		head()
		dst = AppendStringList(AppendString(AppendString(dst, d.Keyspace), d.Function), d.ArgTypes)
	case *cql.AlreadyExists:
		head()
		dst = AppendString(AppendString(dst, d.Keyspace), d.Table)
	case *cql.Unprepared:
		head()
		dst = AppendShortBytes(dst, d.ID)
	default:
		switch {
		case code == cql.CodeCDCWrite && v < cql.V4:
			code = cql.CodeInvalid
		case newDetail(code) != nil:
			code = cql.CodeServer
		}
		head()
	}
	return dst
}

// timeoutText returns the message for a timeout error that replaces another error. That replacement is made if the client's protocol
// version lacks the original error. Source: RequestTimeoutException.
func timeoutText(received int) string {
	return fmt.Sprintf("Operation timed out - received only %d responses.", received)
}

// appendFailures appends the replicas that have failed. In v5 it appends a map from their addresses to the reasons. In v4 it appends only
// their number, and in v3 nothing.
func appendFailures(dst []byte, v cql.Version, list []cql.Failure) []byte {
	if v < cql.V4 {
		return dst
	}
	dst = AppendInt(dst, int32(len(list)))
	if v >= cql.V5 {
		for _, f := range list {
			dst = AppendShort(AppendInetAddr(dst, f.Endpoint.Addr()), uint16(f.Reason))
		}
	}
	return dst
}

// newDetail returns an empty Detail of the type that belongs to the given error code. It returns nil for a code that has no details.
func newDetail(code cql.ErrorCode) cql.Detail {
	switch code {
	case cql.CodeUnavailable:
		return new(cql.Unavailable)
	case cql.CodeWriteTimeout:
		return new(cql.WriteTimeout)
	case cql.CodeReadTimeout:
		return new(cql.ReadTimeout)
	case cql.CodeReadFailure:
		return new(cql.ReadFailure)
	case cql.CodeWriteFailure:
		return new(cql.WriteFailure)
	case cql.CodeFunctionFailure:
		return new(cql.FunctionFailure)
	case cql.CodeCASUnknown:
		return new(cql.CASUnknown)
	case cql.CodeAlreadyExists:
		return new(cql.AlreadyExists)
	case cql.CodeUnprepared:
		return new(cql.Unprepared)
	}
	return nil
}

// DecodeError decodes the body of an ERROR. A v4 body has only the number of failed replicas, so the decoded failures have no addresses.
// The result err is set if the body is malformed.
func DecodeError(body []byte, v cql.Version) (e *cql.Error, err error) {
	r := NewReader(body)
	e = &cql.Error{Code: cql.ErrorCode(r.Int()), Message: r.String()}
	e.Detail = newDetail(e.Code)
	counts := func(c *cql.Consistency, received, blockFor *int) {
		*c, *received, *blockFor = r.Consistency(), int(r.Int()), int(r.Int())
	}
	switch d := e.Detail.(type) {
	case *cql.Unavailable:
		counts(&d.Consistency, &d.Required, &d.Alive)
	case *cql.WriteTimeout:
		counts(&d.Consistency, &d.Received, &d.BlockFor)
		d.Type = cql.WriteType(r.String())
		d.Conditional = d.Type == cql.WriteCAS || v >= cql.V5 && r.Len() > 0
		if d.Conditional && v >= cql.V5 {
			d.Contentions = int(r.Short())
		}
	case *cql.ReadTimeout:
		counts(&d.Consistency, &d.Received, &d.BlockFor)
		d.DataPresent = r.Byte() != 0
	case *cql.ReadFailure:
		counts(&d.Consistency, &d.Received, &d.BlockFor)
		d.Failures = readFailures(&r, v)
		d.DataPresent = r.Byte() != 0
	case *cql.WriteFailure:
		counts(&d.Consistency, &d.Received, &d.BlockFor)
		d.Failures = readFailures(&r, v)
		d.Type = cql.WriteType(r.String())
	case *cql.FunctionFailure:
		d.Keyspace, d.Function, d.ArgTypes = r.String(), r.String(), r.StringList()
	case *cql.CASUnknown:
		counts(&d.Consistency, &d.Received, &d.BlockFor)
	case *cql.AlreadyExists:
		d.Keyspace, d.Table = r.String(), r.String()
	case *cql.Unprepared:
		d.ID = append([]byte(nil), r.ShortBytes()...)
	}
	if err := r.Err(); err != nil {
		return nil, err
	}
	return e, nil
}

// maxFailures limits the number of failed replicas in a v4 error body. v4 sends only that number, and the decoder allocates an entry for
// each replica. Without the limit, a small body could cause a huge allocation.
const maxFailures = 1 << 16

func readFailures(r *Reader, v cql.Version) []cql.Failure {
	n := int(r.Int())
	if n < 0 || v >= cql.V5 && n*7 > r.Len() || n > maxFailures {
		r.Fail(cql.Protocolf("Invalid number of failures %d", n))
		return nil
	}
	list := make([]cql.Failure, n)
	if v >= cql.V5 {
		for i := range list {
			list[i] = cql.Failure{Endpoint: netip.AddrPortFrom(r.InetAddr(), 0), Reason: cql.FailureReason(r.Short())}
		}
	}
	return list
}

// AsError returns the *cql.Error that err wraps, or a server error with err's text. In the second case ok is false, and
// the caller should log the error.
func AsError(err error) (e *cql.Error, ok bool) {
	if errors.As(err, &e) {
		return e, true
	}
	return cql.Serverf("%s", err.Error()), false
}
