package metadata

import (
	"context"
	"errors"

	"github.com/helenusdb/helenus/cql/schema"
)

// DebtReport replaces all debts of one node. Only that node makes the report. A report is whole, and not a difference, so that it also
// corrects the nodes that have missed earlier reports while they ran an older version.
type DebtReport struct {
	// Generation and Epoch name the state in which the node began the work that it reports.
	Generation uint64 `json:"generation,omitempty"`
	Epoch      uint64 `json:"epoch"`
	Debts      Debts  `json:"debts,omitempty"`
}

// ErrShifted means that a DebtReport may have had no effect, because the nodes that have received the rows may no longer be their owners.
var ErrShifted = errors.New("the replicas have changed meanwhile")

func (r *DebtReport) outdated(s *State) bool {
	return r.Generation != s.Generation || r.Epoch < s.Shifted
}

// apply ignores an outdated report. It must not refuse the command, because older versions accept it.
func (r *DebtReport) apply(s *State, holder schema.UUID) {
	if r == nil || r.outdated(s) {
		return
	}
	s.Debts = s.Debts.where(func(_ string, d Debt) bool { return d.Holder != holder })
	for name, list := range r.Debts.Of(holder) {
		s.Debts[name] = append(s.Debts[name], list...)
	}
	s.markAudited(holder)
}

// ReportDebts puts this node's report into the log, as a command with the given id.
func (s *Service) ReportDebts(ctx context.Context, id schema.UUID, report *DebtReport) error {
	err := s.registerAgain(ctx, id, func(r *Register) { r.Report = report })
	if err == nil && report.outdated(s.State()) {
		return ErrShifted
	}
	return err
}
