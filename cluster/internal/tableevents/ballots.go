package tableevents

import "github.com/helenusdb/helenus/cql/schema"

// SetBallotBound records the latest ballot time, in microseconds, that the node may promise without a sync. It does not wait for the disk.
func (g *Log) SetBallotBound(micros int64) error {
	return g.store(ballotBound, schema.UUID{}, timeValue(micros))
}

// BallotBoundAtStart returns the bound that earlier runs have left, or 0.
func (g *Log) BallotBoundAtStart() int64 { return g.Records().Millis(ballotBound, schema.UUID{}) }
