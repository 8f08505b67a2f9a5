package checkup

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/operations"
)

func TestViews(t *testing.T) {
	node := func(states ...operations.ViewState) Node { return Node{Facts: &Facts{Views: states}} }
	found := views(&Cluster{Nodes: []Node{
		node(operations.ViewState{Keyspace: "k", Name: "good", Agreed: 2000}, operations.ViewState{Keyspace: "k", Name: "wrong", Differs: true}),
		{},
		node(operations.ViewState{Keyspace: "k", Name: "good"}, operations.ViewState{Keyspace: "k", Name: "wrong"},
			operations.ViewState{Keyspace: "k", Name: "late", Late: true, Failure: "a node is down"}),
	}})
	want := []operations.Finding{
		{Verdict: operations.Unsafe, Problem: "has failed: a node is down."},
		{Verdict: operations.Unsafe, Problem: "k.wrong differs"},
		{Verdict: operations.Safe, Problem: "k.good last agreed with its table at 1970-01-01T00:00:02Z."},
	}
	if len(found) != len(want) {
		t.Fatal(found)
	}
	for i, f := range found {
		if f.Verdict != want[i].Verdict || !strings.Contains(f.Problem, want[i].Problem) {
			t.Errorf("got %+v, want %+v", f, want[i])
		}
	}
}
