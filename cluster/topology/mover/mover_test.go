package mover

import (
	"context"
	"errors"
	"math"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/topology/stream"
	"github.com/helenusdb/helenus/cql/schema"
)

// bench is the Env of a Mover whose clock, answers and jobs the test controls.
type bench struct {
	*Mover
	state    *metadata.State
	now      time.Time
	answers  []func([]byte, error)
	proposed []metadata.MoveStep
	// jobs has the function that ends each job that was started. cancels counts the jobs that were cancelled.
	jobs    []func(error)
	cancels int
}

func newBench(self byte, down string, members []*ring.Node, motion metadata.Motion) *bench {
	b := &bench{state: &metadata.State{Topology: ring.New(members), Schema: schema.NewSnapshot(), Motion: motion}, now: time.Unix(1e9, 0)}
	d := dataOf(self, down)
	d.State = func() *metadata.State { return b.state }
	b.Mover = New(b, Options{
		Data: d, Propose: func(step *metadata.MoveStep, _ func()) { b.proposed = append(b.proposed, *step) },
		Work: func(_ func(context.Context) error, done func(error)) func() {
			b.jobs = append(b.jobs, done)
			return func() { b.cancels++ }
		},
	})
	b.Look()
	return b
}

func (b *bench) Now() time.Time                         { return b.now }
func (b *bench) AfterFunc(time.Duration, func()) func() { return func() {} }

func (b *bench) Call(_ netip.AddrPort, _ messaging.Message, done func([]byte, error)) {
	b.answers = append(b.answers, done)
}

// pass lets time pass, and the Mover look.
func (b *bench) pass(d time.Duration) {
	b.now = b.now.Add(d)
	b.Look()
}

// answer lets all nodes that were asked say yes.
func (b *bench) answer() {
	for ; len(b.answers) > 0; b.answers = b.answers[1:] {
		b.answers[0]([]byte{1}, nil)
	}
}

// uncleanSince says that node a has had foreign rows since an epoch.
func uncleanSince(epoch uint64) metadata.Motion {
	return metadata.Motion{Unclean: []metadata.Unclean{{Node: schema.UUID{'a'}, Epoch: epoch}}}
}

// cleaning returns a bench whose first job, a cleanup, has just started.
func cleaning(t *testing.T) *bench {
	b := newBench('a', "c", nodes("abc"), uncleanSince(7))
	if b.pass(time.Hour); len(b.jobs) > 0 {
		t.Fatal("the cleanup starts although node b may still send writes by the old ring")
	}
	b.answer()
	if b.pass(Drain - 1); len(b.jobs) > 0 || b.Fence(b.state) != 0 {
		t.Fatal("requests get no time to end")
	}
	if b.pass(1); len(b.jobs) != 1 || b.Fence(b.state) != 7 {
		t.Fatalf("%d jobs behind the fence %d, want one behind 7", len(b.jobs), b.Fence(b.state))
	}
	return b
}

func TestFailedJobIsRepeated(t *testing.T) {
	b := cleaning(t)
	fail := func(err error, pause time.Duration) {
		t.Helper()
		n := len(b.jobs)
		b.jobs[n-1](err)
		if b.pass(pause - 1); len(b.jobs) != n {
			t.Fatalf("job %d is repeated before %v", n, pause)
		}
		if b.pass(1); len(b.jobs) != n+1 || len(b.proposed) > 0 {
			t.Fatalf("%v after job %d failed: %d jobs, and the steps %v", pause, n, len(b.jobs), b.proposed)
		}
	}
	for _, millis := range []int{250, 500, 1000, 2000, 4000, 5000} {
		fail(errors.New("the disk is full"), time.Duration(millis)*time.Millisecond)
	}
	fail(&stream.Failure{Reason: "refused"}, refusedRetry)
	b.jobs[len(b.jobs)-1](nil)
	if want := []metadata.MoveStep{{Action: metadata.Cleaned, Node: schema.UUID{'a'}, Epoch: 7}}; !slices.Equal(b.proposed, want) {
		t.Errorf("steps %v, want %v", b.proposed, want)
	}
}

// TestOneJobAtATime checks that an outdated job has ended before the next one starts, and is not reported.
func TestOneJobAtATime(t *testing.T) {
	b := cleaning(t)
	b.state = &metadata.State{Topology: b.state.Topology, Motion: uncleanSince(9)}
	b.Look()
	b.answer()
	if b.pass(Drain); b.cancels == 0 || len(b.jobs) != 1 {
		t.Fatalf("%d cancellations and %d jobs while the outdated job runs", b.cancels, len(b.jobs))
	}
	if b.jobs[0](nil); len(b.jobs) != 2 || len(b.proposed) > 0 {
		t.Errorf("%d jobs and the steps %v after the outdated job", len(b.jobs), b.proposed)
	}
}

// TestDeadJoiner checks that the first node that is up takes the join back, and only after its patience.
func TestDeadJoiner(t *testing.T) {
	members, joiner := nodes("abcd"), schema.UUID{'d'}
	members[3].Tokens = nil
	motion := metadata.Motion{Moves: []*metadata.Move{{ID: 1, Kind: metadata.Joining, Node: joiner, Tokens: []metadata.TokenChange{{Node: joiner}}, Phase: metadata.Announced}}}
	for self, want := range map[byte][]metadata.MoveStep{'b': {{Action: metadata.Cancel, Node: joiner}}, 'c': nil} {
		b := newBench(self, "ad", members, motion)
		if b.pass(time.Minute - 1); len(b.proposed) > 0 {
			t.Errorf("node %c proposes %v too early", self, b.proposed)
		}
		if b.pass(1); !slices.Equal(b.proposed, want) {
			t.Errorf("node %c proposes %v, want %v", self, b.proposed, want)
		}
	}
}

func TestRemovedNodeServesNothing(t *testing.T) {
	b := newBench('a', "", nodes("abc"), metadata.Motion{Lost: []metadata.Lost{{Node: schema.UUID{'a'}}}})
	var joined error
	b.Join(nil, func(err error) { joined = err })
	if fence := b.Fence(b.state); fence != math.MaxUint64 || !errors.Is(joined, metadata.ErrRemoved) {
		t.Errorf("the fence is %d, and a join ends with %v", fence, joined)
	}
}

// TestFenced checks when no outdated read can succeed any more, while d takes the place of c.
func TestFenced(t *testing.T) {
	for _, c := range []struct {
		old, refusing string
		want          bool
	}{
		{"abc", "bc", true},
		{"abc", "c", false},      // a and b are a quorum
		{"abc", "ab", false},     // c answers at ONE
		{"abcxyz", "cxy", false}, // a and b are a local quorum
		{"abcxyz", "bcx", true},
	} {
		shift := ring.Shift{Old: nodes(c.old), New: append(slices.DeleteFunc(nodes(c.old), among("c")), nodes("d")...)}
		if got := fenced(metadata.Shifts{"k": {shift}}, among(c.refusing)); got != c.want {
			t.Errorf("%s of %s refuse: fenced is %v", c.refusing, c.old, got)
		}
	}
}

// TestMoveWaitsForOldReplica keeps the writes going to a replica that is down. It may come back, and answer the reads of an old coordinator.
func TestMoveWaitsForOldReplica(t *testing.T) {
	for down, want := range map[string]bool{"": true, "b": true, "c": false} {
		b := newBench('a', down, nodes("abcd"), metadata.Motion{})
		move := &metadata.Move{ID: 1, Phase: metadata.Finishing}
		b.shifts = map[uint64]metadata.Shifts{move.ID: {"k": {{Old: nodes("abc"), New: nodes("abd")}}}}
		b.phaseOver(b.state, move)
		b.polls[question{messaging.LogAwait, move.Epoch}].yes = map[schema.UUID]bool{{'a'}: true, {'b'}: down != "b", {'c'}: down != "c", {'d'}: true}
		if got := b.phaseOver(b.state, move); got != want {
			t.Errorf("while %q is down, the move may end: %v", down, got)
		}
	}
}
