package metadata

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// maxOutcomes limits how many outcomes of commands are remembered. A proposer stops retrying a command long before this many other
// commands have been applied.
const maxOutcomes = 1024

// maxRecent limits how many outcomes are copied for each new one.
const maxRecent = 32

// outcomes holds the outcomes of the most recent commands, oldest first. It is immutable, and its versions share the list "older".
type outcomes struct{ older, recent []Outcome }

// This method returns a copy of l that also holds the given outcomes. If there are more than maxOutcomes, the oldest are dropped.
func (l outcomes) with(more ...Outcome) outcomes {
	if l.recent = slices.Concat(l.recent, more); len(l.recent) > maxRecent {
		l = outcomes{older: l.all()}
	}
	l.older = l.older[max(len(l.older)+len(l.recent)-maxOutcomes, 0):]
	return l
}

// all returns the remembered outcomes, oldest first.
func (l outcomes) all() []Outcome { return slices.Concat(l.older, l.recent) }

// ProposedAfter returns the time in the id of the command that has led from the state "before" to s, in Unix milliseconds. It reports false
// if there were several commands, or if the id has no time.
func (s *State) ProposedAfter(before *State) (millis int64, ok bool) {
	if s.Generation != before.Generation || s.Epoch != before.Epoch+1 {
		return 0, false
	}
	for _, list := range [...][]Outcome{s.outcomes.recent, s.outcomes.older} {
		for _, o := range slices.Backward(list) {
			if o.Epoch == s.Epoch {
				const timeVersion = 1
				return types.TimeuuidMillis(o.Command[:]), o.Command[6]>>4 == timeVersion
			}
		}
	}
	return 0, false
}

// of returns the outcome of a command, or nil.
func (l outcomes) of(command schema.UUID) *Outcome {
	for _, list := range [...][]Outcome{l.recent, l.older} {
		for i := range list {
			if list[i].Command == command {
				return &list[i]
			}
		}
	}
	return nil
}
