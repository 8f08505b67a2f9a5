package cluster

import (
	"slices"
	"time"

	"github.com/helenusdb/helenus/internal/pulse"
)

// waitsEvery is how often a node checks which operations are waiting for other nodes. The node logs a wait only if two checks have found
// it, so a quick restart of a peer is not logged.
const waitsEvery = 3 * time.Second

// This method returns a sentence for each operation that is waiting for another node. Each sentence names that node and the command that
// ends the wait.
func (rep *reporter) waits() []string {
	var waits []string
	if rep.opened.Load() != nil {
		waits = rep.refills.filler.Waits()
	}
	if !rep.HasPeers() {
		return waits
	}
	waits = append(waits, rep.metadata().Waits(rep.alive)...)
	if rep.health.Suspect(rep.self) { // the goroutine of the metadata log may wait for the disk
		return waits
	}
	if w := rep.meta.Outvoted(rep.alive); w != "" {
		waits = append(waits, w)
	}
	return waits
}

// logWaits runs until the node stops. It logs one warning for each operation that keeps waiting for another node, and does not repeat the
// warning during that wait.
func (rep *reporter) logWaits() {
	var seen, logged []string
	for pulse.Sleep(rep.life, waitsEvery) == nil {
		now := rep.waits()
		lasting := slices.DeleteFunc(slices.Clone(now), func(w string) bool { return !slices.Contains(seen, w) })
		for _, w := range lasting {
			if !slices.Contains(logged, w) {
				rep.opts.Log.Warn(w)
			}
		}
		seen, logged = now, lasting
	}
}
