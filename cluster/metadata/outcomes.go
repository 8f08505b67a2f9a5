package metadata

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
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
