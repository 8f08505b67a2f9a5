package operations

import (
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// StreamProgress is the state of a session that sends or receives SSTables.
type StreamProgress struct {
	ID               schema.UUID
	Operation        string
	Peer             netip.AddrPort
	Sending          bool
	Files, FilesDone int64
	// Bytes is the total size of the session's files, and is only an estimate until the session has ended.
	Bytes, BytesDone int64
	Begun, Updated   time.Time
	Ended            bool
	Failure          string
}

// Speed returns the session's average speed in bytes per second.
func (p *StreamProgress) Speed() int64 {
	return int64(float64(p.BytesDone) / max(p.Updated.Sub(p.Begun).Seconds(), 0.001))
}

// SecondsLeft estimates how long the remaining bytes will take at the average speed. It returns 0 while the speed is unknown.
func (p *StreamProgress) SecondsLeft() int64 {
	if speed := p.Speed(); speed > 0 {
		return (p.Bytes - p.BytesDone) / speed
	}
	return 0
}
