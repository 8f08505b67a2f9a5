package coordinator

import (
	"testing"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
)

// TestRefusalOfDecidedWrite checks that a client is told "not applied" only if no later step can apply the write.
func TestRefusalOfDecidedWrite(t *testing.T) {
	self := &ring.Node{}
	for _, c := range []struct{ shared, decided, unapplied bool }{{unapplied: true}, {shared: true}, {decided: true}} {
		w := &writing{c: &Coordinator{state: &state{self: self}}, shared: c.shared, decided: c.decided, acks: Acks{Consistency: cql.One, Need: 1}}
		if err := w.outcome(Failed, self, &cql.Error{Code: cql.CodeOverloaded}); err == nil || cql.Unapplied(err) != c.unapplied {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
