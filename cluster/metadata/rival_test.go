package metadata

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
)

func withRows(o *Options) { o.HasRows = func(*schema.Snapshot) bool { return true } }

// splitSeed lets the first of three members lose its folder and found a cluster while the others are down. They then return.
func splitSeed(t *testing.T, seed uint64, adjust ...func(*Options)) (*testRing, *node) {
	r := formed(t, seed, 3)
	r.nodes[1].host.Crash()
	r.nodes[2].host.Crash()
	r.nodes[0].ring = r.apart()
	n := r.wipe(0, append(adjust, ownSeed)...)
	r.restart(1)
	r.restart(2)
	if n.machine.Knock(addr(1), false); n.err != nil || r.world.RunUntil(time.Second, func() bool { return n.machine.halted != nil }) {
		t.Fatalf("alone, or called by a cluster of another name: %v, %v", n.err, n.machine.halted)
	}
	n.machine.Knock(addr(1), true)
	r.world.Run(time.Second)
	return r, n
}

// TestRival checks that a member which has come back empty stops when its cluster calls, and stays stopped at that address.
func TestRival(t *testing.T) {
	for seed := range simulator.Seeds(t, 4) {
		var halted error
		r, n := splitSeed(t, seed, func(o *Options) { o.Halt = func(err error) { halted = err } })
		r.restart(0, ownSeed)
		for _, err := range []error{halted, n.err} {
			if text := fmt.Sprint(err); !strings.Contains(text, "aside, and start it with --seeds "+addr(1).String()) || !strings.Contains(text, loadCommand) {
				t.Errorf("the node goes on, or does not say what to do: %v", err)
			}
		}
		n.host.Crash()
		n.host.Move(addr(9))
		for range 2 {
			r.restart(0, ownSeed)
			r.await("the node serves at another address", 10*time.Second, func() bool { return n.joined && n.machine.self().Internode == addr(9) })
		}
	}
}

// TestRivalOfNodeWithRows checks that the same member goes on serving if it has taken rows meanwhile.
func TestRivalOfNodeWithRows(t *testing.T) {
	for seed := range simulator.Seeds(t, 4) {
		r, n := splitSeed(t, seed, withRows)
		if got := n.machine.Namesakes(); n.machine.halted != nil || !slices.Equal(got, []Namesake{{Address: addr(1)}}) {
			t.Fatalf("the node ends with %v, and reports %v", n.machine.halted, got)
		}
		r.restart(0, ownSeed)
		r.await("the node starts again", 5*time.Second, func() bool { return n.joined })
	}
}

// TestMarkedFolder starts folders that are marked as having a rival. Earlier versions have set that mark without looking for rows.
func TestMarkedFolder(t *testing.T) {
	for _, c := range []struct{ table, noRows, starts bool }{{table: true, starts: true}, {table: true, noRows: true}, {}} {
		r := formed(t, 2, 1)
		n := r.nodes[0]
		if r.create(n, "ks"); c.table {
			n.define(createTable("t", 0), func(bool) {})
			r.await("the table", 5*time.Second, func() bool { return hasUserTables(n.machine.State().Schema) })
		}
		n.machine.life.Rival, n.machine.life.NoRows = addr(1), c.noRows
		if err := n.machine.life.save(); err != nil {
			t.Fatal(err)
		}
		if r.restart(0); n.joined != c.starts {
			t.Errorf("%+v: the start ends with %v", c, n.err)
		}
	}
}
