package messaging

import (
	"errors"
	"fmt"
	"testing"
)

// TestPhrases uses the words that released versions send.
func TestPhrases(t *testing.T) {
	for _, c := range []struct {
		phrase Phrase
		err    error
		want   bool
	}{
		{Unserved, &Failure{Text: "this node does not serve UNKNOWN"}, true},
		{Unserved, fmt.Errorf("node 1: %w", unserved(ViewCheck)), true},
		{Unserved, &Failure{Text: "the key 'this node does not serve ' is too long"}, false},
		{Unserved, &Failure{Text: "unknown question"}, false},
		{Unserved, errors.New("this node does not serve UNKNOWN"), false},
		{Unserved, nil, false},
		{UnknownQuestion, &Failure{Text: `unknown question "history"`}, true},
	} {
		if got := c.phrase.Answers(c.err); got != c.want {
			t.Errorf("%q in %v: %t", c.phrase, c.err, got)
		}
	}
}
