package firststart

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
)

const (
	// joinPatience is how long a statement waits for replicas that have not joined the cluster yet.
	joinPatience = time.Minute
	// noticeTime is how long the failure detector needs to notice a silent node.
	noticeTime = 5 * time.Second
)

// attempt records the state of the ring in which a statement was sent.
type attempt struct {
	// first is the time of the statement's first attempt since the ring has changed.
	first  time.Time
	upsets uint64
	calm   bool
	logged bool
}

func (s *Start) newAttempt() attempt {
	founding := s.node.Node.Founding
	return attempt{first: time.Now(), upsets: founding.Upsets(), calm: founding.Unrest() == nil}
}

func hasCode(err error, codes ...cql.ErrorCode) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && slices.Contains(codes, e.Code)
}

// isRejection reports whether the server has found fault with a statement, and so has not applied it.
func isRejection(err error) bool {
	return hasCode(err, cql.CodeSyntax, cql.CodeInvalid, cql.CodeAlreadyExists, cql.CodeUnauthorized)
}

// awaitRetry reports whether a failed statement deserves another attempt, and waits until that attempt can succeed. A statement that may
// have been applied is repeated only if the ring explains its failure, because a repeated counter update counts twice.
func (s *Start) awaitRetry(ctx context.Context, a *attempt, failure error) bool {
	founding := s.node.Node.Founding
	if founding.IsAlone() || hasCode(failure, cql.CodeSyntax, cql.CodeAlreadyExists) || ctx.Err() != nil {
		return false
	}
	var patience time.Duration
	if hasCode(failure, cql.CodeReadTimeout, cql.CodeWriteTimeout, cql.CodeCASUnknown) {
		patience = noticeTime
	}
	switch {
	case poll(ctx, patience, func() bool { return !a.calm || founding.Upsets() != a.upsets }):
		s.opts.Log.Warn("A statement has failed while the ring was changing. It runs again when all nodes are up",
			slog.Any("error", failure), slog.Any("waits_because", founding.Unrest()))
		poll(ctx, math.MaxInt64, func() bool { return founding.Unrest() == nil })
		*a = s.newAttempt()
	// The statement may need more nodes than have joined. Or the first role belongs to a new node, which has yet to create it.
	case hasCode(failure, cql.CodeUnavailable, cql.CodeUnauthorized) && time.Since(a.first) < joinPatience:
		if !a.logged {
			s.opts.Log.Warn("A statement waits for up to a minute, because it may need nodes that are still starting", slog.Any("error", failure))
		}
		a.logged = true
		poll(ctx, time.Second, func() bool { return founding.Upsets() != a.upsets })
	default:
		return false
	}
	s.node.EnsureLogins(ctx)
	return ctx.Err() == nil
}
