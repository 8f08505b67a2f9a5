package snapshot

import (
	"maps"
	"sync"
	"time"
)

// holds has the tags that Clear leaves alone, each until a time. A backup that dies must not keep its files for ever, so it
// has to renew its hold.
type holds struct {
	mu    sync.Mutex // guards until
	until map[string]time.Time
}

// Hold keeps the snapshots with a tag from being cleared for the duration d, including snapshots that are taken later. It replaces an
// earlier hold of the tag, so a duration of 0 ends the hold. A restart ends it too.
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

func (h *holds) has(tag string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.until[tag].After(time.Now())
}
