package metadata

import (
	"github.com/helenusdb/helenus/cql/persistent"
	"github.com/helenusdb/helenus/cql/schema"
)

// maxOutcomes limits how many commands are remembered. A proposer gives up long before so many others are applied.
const maxOutcomes = 1024

// outcomes holds the last commands and what became of them. It is immutable.
type outcomes struct {
	byCommand persistent.Map[schema.UUID, *Outcome]
	byNumber  persistent.Map[int, *Outcome]
	next      int // the number of the next one
}

// with returns the outcomes after more commands. The oldest go when there are too many.
func (l outcomes) with(more ...Outcome) outcomes {
	for _, o := range more {
		if oldest := l.byNumber.At(l.next - maxOutcomes); oldest != nil {
			l.byCommand, l.byNumber = l.byCommand.Without(oldest.Command), l.byNumber.Without(l.next-maxOutcomes)
		}
		l = outcomes{l.byCommand.With(o.Command, &o), l.byNumber.With(l.next, &o), l.next + 1}
	}
	return l
}

// all returns them, the oldest first.
func (l outcomes) all() (list []Outcome) {
	for i := l.next - l.byNumber.Len(); i < l.next; i++ {
		list = append(list, *l.byNumber.At(i))
	}
	return list
}
