package metadata

import (
	"fmt"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
)

// steps applies commands to a ring of six nodes. Node i has the token 1000 * i.
type steps struct {
	t   *testing.T
	s   *State
	ids byte
}

// TestSteps follows moves through their phases. Each line is a command, then the readers and the writers of token 1500
// and the number of moves, or a refusal.
func TestSteps(t *testing.T) {
	for name, script := range map[string]string{
		"more copies, then fewer": `copies 2: [2] [2 3] 1
			leave 5: Other bootstrapping
			advance 1: [2] [2 3] 1
			advance 1: has not copied its data yet
			switch 1: [2 3] [2 3] 1
			copies 1: [2 3] [2 3] 1
			finish 1: [2 3] [2 3] 1
			switch 2: [2] [2 3] 1
			finish 2: [2] [2] 0
			copies 2: [2] [2] 0
			clean 0: [2] [2 3] 1`,
		"an ALTER taken back": `copies 3: [2] [2 3 4] 1
			copies 1: [2] [2] 0
			leave 2: must first remove the rows`,
		"two at once": `leave 2: [2] [2 3] 1
			leave 3: Other bootstrapping
			leave 5: [2] [2 3] 2
			create 4: Other bootstrapping
			copies 2: [2] [2 3] 2
			switch 1: [3] [3 2] 2
			cancel 2: reads have switched
			cancel 5: [3] [3 2] 1
			finish 1: [3] [3] 0
			clean 0: [3] [3 4] 1`,
		"dead nodes come first": `copies 2: [2] [2 3] 1
			remove 2: [2] [2] 0
			clean 0: [2] [2 3] 1
			remove 3: [2] [2] 1
			switch 2: [3] [3] 1
			cancel 3: data have moved without
			finish 2: [3] [3 4] 1
			finish 3: [4] [4 5] 1`,
		"two leave together": `leave 2: [2] [2 3] 1
			share 3: Other bootstrapping
			widen 0: [2] [2 3] 1
			leave 3: Other bootstrapping
			share 3: [2] [2 4] 1
			advance 2: [2] [2 4] 1
			share 4: Other bootstrapping
			finish 2: [4] [4] 0`,
		"a node that got stray writes cleans up": `widen 0: [2]
			leave 2: [2] [2 3] 1
			share 3: [2] [2 4] 1
			cancel 3: [2] [2] 0
			leave 2: must first remove the rows`,
		"too few would stay": `widen 0: [2]
			create 5: [2]
			leave 2: [2] [2 3] 1
			share 3: Other bootstrapping`,
		"a dead node elsewhere": `widen 0: [2]
			leave 2: [2] [2 3] 1
			remove 5: [2] [2 3] 2
			finish 1: [3] [3] 1
			leave 4: Other bootstrapping
			cancel 5: [3] [3] 0`,
		"a dead receiver": `widen 0: [2]
			leave 2: [2] [2 3] 1
			remove 3: [2] [2] 1
			leave 5: [2] [2] 2`,
		"a removed node stays out": `remove 2: [2] [2 3] 1
			finish 1: [3] [3] 0
			return 2: ` + ErrRemoved.Error(),
		"a removal taken back": `remove 2: [2] [2 3] 1
			leave 5: Other bootstrapping
			cancel 2: [2] [2] 0
			cancel 2: is not moving`,
	} {
		x := newSteps(t)
		for line := range strings.Lines(script) {
			command, want, _ := strings.Cut(strings.TrimSpace(line), ": ")
			verb, number, _ := strings.Cut(command, " ")
			if got := x.do(verb, number[0]-'0'); !strings.Contains(got, want) {
				t.Errorf("%s, %s: %s, want %s", name, command, got, want)
			}
		}
	}
}

func newSteps(t *testing.T) *steps {
	var nodes []*ring.Node
	for i := 1; i <= 6; i++ {
		nodes = append(nodes, &ring.Node{ID: schema.UUID{byte(i), 15: byte(i)}, Internode: addr(i), DC: "dc1", Rack: "r1", Tokens: []token.Token{token.FromInt64(int64(i) * 1000)}})
	}
	x := &steps{t: t, s: &State{Epoch: 1, Cluster: Cluster{Partitioner: token.Murmur3{}.Class()}, Schema: schema.NewSnapshot(), partitioner: token.Murmur3{}}}
	x.s.arrange(nodes)
	table := &schema.Table{Keyspace: "copies", Name: "t", ID: schema.UUID{9}, Options: schema.DefaultOptions(), NextColumn: 2}
	table.PartitionKey = []*schema.Column{{Name: "k", ID: 1, Kind: schema.PartitionKey, Type: types.TInt, DroppedAt: -1 << 63}}
	table.Finish()
	x.do("copies", 1)
	x.change(&schema.PutTable{Table: table})
	return x
}

// do runs a line of a script. n is a node, a move or a number of copies.
func (x *steps) do(verb string, n byte) (got string) {
	step := func(s MoveStep) { got = x.apply(&Command{Move: &s}) }
	switch id := uint64(n); verb {
	case "copies", "create": // also the name of the keyspace
		return x.change(&schema.PutKeyspace{Name: verb, Replication: map[string]string{"class": "SimpleStrategy", "replication_factor": fmt.Sprint(n)}})
	case "widen":
		x.s = x.s.Widened()
		return x.do("copies", 1)
	case "share":
		step(MoveStep{Action: Leave, Node: schema.UUID{n, 15: n}, Together: true})
	case "advance":
		step(MoveStep{Action: Advance, Move: id, Phase: x.s.Move(id).Phase})
	case "switch", "finish":
		for m := x.s.Move(id); m != nil && (verb == "finish" || !switched(m)); m = x.s.Move(id) {
			for _, late := range x.s.Awaited(m) {
				step(MoveStep{Action: Ready, Move: id, Phase: Moving, Node: late.ID})
			}
			got = x.do("advance", n)
		}
	case "return":
		node := &ring.Node{ID: schema.UUID{n, 15: n}, Internode: addr(int(n)), DC: "dc1", Rack: "r1", Tokens: []token.Token{token.FromInt64(1600)}}
		return x.apply(&Command{Register: &Register{Partitioner: x.s.Cluster.Partitioner, Node: recordOf(node, x.s.partitioner), Again: true}})
	case "clean":
		for _, u := range x.s.Unclean {
			step(MoveStep{Action: Cleaned, Node: u.Node, Epoch: u.Epoch})
		}
	default:
		step(MoveStep{Action: Action(verb), Node: schema.UUID{n, 15: n}})
	}
	return got
}

func (x *steps) change(c schema.Change) string {
	return x.apply(&Command{Spread: true, Schema: &SchemaChange{Base: x.s.Schema.Epoch, Change: schema.AppendChange(nil, c)}})
}

// apply applies a command and goes on from a snapshot of the result, as a node does after a restart.
func (x *steps) apply(c *Command) string {
	x.ids++
	c.ID = schema.UUID{x.ids}
	before, _ := x.s.encode()
	next, o := x.s.apply(c)
	if after, _ := x.s.encode(); string(after) != string(before) {
		x.t.Errorf("%+v has changed the earlier state", c)
	}
	b, err := next.encode()
	if err == nil {
		x.s, err = decodeState(b, schema.NewSnapshot())
	}
	if err != nil {
		x.t.Fatal(err)
	}
	p, err := x.s.Placement(x.s.Schema.Keyspaces.At("copies"), nil)
	if err != nil || o.Refused != "" {
		return fmt.Sprint(o.Refused, err)
	}
	names := func(list []*ring.Node) (out []byte) {
		for _, n := range list {
			out = append(out, n.ID[0])
		}
		return out
	}
	return fmt.Sprint(names(p.Replicas(token.FromInt64(1500))), names(p.Writers(token.FromInt64(1500))), len(x.s.Moves))
}
