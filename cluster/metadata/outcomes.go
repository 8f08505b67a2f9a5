package metadata

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/immutable"
)

// maxOutcomes limits how many outcomes of commands are remembered. A proposer stops retrying a command long before this many other
// commands have been applied.
const maxOutcomes = 1024

// outcomes holds the outcomes of the most recent commands. It is immutable.
type outcomes struct {
	byCommand immutable.Map[schema.UUID, *Outcome]
	byNumber  immutable.Map[int, *Outcome]
	// next is the number that the next outcome gets in byNumber.
	next int
}

// This method returns a copy of l that also holds the given outcomes. If there are more than maxOutcomes, the oldest are dropped.
func (l outcomes) with(more ...Outcome) outcomes {
	for _, o := range more {
		if oldest := l.byNumber.At(l.next - maxOutcomes); oldest != nil {
			l.byCommand, l.byNumber = l.byCommand.Without(oldest.Command), l.byNumber.Without(l.next-maxOutcomes)
		}
		l = outcomes{l.byCommand.With(o.Command, &o), l.byNumber.With(l.next, &o), l.next + 1}
	}
	return l
}

// all returns the remembered outcomes, oldest first.
func (l outcomes) all() (list []Outcome) {
	for i := l.next - l.byNumber.Len(); i < l.next; i++ {
		list = append(list, *l.byNumber.At(i))
	}
	return list
}
