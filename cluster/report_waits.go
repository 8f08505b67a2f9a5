package cluster

import (
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/backoff"
)

// waitsEvery is how often a node looks at what waits. It logs what it has seen twice, so a quick restart is no news.
const waitsEvery = 3 * time.Second

// waits names the nodes that hold something up, and the command that ends each wait.
func (rep *reporter) waits() []string {
	var waits []string
	if rep.opened.Load() != nil {
		waits = rep.refills.filler.Waits()
	}
	if !rep.HasPeers() {
		return waits
	}
	waits = append(waits, rep.metadata().Waits(rep.alive)...)
	if w := rep.meta.Outvoted(rep.alive); w != "" {
		waits = append(waits, w)
	}
	return waits
}

// logWaits logs each wait once while it lasts, until the node ends.
func (rep *reporter) logWaits() {
	var seen, logged []string
	for backoff.Sleep(rep.life, waitsEvery) == nil {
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
