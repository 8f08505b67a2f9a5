package metadata

import (
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
)

// large returns a command, based on n's schema, that creates a keyspace and a table with a comment of size bytes.
func large(n *node, name string, size int) *Command {
	k := &schema.PutKeyspace{Name: name, DurableWrites: true, Replication: map[string]string{"class": "SimpleStrategy", "comment": strings.Repeat("x", size)}}
	return &Command{ID: randomUUID(n.host.Rand()), Schema: &SchemaChange{Base: n.machine.State().Schema.Epoch, Change: schema.AppendChange(nil, k)}}
}

// TestLargeChanges proposes five large changes while a majority is down, so that all stay uncommitted in the leader's
// log. The log must resume when the majority returns. The cases include a restart from disk and an entry larger than a
// Raft message.
func TestLargeChanges(t *testing.T) {
	harness.Tier2(t)
	for _, c := range []struct {
		seed    uint64 // odd ones have small limits
		restart bool
	}{{8, false}, {9, false}, {9, true}} {
		r := newRing(t, c.seed, 3)
		w, unit := r.world, cmp.Or(r.limits.Rewrite, 1<<20)
		r.startAll()
		if !w.RunUntil(20*time.Second, func() bool { return r.agreed() && r.governed() }) {
			t.Fatal("no cluster")
		}
		l := r.leader()
		for _, n := range r.nodes {
			if n != l {
				n.host.Crash()
			}
		}
		answers := 0
		for i := range 5 {
			l.machine.Propose(large(l, fmt.Sprint("k", i), unit*2/5), func(o Outcome) { answers++ })
		}
		w.Run(time.Minute)
		if answers > 0 {
			t.Fatal("one of three decided")
		}
		if got := l.machine.disk.grown; got > 4*unit {
			t.Errorf("the log grew by %d bytes while five commands of %d waited", got, unit*2/5)
		}
		if c.restart {
			l.host.Crash()
		}
		for i, n := range r.nodes {
			if !n.host.Up() {
				n.host.Restart()
				n.start(r.options(i))
			}
		}
		if !w.RunUntil(time.Minute, func() bool { return r.agreed() && r.waiting() == 0 && r.governed() }) {
			t.Fatal("the nodes do not agree")
		}
		made := 0
		for i := range 5 {
			if r.nodes[0].machine.State().Schema.Keyspaces.At(fmt.Sprint("k", i)) != nil {
				made++
			}
		}
		if made != 1 { // the others were based on a stale schema
			t.Errorf("%d keyspaces of 5", made)
		}
		w.Faults = simulator.Faults{PerByte: 100 * time.Nanosecond, MaxDelay: time.Millisecond}
		var got Outcome
		n := r.nodes[0]
		n.machine.Propose(large(n, "larger", 12*unit), func(o Outcome) { got = o })
		if !w.RunUntil(time.Minute, func() bool { return got.Epoch > 0 && r.agreed() }) {
			t.Errorf("the change of %d bytes: %+v", 12*unit, got)
		}
		n.machine.Propose(large(n, "too_large", 20<<20), func(o Outcome) { got = o })
		if got.Refused == "" {
			t.Error("a change was taken that the log cannot keep")
		}
	}
}

// TestFullOfWaiting opens a log that version 1 wrote and could not reopen: two unapplied changes of 1 MiB follow the
// snapshot.
func TestFullOfWaiting(t *testing.T) {
	f, err := os.Open("testdata/full-of-waiting.log.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	r := newRing(t, 2, 1)
	n := r.nodes[0]
	log, err := n.host.FS().Create("metadata.log")
	if err == nil {
		_, err = log.WriteAt(b, 0)
	}
	if err = errors.Join(err, log.Sync(), log.Close(), n.host.FS().SyncDir(".")); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		n.start(r.options(0))
		r.world.Run(5 * time.Second)
		if s := n.machine.State(); n.machine.broken != nil || s == nil || s.Schema.Keyspaces.At("kept") == nil || len(s.Topology.Nodes()) != 3 {
			t.Fatalf("%v, %+v", n.machine.broken, s)
		}
		n.host.Crash()
		n.host.Restart()
	}
}

// TestNewerCommand checks that nodes stop at an entry from a later version and do not skip it.
func TestNewerCommand(t *testing.T) {
	r := newRing(t, 2, 3)
	r.startAll()
	if !r.world.RunUntil(20*time.Second, func() bool { return r.agreed() && r.governed() }) {
		t.Fatal("no cluster")
	}
	l := r.leader().machine
	l.step(l.node.Propose([]byte(`{"id":"00000000-0000-4000-8000-000000000001","later":{}}`)))
	r.world.Run(5 * time.Second)
	for i, n := range r.nodes {
		epoch := n.machine.State().Epoch
		if n.machine.broken == nil {
			t.Errorf("%v went on", n.host.Addr())
		}
		n.host.Crash()
		n.host.Restart()
		n.start(r.options(i))
		if s := n.machine.State(); s == nil || s.Epoch > epoch {
			t.Errorf("%v started with %v after epoch %d", n.host.Addr(), s, epoch)
		}
	}
}
