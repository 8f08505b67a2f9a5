package checkup

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
)

func TestViews(t *testing.T) {
	node := func(states ...admin.ViewState) Node { return Node{Facts: &Facts{Views: states}} }
	found := views(&Cluster{Nodes: []Node{
		node(admin.ViewState{Keyspace: "k", Name: "good", Agreed: 2000}, admin.ViewState{Keyspace: "k", Name: "wrong", Differs: true}),
		{},
		node(admin.ViewState{Keyspace: "k", Name: "good"}, admin.ViewState{Keyspace: "k", Name: "wrong"},
			admin.ViewState{Keyspace: "k", Name: "late", Late: true, Failure: "a node is down"}),
	}})
	want := []admin.Finding{
		{Verdict: admin.Unsafe, Problem: "has failed: a node is down."},
		{Verdict: admin.Unsafe, Problem: "k.wrong differs"},
		{Verdict: admin.Safe, Problem: "k.good last agreed with its table at 1970-01-01T00:00:02Z."},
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
