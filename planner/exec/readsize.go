package exec

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
)

// ReadLimits holds the thresholds at which a SELECT warns or fails. They apply to the total size of the values in one page, and 0 means no
// limit. The field Self identifies this node in the error. Settings: coordinator_read_size_warn_threshold,
// coordinator_read_size_fail_threshold.
type ReadLimits struct {
	WarnBytes, FailBytes int64
	Self                 netip.AddrPort
}

// countSize adds a row to the size of the result, and returns an error if that is too large.
func (s *selecting) countSize(cells [][]byte) error {
	// System tables have no size limit, because drivers must be able to read the schema.
	if schema.IsSystem(s.table.Keyspace) {
		return nil
	}
	for _, c := range cells {
		s.size += int64(len(c))
	}
	l := s.opts.ReadLimits
	if l.FailBytes == 0 || s.size <= l.FailBytes {
		return nil
	}
	text := fmt.Sprintf("Operation failed - %s: READ_SIZE from /%s", s.sizeWarnings()[0], l.Self)
	return &cql.Error{Code: cql.CodeReadFailure, Message: text, Detail: &cql.ReadFailure{
		Consistency: s.opts.Consistency, BlockFor: 1, DataPresent: true, Failures: []cql.Failure{{Endpoint: l.Self, Reason: cql.ReasonReadSize}},
	}}
}

// sizeWarnings returns the warning about the size of the result, if there is one. Source: SelectStatement.maybeWarn.
func (s *selecting) sizeWarnings() []string {
	l := s.opts.ReadLimits
	level, limit := "warning", l.WarnBytes
	if l.FailBytes > 0 && s.size > l.FailBytes {
		level, limit = "failure", l.FailBytes
	}
	if limit == 0 || s.size <= limit {
		return nil
	}
	digits := strconv.FormatInt(limit, 10)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return []string{fmt.Sprintf("Read on table %s.%s has exceeded the size %s threshold of %s bytes with %s",
		s.table.Keyspace, s.table.Name, level, digits, s.tokensText())}
}

// tokensText describes the partitions that are read, for use in a warning or an error. It shows their tokens instead of their keys.
func (s *selecting) tokensText() string {
	p := s.env.Partitioner
	if s.plan.Where.KeyRange {
		bound := func(b request.KeyBound) string {
			if b.Open {
				return p.Format(p.Min())
			}
			return p.Format(b.Token)
		}
		return "token range: (" + bound(s.read.Range.Start) + ", " + bound(s.read.Range.End) + ")"
	}
	tokens := sliceutil.Append(nil, s.keys, func(key []byte) string { return p.Format(p.Token(key)) })
	if len(tokens) == 1 {
		return "token: " + tokens[0]
	}
	return "tokens: [" + strings.Join(tokens, ", ") + "]"
}
