package planner

import (
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// useTimeout prepares USING TIMEOUT. e may be nil.
func (s *scope) useTimeout(e ast.Expr) (err error) {
	if e != nil {
		recv := Spec{Keyspace: "[batch]", Table: "[batch]", Name: "[timeout]", Type: types.TDuration}
		if s.table != nil {
			recv = s.named(recv.Name, recv.Type)
		}
		s.timeout, err = s.term(e, recv)
	}
	return err
}

// errTimeoutInBatch is the error for USING TIMEOUT in a statement of a batch.
var errTimeoutInBatch = cql.Invalidf("USING TIMEOUT must be set on the BATCH, not on its statements")

// CheckInBatch returns an error if the plan cannot be part of a BATCH message.
func (p *Plan) CheckInBatch() error {
	if p.Timeout != nil {
		return errTimeoutInBatch
	}
	return nil
}

// TimeoutOf evaluates USING TIMEOUT. It returns 0 if the statement has no such clause, or if its bind marker is unset.
func (p *Plan) TimeoutOf(env *Env) (time.Duration, error) {
	if p.Timeout == nil {
		return 0, nil
	}
	v, unset, err := p.Timeout.Eval(env)
	if err != nil || unset {
		return 0, err
	}
	return asTimeout(types.ParseDurationBytes(v))
}

// asTimeout converts the result of parsing a duration to a timeout. It returns an error unless the duration is valid and in range.
func asTimeout(d types.DurationValue, err error) (time.Duration, error) {
	if err != nil || d.Months != 0 || d.Days != 0 || d.Nanos < int64(time.Millisecond) || d.Nanos > int64(maxTimeout) {
		return 0, cql.Invalidf("The timeout must be between 1ms and 24h, without days and months")
	}
	return time.Duration(d.Nanos), nil
}

const maxTimeout = 24 * time.Hour
