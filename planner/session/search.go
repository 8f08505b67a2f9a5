package session

import (
	"errors"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/planner"
)

// searchSteps replaces smallSteps in a small search. The storage engine has counted its rows before, and takes a few steps for each.
const searchSteps = 256

// triesSearch reports whether st is a search by an index that may be answered on the connection's goroutine. After a search has found too
// many rows, only the sampled calls try again, so that a broad search is seldom planned twice.
func (k *call) triesSearch(st *statement, level cql.Consistency) bool {
	p, reads := st.plan.Body.(*planner.SelectPlan)
	switch {
	case !reads || !p.Where.SeeksTerm() || len(p.Aggregates) > 0 || p.Explained != nil || st.plan.Timeout != nil:
		return false
	case k.moved || st.large.has(k.c) || (st.broad.has(k.c) && k.opts.Sampler == nil):
		return false
	}
	return !k.h.waits(st) && !k.h.cold(st) && !st.readsSynced(level)
}

// answeredSearch answers a search and returns true, unless the search turns out not to be small.
func (k *call) answeredSearch(st *statement, prepared bool, p *wire.QueryParams) bool {
	k.r.MayStall()
	k.opts.IfLong = errTooLong
	err := k.answerSmall(st, prepared, p)
	k.opts.IfLong = nil
	broad := errors.Is(err, errTooLong)
	st.broad.put(k.c, broad)
	if !broad {
		k.finish(err)
	}
	return !broad
}
