package session

import (
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/planner"
)

const (
	// longestPage is how long a page may take among tombstones. No known client waits longer by default: Spark waits two minutes.
	longestPage = 2 * time.Minute
	// shareTime is what each share of tombstones adds to the time that a read may spend in waiting for turns and in user functions. It is
	// many times the work of a share. So a read gets through any number of tombstones on a busy node, but still fails on an overloaded one.
	shareTime = 100 * time.Millisecond
)

// TakesShortPages implements exec.Deadline.
func (k *call) TakesShortPages() bool { return k.c.c.Options()[wire.OptionShortPages] == "1" }

// PageIsDue implements exec.Deadline. A page is due after half of its timeout. The other half is left for the replicas' last answers, and for
// the way to a client whose own timeout equals the node's.
func (k *call) PageIsDue() bool {
	t := k.h.timeouts()
	limit := t.Read
	if !k.deadline.IsZero() {
		limit = k.deadline.Sub(k.r.Arrived)
	} else if p, ok := k.running.Body.(*planner.SelectPlan); ok && p.Where != nil && p.Where.KeyRange {
		limit = t.Range
	}
	return time.Since(k.r.Arrived) >= limit/2
}

// PageTimeout implements exec.Deadline. A statement with a timeout of its own ends by its context instead. The error reports too few
// responses, because drivers repeat a read that has had enough of them.
func (k *call) PageTimeout() error {
	if !k.deadline.IsZero() {
		return nil
	}
	t := k.h.timeouts()
	limit := max(longestPage, t.Read, t.Range)
	if time.Since(k.r.Arrived) < limit {
		return nil
	}
	text := fmt.Sprintf("Operation timed out - the page was not full after %.0f seconds, and the read was still passing tombstones. "+
		"Read a narrower range, or allow more time with USING TIMEOUT", limit.Seconds())
	return &cql.Error{Code: cql.CodeReadTimeout, Message: text, Detail: &cql.ReadTimeout{Consistency: k.opts.Consistency, BlockFor: 1}}
}

// PassShare implements exec.Deadline.
func (k *call) PassShare() {
	if k.deadline.IsZero() {
		k.out.extraTime += shareTime
		k.opts.Task.WaitLonger(shareTime)
	}
}
