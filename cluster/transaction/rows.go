package transaction

import (
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// unfiltered returns a read of all that the filters of rd have to see. Filters can only be applied to merged rows.
func unfiltered(rd *request.Read) *request.Read {
	if len(rd.Filter) == 0 {
		return rd
	}
	all := *rd
	all.Columns, all.Filter, all.RowLimit, all.PartitionLimit, all.Distinct = rd.ColumnsWith(rd.Filter), nil, 0, 0, false
	return &all
}

// sameAnswers returns the answers that came with the votes, or nil unless they are all that the request needs.
func (x *run) sameAnswers(p *poll) []*answer.Answer {
	answers := make([]*answer.Answer, 0, len(x.reads))
	for _, rd := range x.reads {
		a := sameAnswer(p, rd)
		if a == nil {
			release(answers)
			return nil
		}
		answers = append(answers, a)
	}
	return answers
}

func sameAnswer(p *poll, rd *request.Read) *answer.Answer {
	a, err := answer.DecodeFor(rd.Memory, p.answer(rd), rd.Table)
	if err != nil {
		return nil
	}
	if !suffices(a, rd) {
		a.Paid.Close()
		return nil
	}
	return a
}

func release(answers []*answer.Answer) {
	for _, a := range answers {
		if a != nil {
			a.Paid.Close()
		}
	}
}

// suffices reports whether an answer has all rows of a read, or as many as its limits ask for.
func suffices(a *answer.Answer, rd *request.Read) bool {
	if len(a.Partitions) == 0 || a.Partitions[0].Whole {
		return true
	}
	p := &a.Partitions[0]
	if p.Last() == nil { // only the static row was asked for
		return true
	}
	live := lists.Count(p.Items, func(u row.Unfiltered) bool { return u.Row != nil && u.Row.IsLive(rd.Now) })
	reached := func(limit int) bool { return limit > 0 && live >= limit }
	return reached(rd.RowLimit) || reached(rd.PartitionLimit) || rd.Distinct && live > 0
}

// fetch gets the rows that did not come with the votes by ordinary reads at a quorum, which repair the replicas.
func (x *run) fetch(p *poll, then func([]*answer.Answer)) {
	answers, left := make([]*answer.Answer, len(x.reads)), len(x.reads)+1
	var voters []*ring.Node
	for _, c := range lists.Filter(p.calls, (*call).agreed) {
		voters = append(voters, c.node)
	}
	var failed error
	end := func(err error) {
		if err != nil {
			failed = err
		}
		if left--; left > 0 {
			return
		}
		if failed != nil {
			x.end(failed)
			return
		}
		then(answers)
	}
	for i, rd := range x.reads {
		if answers[i] = sameAnswer(p, rd); answers[i] != nil {
			end(nil)
		} else {
			x.fetchRest(rd, voters, &answers[i], end)
		}
	}
	end(nil)
}

// fetchRest adds blocks to an answer until it suffices.
func (x *run) fetchRest(rd *request.Read, voters []*ring.Node, all **answer.Answer, done func(error)) {
	next := *rd
	if *all != nil {
		next.After = &request.Position{Key: rd.Keys[0], Clustering: (*all).Partitions[0].Last()}
	}
	placement := x.voter.Placement(rd.Table)
	if placement == nil {
		done(errDropped)
		return
	}
	x.c.StartReadAmong(x.ctx, placement, &next, voters, func(a *answer.Answer, err error) {
		x.post(func() {
			switch {
			case err != nil:
				done(err)
				return
			case *all == nil:
				*all = a
			case len(a.Partitions) == 0:
				(*all).Partitions[0].Whole = true
			default:
				p, more := &(*all).Partitions[0], &a.Partitions[0]
				p.Items, p.Whole, p.End = append(p.Items, more.Items...), more.Whole, more.End
			}
			if suffices(*all, rd) {
				done(nil)
				return
			}
			x.fetchRest(rd, voters, all, done)
		})
	})
}

// decide passes the live rows of the answers to the request.
func (x *run) decide(answers []*answer.Answer, timestamp int64) ([]request.Mutation, error) {
	defer release(answers)
	rows := make([]row.Iterator, len(answers))
	for i, rd := range x.wanted {
		it := row.LiveFilter(request.Resuming(merge.Rows(x.ctx, row.NewLayout(rd.Table), answers[i].Source()), rd), rd.Table, rd.Now)
		if rows[i] = it; len(rd.Filter) > 0 {
			rows[i] = request.Matching(it, rd, rd.Filter)
		}
	}
	defer closeAll(rows)
	return x.request.Decide(rows, timestamp)
}
