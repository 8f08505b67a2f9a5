package intercept

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"
	"time"
)

// maxLeadYears lets the longest TTL, which is 20 years, run out.
const maxLeadYears = 21

// Clock says how far the time of statements is ahead of the real time. That time decides which data have expired, and is the result of now()
// and its relatives. Write timestamps keep the real time. Drivers take theirs from the real clock, so their writes would otherwise lose to
// every earlier conditional write. Compaction keeps the real time too, so the clock can safely be set back.
type Clock struct{ lead atomic.Int64 }

// Lead returns how far the clock is ahead.
func (c *Clock) Lead() time.Duration { return time.Duration(c.lead.Load()) }

// SetLead returns the clock to an earlier result of Lead.
func (c *Clock) SetLead(d time.Duration) { c.lead.Store(int64(d)) }

// Advance moves the clock forward.
func (c *Clock) Advance(d time.Duration) error {
	if d < 0 || d > maxLeadYears*365*24*time.Hour-c.Lead() {
		return fmt.Errorf("the clock moves only forward, and by at most %d years in all, so it cannot move by %v", maxLeadYears, d)
	}
	c.lead.Add(int64(d))
	return nil
}

// Shift adds the lead to the time of a version 1 UUID.
func (c *Clock) Shift(u [16]byte) [16]byte {
	const version, tick = 0x1000, 100 * time.Nanosecond
	be := binary.BigEndian
	at := uint64(be.Uint16(u[6:])&^version)<<48 | uint64(be.Uint16(u[4:]))<<32 | uint64(be.Uint32(u[:]))
	at += uint64(c.Lead() / tick)
	be.PutUint32(u[:], uint32(at))
	be.PutUint16(u[4:], uint16(at>>32))
	be.PutUint16(u[6:], uint16(at>>48)|version)
	return u
}
