package insight

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/history"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/statements"
)

// plotPoints is the most points that a plot of the console gets.
const plotPoints = 360

// listedFailing is the most statements in admin.TopQueries.Failing.
const listedFailing = 10

// Past is the history of all nodes for a range of time, without statements. Its times are in Unix milliseconds.
type Past struct {
	From  int64      `json:"from"`
	To    int64      `json:"to"`
	Step  int64      `json:"step"`
	Nodes []NodePast `json:"nodes"`
}

// NodePast is a member's report, which is nil if the member has told nothing.
type NodePast struct {
	admin.Asked
	*history.Report
}

func (s *Service) queryOf(a admin.QuerySelection, v statements.Viewer, points int64) history.Query {
	now, q := s.o.Now(), history.Query{From: a.From, To: cmp.Or(a.To, math.MaxInt64), Viewer: v}
	if q.From < 0 {
		q.From += now.UnixMilli()
	}
	q.Fit(now, points)
	return q
}

func (s *Service) reports(ctx context.Context, q question) (all []NodePast) {
	for _, t := range ask[history.Report](ctx, s, q, answerTime) {
		if t.answer == nil {
			t.Silence = cmp.Or(t.Silence, admin.NoHistory)
		} else if t.answer.Partial {
			t.Silence = admin.PartialHistory
		}
		all = append(all, NodePast{t.Asked, t.answer})
	}
	return all
}

// Past returns the metrics of all nodes, and the events that the viewer may see.
func (s *Service) Past(ctx context.Context, a admin.QuerySelection, v statements.Viewer) Past {
	q := s.queryOf(a, v, plotPoints)
	return Past{q.From, q.To, q.Step, s.reports(ctx, question{History: &q})}
}

// TopQueries adds up the statements of all nodes that the viewer may see.
func (s *Service) TopQueries(ctx context.Context, a admin.QuerySelection, v statements.Viewer) (top admin.TopQueries, _ error) {
	q := question{Totals: &v}
	switch {
	case a.Top < 0:
		return top, operations.Argument("the number of statements cannot be negative")
	case a.To != 0 && (a.From == 0 || a.To < a.From):
		return top, operations.Argument("a range of time needs a beginning that lies before its end")
	case a.From != 0:
		q = question{History: new(s.queryOf(a, v, 0))}
		q.History.Statements = statements.Capacity
	}
	sum, missing := sumUp(s.ownersReports(ctx, q))
	n := min(cmp.Or(a.Top, len(sum)), len(sum))
	top.Statements, top.Missing, top.OnlyOwn = s.judge(ctx, sum.Top(n, 0), v), missing, !v.All
	if all := sum.Top(n, listedFailing); len(all) > n {
		top.Failing = s.judge(ctx, slices.DeleteFunc(all[n:], func(r statements.Row) bool { return r.ID == 0 }), v)
	}
	return top, nil
}

// ownersReports is like Service.reports, but leaves out the statements of a dropped role that had the viewer's name.
func (s *Service) ownersReports(ctx context.Context, q question) []NodePast {
	reports := s.reports(ctx, q)
	if at := lastDrop(reports); at > 0 && q.History != nil {
		q.History.Since = at
		return s.reports(ctx, q)
	}
	return reports
}

// sumUp adds up the statements of all reports, and lists the nodes whose reports are not complete.
func sumUp(reports []NodePast) (sum statements.Sum, missing []admin.Asked) {
	sum = statements.Sum{}
	for _, n := range reports {
		if n.Silence != "" {
			missing = append(missing, n.Asked)
		}
		if n.Report != nil {
			sum.Add(n.Statements...)
		}
	}
	return sum, missing
}

// lastDrop returns when a role with the viewer's name was last dropped, or 0. A node that was down at that time does not know of it.
func lastDrop(reports []NodePast) (at int64) {
	for _, n := range reports {
		if n.Report != nil {
			at = max(at, n.DroppedAt)
		}
	}
	return at
}
