package insight

import (
	"cmp"
	"context"
	"math"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/history"
	"github.com/helenusdb/helenus/cql/statements"
)

// plotPoints is the most points that a plot of the console gets.
const plotPoints = 360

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
		return top, admin.Argument("the number of statements cannot be negative")
	case a.To != 0 && (a.From == 0 || a.To < a.From):
		return top, admin.Argument("a range of time needs a beginning that lies before its end")
	case a.From != 0:
		q = question{History: new(s.queryOf(a, v, 0))}
		q.History.Statements = statements.Capacity
	}
	sum, reports := statements.Sum{}, s.reports(ctx, q)
	if at := lastDrop(reports); at > 0 && q.History != nil {
		q.History.Since = at
		reports = s.reports(ctx, q)
	}
	for _, n := range reports {
		if n.Silence != "" {
			top.Missing = append(top.Missing, n.Asked)
		}
		if n.Report != nil {
			sum.Add(n.Statements...)
		}
	}
	top.Statements = statements.Judge(sum.Top(min(cmp.Or(a.Top, len(sum)), len(sum))), s.o.Node.Schema())
	return top, nil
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
