package feature

import "testing"

// TestSupports uses the words that released versions send.
func TestSupports(t *testing.T) {
	for _, c := range []struct {
		peer    Peer
		feature *Feature
		want    bool
	}{
		{Peer{}, RequestTags, true},
		{Peer{Protocol: 2}, RequestTags, true},
		{Peer{Protocol: 2}, RequestCosts, false},
		{Peer{Refusal: "this node does not serve UNKNOWN"}, ReadParts, false},
		{Peer{Refusal: "the key 'this node does not serve ' is too long"}, ReadParts, true},
		{Peer{Refusal: `unknown question "history"`}, Inspections, false},
		{Peer{Refusal: "unknown question"}, Surveys, true},
		{Peer{Unannounced: true}, Moves, false},
		{Peer{NoClockReports: true}, PaxosRead, false},
		{Peer{NoClockReports: true}, Moves, true},
	} {
		if got := Supports(c.peer, c.feature); got != c.want {
			t.Errorf("Supports(%+v, %+v) = %v", c.peer, *c.feature, got)
		}
	}
}
