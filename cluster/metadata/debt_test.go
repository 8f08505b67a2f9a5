package metadata

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
)

// hurry runs a line of a script as steps.do does, and also knows the commands that make and settle debts.
func (x *steps) hurry(verb string, n byte) string {
	id := schema.UUID{n, 15: n}
	r := &Register{Partitioner: x.s.Cluster.Partitioner, Node: NodeRecord{ID: id, Internode: addr(int(n)), DC: "dc1", Rack: "r1"}}
	switch verb {
	case "at-once":
		c := &schema.PutKeyspace{Name: "copies", Replication: map[string]string{"class": "SimpleStrategy", "replication_factor": fmt.Sprint(n)}}
		return x.apply(&Command{Schema: &SchemaChange{Base: x.s.Schema.Epoch, Change: schema.AppendChange(nil, c)}})
	case "assassinate":
		return x.apply(&Command{Move: &MoveStep{Action: Remove, Node: id, Force: true}})
	case "bare":
		r.Node.Tokens = []string{fmt.Sprint(1600 + int(n))}
	case "deliver", "deliver-late":
		if r.Again = true; x.s.Recording { // an older version does not read the report
			r.Report = &DebtReport{Epoch: x.s.Epoch, Debts: x.s.Debts.Of(id)}
			if r.Report.Debts.Restage("copies", Delivered, Owed); verb == "deliver-late" {
				r.Report.Epoch = x.s.Shifted - 1
			}
		}
	default:
		return x.do(verb, n)
	}
	return x.apply(&Command{Register: r})
}

// TestDebts checks which nodes owe the rows of token 1500 after some commands. At first, node 2 is the only replica.
func TestDebts(t *testing.T) {
	for script, want := range map[string][]byte{
		"copies 3, finish 1, leave 2, finish 2, remove 3, finish 3": nil,
		"copies 3, copies 1":                          nil,
		"bare 7":                                      {2},
		"bare 7, deliver 2":                           nil,
		"bare 7, deliver-late 2":                      {2},
		"bare 7, deliver 2, remove 7":                 {2},
		"copies 3, finish 1, at-once 1":               {3, 4},
		"copies 3, finish 1, at-once 1, at-once 3":    {2, 3, 4},
		"copies 2, finish 1, assassinate 2, finish 2": {3},
		"copies 0, finish 1":                          {2},
		"leave 2, remove 2":                           {3},
		"copies 2, finish 1, copies 1, switch 2, remove 2, finish 2": {3},
	} {
		x := newSteps(t)
		x.s.Recording = true
		for command := range strings.SplitSeq(script, ", ") {
			verb, number, _ := strings.Cut(command, " ")
			x.hurry(verb, number[0]-'0')
		}
		var got []byte
		for _, n := range x.s.Topology.Nodes() {
			if slices.ContainsFunc(x.s.Held(n.ID, "copies", Owed), func(r token.Range) bool { return r.Contains(token.FromInt64(1500)) }) {
				got = append(got, n.ID[0])
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: nodes %v owe, want %v", script, got, want)
		}
	}
}

// TestDebtsDecideNothing applies the same commands with and without a record of debts, as the nodes of two versions do.
func TestDebtsDecideNothing(t *testing.T) {
	verbs := strings.Fields("copies at-once bare leave remove assassinate cancel switch finish finish clean clean deliver deliver-late")
	random, indebted := harness.Rand(1), 0
	for range 20 {
		older, newer := newSteps(t), newSteps(t)
		newer.s.Recording = true
		for range 25 {
			verb, n := verbs[random.IntN(len(verbs))], byte(1+random.IntN(8))
			if moves := older.s.Moves; len(moves) > 0 && (verb == "switch" || verb == "finish") {
				n = byte(moves[0].ID)
			}
			if want, got := older.hurry(verb, n), newer.hurry(verb, n); got != want || older.s.Epoch != newer.s.Epoch || !reflect.DeepEqual(older.s.Motion, newer.s.Motion) {
				t.Fatalf("%s %d: %s in %+v, want %s in %+v", verb, n, got, newer.s.Motion, want, older.s.Motion)
			}
			indebted += len(newer.s.Debts)
		}
	}
	if indebted == 0 {
		t.Error("no command has made a debt")
	}
}

// TestJoinerWithLastCopyIsKept checks that the cluster does not give up a waiting joiner that holds rows which their owners may lack.
func TestJoinerWithLastCopyIsKept(t *testing.T) {
	joiner := &ring.Node{ID: schema.UUID{9}}
	s := &State{Motion: Motion{Entering: []schema.UUID{joiner.ID}}}
	if !s.Enters(joiner) {
		t.Error("a waiting joiner without rows cannot be cancelled")
	}
	if s.Debts = (Debts{"ks": {{Holder: joiner.ID, Stage: Owed}}}); s.Enters(joiner) {
		t.Error("the holder of a debt can be cancelled")
	}
}
