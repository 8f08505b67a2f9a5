package paxos

import (
	"bytes"
	"reflect"
	"testing"
)

func at(time int64, node byte) Ballot { return Ballot{Time: time, Node: [8]byte{node}} }

// TestState walks an acceptor through the rounds that come to it in any order.
func TestState(t *testing.T) {
	s := &State{}
	for i, step := range []struct {
		do   func() bool
		want bool
	}{
		{func() bool { return s.Prepare(at(5, 1)) }, true},
		{func() bool { return s.Prepare(at(5, 1)) }, true},  // asked again
		{func() bool { return s.Prepare(at(5, 2)) }, false}, // two rounds of one time would write with one timestamp
		{func() bool { return s.Prepare(at(4, 9)) }, false},
		{func() bool { return s.Propose(at(4, 9), []byte("old")) }, false},
		{func() bool { return s.Propose(at(5, 1), []byte("a")) }, true},
		{func() bool { return s.Prepare(at(7, 2)) }, true},
		{func() bool { return s.Propose(at(5, 1), []byte("a")) }, false},
		{func() bool { return s.Commit(at(5, 1), []byte("a")) }, true},
		{func() bool { return s.Commit(at(5, 1), []byte("a")) }, false},
		{func() bool { return s.Accepted.IsZero() && s.Proposal == nil }, true},
		{func() bool { return s.Propose(at(7, 2), nil) }, true},
		{func() bool { return s.Commit(at(9, 3), []byte("b")) }, true}, // decided without this acceptor
		{func() bool { return s.Accepted.IsZero() }, true},
		{func() bool { return s.Prepare(at(8, 1)) }, false}, // older than the committed ballot
		{func() bool { return s.Prepare(at(10, 1)) }, true},
	} {
		if got := step.do(); got != step.want {
			t.Errorf("step %d: %t, state %+v", i, got, *s)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add((&Request{Key: []byte("k"), Ballot: at(3, 4), Change: []byte("change")}).Append(nil))
	f.Add((&Reply{Done: true, State: State{Promised: at(1, 2), Proposal: []byte("p"), Committed: at(1, 1)}}).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := DecodeRequest(b); err == nil {
			if again := r.Append(nil); len(again) > len(b) {
				t.Errorf("%x became %x", b, again)
			}
		}
		if r, err := DecodeReply(b); err == nil {
			again, err := DecodeReply(r.Append(nil))
			if err != nil || !reflect.DeepEqual(r, again) && !bytes.Equal(r.Append(nil), again.Append(nil)) {
				t.Errorf("%x: %+v, then %+v", b, r, again)
			}
		}
	})
}
