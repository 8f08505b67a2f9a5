package tableevents

import "github.com/helenusdb/helenus/cql/schema"

// BoundLead is how far the bound for ballots runs ahead, in microseconds. A replica that restarts at once after a crash may not vote for
// this long, so it is well below the timeout of a conditional write.
const BoundLead = 400_000

// SetBallotBound records the latest ballot time, in microseconds, that the node may promise without a sync. It does not wait for the disk.
func (g *Log) SetBallotBound(micros int64) error {
	return g.store(ballotBound, schema.UUID{}, timeValue(micros))
}

// ForgottenBallots returns the latest ballot time whose promise a crash may have erased, or 0. The crash was that of this node, or of one
// from which it has copied data.
func (g *Log) ForgottenBallots() int64 {
	f := g.Records() // it has the bound that earlier runs have left
	return max(f.Millis(ballotBound, schema.UUID{}), f.Millis(forgottenBallots, schema.UUID{}))
}

// NoteRecovered records that the node again has a promise for each unfinished round up to a time that ForgottenBallots has returned.
func (g *Log) NoteRecovered(micros int64) error {
	return g.noteValue(recoveredBallots, timeValue(micros), func(Records, schema.UUID) bool { return true }, schema.UUID{})
}

// Recovered reports whether NoteRecovered was called with the given time. A later time does not count, because it may come from a fast clock.
func (f Records) Recovered(micros int64) bool {
	return micros == f.Millis(recoveredBallots, schema.UUID{})
}

// InheritForgotten takes over the forgotten ballots of a node whose Paxos state this node copies, unless that node has recovered them.
func (g *Log) InheritForgotten(theirs Records) {
	if at := theirs.Millis(forgottenBallots, schema.UUID{}); at != 0 && !theirs.Recovered(at) {
		// The time always changes, because an earlier recovery of this node has not covered the copied ranges.
		_ = g.noteForgotten(max(at, g.ForgottenBallots()+1)) // a move notices a failing disk when it syncs
	}
}

// noteForgotten records ForgottenBallots, or the time "at" if that is later, for the nodes that copy data from this one. A time from a fast
// clock is cut short, so that it cannot spread.
func (g *Log) noteForgotten(at int64) error {
	limit := g.Clock.Trusted().UnixMicro() + BoundLead
	at = min(max(at, g.ForgottenBallots()), limit)
	return g.noteValue(forgottenBallots, timeValue(at), func(f Records, id schema.UUID) bool {
		known := f.Millis(forgottenBallots, id)
		return at > known || known > limit
	}, schema.UUID{})
}
