package metadata

import (
	"fmt"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
)

// TestSpread raises a keyspace's replication factor to 2. Until the rows are copied, reads must use the old replicas,
// writes must use all, and no other move may start. Each state must survive encoding.
func TestSpread(t *testing.T) {
	var nodes []*ring.Node
	for i := range 3 {
		nodes = append(nodes, &ring.Node{ID: schema.UUID{byte(i + 1)}, Internode: addr(i), DC: "dc1", Rack: "r1", Tokens: []token.Token{token.FromInt64(int64(i) * 1000)}})
	}
	s := &State{Epoch: 1, Cluster: Cluster{Name: "c", Partitioner: token.Murmur3{}.Class()}, Schema: base, partitioner: token.Murmur3{}}
	if err := s.arrange(nodes); err != nil {
		t.Fatal(err)
	}
	ids := byte(0)
	step := func(c *Command) string {
		t.Helper()
		ids++
		c.ID = schema.UUID{ids}
		next, o := s.apply(c)
		if s = next; o.Refused != "" {
			return o.Refused
		}
		b, err := s.encode()
		if err != nil {
			t.Fatal(err)
		}
		again, err := decodeState(b, base)
		if err != nil {
			t.Fatal(err)
		}
		if a, b := where(t, s), where(t, again); a != b {
			t.Errorf("rows are at %s, and after a restart at %s", a, b)
		}
		return ""
	}
	change := func(spread bool, c schema.Change) string {
		t.Helper()
		return step(&Command{Spread: spread, Schema: &SchemaChange{Base: s.Schema.Epoch, Change: schema.AppendChange(nil, c)}})
	}
	copies := func(n int) *schema.PutKeyspace {
		return &schema.PutKeyspace{Name: "ks", DurableWrites: true, Replication: map[string]string{"class": "SimpleStrategy", "replication_factor": fmt.Sprint(n)}}
	}
	table := &schema.Table{Keyspace: "ks", Name: "t", ID: schema.UUID{9}, Options: schema.DefaultOptions(), NextColumn: 2}
	table.PartitionKey = []*schema.Column{{Keyspace: "ks", Table: "t", Name: "k", ID: 1, Kind: schema.PartitionKey, Type: types.TInt, DroppedAt: -1 << 63}}
	table.Finish()
	for _, x := range []struct {
		what string
		do   func() string
		want string // "reads, writes" of token 500, or a refusal
	}{
		{"a keyspace", func() string { return change(true, copies(1)) }, "[2] [2]"},
		{"other copies while it is empty", func() string { return change(true, copies(2)) }, "[2 3] [2 3]"},
		{"fewer", func() string { return change(true, copies(1)) }, "[2] [2]"},
		{"a table", func() string { return change(false, &schema.PutTable{Table: table}) }, "[2] [2]"},
		{"another copy", func() string { return change(true, copies(2)) }, "[2] [2 3]"},
		{"one more at the same time", func() string { return change(true, copies(3)) }, ErrSpreading.Error()},
		{"a node that leaves", func() string { return step(&Command{Move: &MoveStep{Node: nodes[0].ID, Leave: true}}) }, errMoving().Error()},
		{"announced", func() string { return step(&Command{Move: &MoveStep{After: Announced}}) }, "[2] [2 3]"},
		{"too early", func() string { return step(&Command{Move: &MoveStep{After: Moving}}) }, "node 01000000-0000-0000-0000-000000000000 has not all of its data yet"},
		{"one has its rows", func() string { return step(&Command{Move: &MoveStep{Ready: &nodes[0].ID}}) }, "[2] [2 3]"},
		{"another one", func() string { return step(&Command{Move: &MoveStep{Ready: &nodes[1].ID}}) }, "[2] [2 3]"},
		{"the last one", func() string { return step(&Command{Move: &MoveStep{Ready: &nodes[2].ID}}) }, "[2] [2 3]"},
		{"moved", func() string { return step(&Command{Move: &MoveStep{After: Moving}}) }, "[2 3] [2 3]"},
		{"switched", func() string { return step(&Command{Move: &MoveStep{After: Switched}}) }, "[2 3] [2 3]"},
		{"another copy, without its rows", func() string { return change(false, copies(3)) }, "[2 3 1] [2 3 1]"},
		{"fewer again", func() string { return change(true, copies(1)) }, "[2] [2]"},
		{"another copy again", func() string { return change(true, copies(2)) }, "[2] [2 3]"},
		{"taken back", func() string { return step(&Command{Move: &MoveStep{Cancel: true}}) }, "[2 3] [2 3]"},
	} {
		got := x.do()
		if got == "" {
			got = where(t, s)
		}
		if got != x.want {
			t.Errorf("%s: %s, want %s", x.what, got, x.want)
		}
	}
}

// where returns the read and write replicas of token 500.
func where(t *testing.T, s *State) string {
	t.Helper()
	by, err := ring.ParseStrategy(s.Schema.Keyspaces["ks"].Replication)
	if err != nil {
		t.Fatal(err)
	}
	p := s.PlacementOf("ks", by, nil)
	names := func(list []*ring.Node) (out []byte) {
		for _, n := range list {
			out = append(out, n.ID[0])
		}
		return slices.Clip(out)
	}
	return fmt.Sprint(names(p.Replicas(token.FromInt64(500))), " ", names(p.Writers(token.FromInt64(500))))
}
