package insight

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/history"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/impact"
)

const (
	// lately is how long after its last call a statement is protected from advice, and named when a schema change breaks it.
	lately = 7 * 24 * time.Hour
	// glanceTime is how long a node may take for an answer that it has in memory.
	glanceTime = 2 * time.Second
	// trendPoints is the most points that the trend of a statement gets.
	trendPoints = 150
)

// Known asks all nodes for the statements that clients have run lately in a keyspace.
func (s *Service) Known(ctx context.Context, keyspace string, patience time.Duration) (known impact.Known) {
	if !s.opened.Load() {
		return known
	}
	seen := map[statements.Info]bool{}
	for _, t := range ask[history.Report](ctx, s, question{Known: keyspace}, patience) {
		if t.answer == nil {
			known.Silent = append(known.Silent, t.Address)
			continue
		}
		for _, r := range t.answer.Statements {
			if r.Kind != "" && !seen[r.Info] {
				seen[r.Info], known.Statements = true, append(known.Statements, r.Info)
			}
		}
	}
	return known
}

// ownKnown returns what reads as a history.Report whose statements have no figures.
func (s *Service) ownKnown(keyspace string) any {
	return map[string][]statements.Info{"statements": s.o.Statements.Known(keyspace, s.o.Now().Add(-lately).UnixMilli())}
}

func (s *Service) judge(ctx context.Context, rows []statements.Row, v statements.Viewer) []statements.Judged {
	return statements.Judge(rows, s.o.Checker(ctx, v, glanceTime).Remedy(s.o.Node.Schema()))
}

// OwnStatements returns the rows of system_views.statements that the context's viewer may see.
func (s *Service) OwnStatements(ctx context.Context) []statements.Judged {
	if !s.opened.Load() {
		return nil
	}
	v := statements.ViewerOf(ctx)
	return s.judge(ctx, v.Visible(s.o.Statements.Totals()), v)
}

// StatementSelection selects one statement in a range of time.
type StatementSelection struct {
	admin.QuerySelection
	ID statements.ID `json:"id,string"`
}

// Statement is what the console shows of one statement. Its times are in Unix milliseconds.
type Statement struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
	Step int64 `json:"step"`
	// Figures covers the range of time. If the history has nothing for that range, it covers the nodes' runs, and Trend is empty. It is nil
	// if the statement is unknown or hidden.
	Figures *statements.Judged `json:"figures,omitempty"`
	Trend   []TrendPoint       `json:"trend,omitempty"`
	// Plan describes the plan for the present schema. If there is none, Refusal says why.
	Plan    string `json:"plan,omitempty"`
	Refusal string `json:"refusal,omitempty"`
	// Failure is the last error that a running node remembers, and FailedOn is the address of that node.
	Failure  statements.Failure `json:"failure,omitzero"`
	FailedOn string             `json:"failed_on,omitempty"`
	Missing  []admin.Asked      `json:"missing,omitempty"`
}

// TrendPoint holds the figures of a statement in one step, for all nodes together.
type TrendPoint struct {
	Calls    int64 `json:"calls"`
	Errors   int64 `json:"errors"`
	RowsRead int64 `json:"rows_read"`
	Returned int64 `json:"rows_returned"`
	P50      int64 `json:"p50_micros"`
	P99      int64 `json:"p99_micros"`
}

// Statement collects the figures, the trend, the plan and the last error of one statement.
func (s *Service) Statement(ctx context.Context, a StatementSelection, v statements.Viewer) (Statement, error) {
	q := s.queryOf(a.QuerySelection, v, trendPoints)
	q.Trend, q.Statements = a.ID, 1
	reports := s.ownersReports(ctx, question{History: &q})
	sum, missing := sumUp(reports)
	st := Statement{From: q.From, To: q.To, Step: q.Step, Missing: missing}
	if sum[a.ID] != nil {
		st.Trend = trendOf(reports)
	} else if sum, _ = sumUp(s.reports(ctx, question{Totals: &v})); sum[a.ID] == nil {
		return st, nil
	}
	if st.Figures = &s.judge(ctx, []statements.Row{*sum[a.ID]}, v)[0]; st.Figures.Kind != "" {
		var err error
		if st.Plan, err = s.o.Checker(ctx, v, glanceTime).Explain(s.o.Node.Schema(), &st.Figures.Info); err != nil {
			st.Refusal = err.Error()
		}
	}
	for _, t := range ask[statements.Failure](ctx, s, question{Failure: a.ID, Viewer: v}, glanceTime) {
		if t.answer != nil && t.answer.At > st.Failure.At {
			st.Failure, st.FailedOn = *t.answer, t.Address
		}
	}
	return st, nil
}

func trendOf(reports []NodePast) []TrendPoint {
	var sums []statements.Figures
	for _, n := range reports {
		for i := 0; n.Report != nil && i < len(n.Trend); i++ {
			if i == len(sums) {
				sums = append(sums, statements.Figures{})
			}
			sums[i].Add(&n.Trend[i])
		}
	}
	return sliceutil.Map(sums, func(f statements.Figures) TrendPoint {
		return TrendPoint{f.Calls, f.Errors, f.RowsRead, f.RowsReturned, f.Times.Quantile(0.5), f.Times.Quantile(0.99)}
	})
}
