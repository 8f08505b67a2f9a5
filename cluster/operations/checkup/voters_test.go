package checkup

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/ring"
)

// TestVoters gives each voter by the letter of its data center and the digit of its rack.
func TestVoters(t *testing.T) {
	for places, want := range map[string]string{
		"a1 a1 a2": "data center a or of rack 1 in a", "a1 a2 a3 b1 b2": "data center a", "a1 a2 b1 b2 c1": "", "a1": "rack 1 in a",
	} {
		var c Cluster
		for place := range strings.FieldsSeq(places) {
			c.Voters = append(c.Voters, &ring.Node{DC: place[:1], Rack: place[1:]})
		}
		text := voters(&c)[0].Problem
		if _, got, _ := strings.Cut(text, "The loss of "); strings.TrimSuffix(got, " would freeze the schema and the ring.") != want {
			t.Errorf("%s: %s", places, text)
		}
	}
}
