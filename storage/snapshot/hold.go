package snapshot

import (
	"maps"
	"sync"
	"time"
)

// holds records the snapshot tags that Clear must not remove, each with the time at which that protection ends. The protection expires so
// that a backup that dies does not keep its files for ever. A running backup has to renew it.
type holds struct {
	mu    sync.Mutex // guards until
	until map[string]time.Time
}

// Hold keeps Clear from removing the snapshots with the given tag for the duration d. The protection also covers snapshots that are taken
// later. The call replaces any earlier protection of the tag, so a duration of 0 ends the protection. A restart ends it too.
func (sn *Keeper) Hold(tag string, d time.Duration) {
	h, now := &sn.holds, time.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.until == nil {
		h.until = map[string]time.Time{}
	}
	h.until[tag] = now.Add(d)
	maps.DeleteFunc(h.until, func(_ string, until time.Time) bool { return !until.After(now) })
}

// IsHeld reports whether Hold currently protects the snapshots with the given tag.
func (sn *Keeper) IsHeld(tag string) bool { return sn.holds.has(tag) }

func (h *holds) has(tag string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.until[tag].After(time.Now())
}
