package messaging

import (
	"errors"
	"strings"
)

// Phrase is the part of a refusal by which other nodes recognize it. Released versions send these refusals without a code, and compare
// their words. So the words are part of the internode protocol, and must not change. A new refusal gets a code instead.
type Phrase string

// These phrases begin a refusal, except for Disputed, which ends one.
const (
	Unserved        Phrase = "this node does not serve "
	UnknownQuestion Phrase = "unknown question"
	AddressTaken    Phrase = "A node with address "
	Moving          Phrase = "Other bootstrapping/leaving/moving nodes detected"
	Disputed        Phrase = "has another list or counter at the origin. Give --keep helenus if failed or concurrent writes explain that. " +
		"Run helenus migrate back --keep origin if another client has written there, or if this cluster has lost writes"
)

// In reports whether a peer's refusal has the phrase. No other function decides anything by the text of a peer's error.
func (p Phrase) In(refusal string) bool {
	if p == Disputed {
		return strings.HasSuffix(refusal, string(p))
	}
	return strings.HasPrefix(refusal, string(p))
}

// Answers reports whether err is a peer's refusal that has the phrase.
func (p Phrase) Answers(err error) bool {
	refusal, ok := errors.AsType[*Failure](err)
	return ok && p.In(refusal.Text)
}
