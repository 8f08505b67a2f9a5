package storage

import (
	"fmt"
	"iter"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/vfs"
)

// crowdedVariants yields variants with random options, whose disk keeps changing between three states. When it is full, stripes are cut and
// merged. When it has little room, compactions are reduced, tried and stopped. When it is roomy, the strategies merge the stripes again.
// Half of the variants have an undo window.
func crowdedVariants(seed uint64) iter.Seq2[uint64, variant] {
	_, volume, _ := vfs.NewMem().Space("")
	full := compaction.Space{Total: 4 * volume, Refusing: true} // a node with four volumes has smaller stripes
	states := []compaction.Space{full, full, {Total: 4 * volume, Spare: 1 << 10}, full, {Total: 4 * volume, Spare: 12 << 10},
		{Total: 4 * volume, Spare: 48 << 10}, {Total: volume, Spare: volume}}
	return func(yield func(uint64, variant) bool) {
		for own, v := range eachVariant([]variant{{name: "crowded", keys: 12, pad: 200, jitter: 3, grace: 10, crowded: true}}, seed) {
			options, asked := v.options, new(atomic.Int64)
			v.options = func(o *Options) {
				if options != nil {
					options(o)
				}
				o.SegmentSize, o.Compaction.Paused = 64<<10, false
				if own%2 == 0 {
					o.Undo.Window = time.Hour
				}
				o.scaled = scaledDisk{leastStripe: 64, space: func() (compaction.Space, error) { return states[asked.Add(1)/50%int64(len(states))], nil }}
			}
			if !yield(own, v) {
				return
			}
		}
	}
}

// TestModelOnCrowdedDisk is TestModel on a crowded disk.
func TestModelOnCrowdedDisk(t *testing.T) {
	harness.Tier2(t)
	ops := 0
	for seed := range harness.Seeds(t, 2) {
		for own, v := range crowdedVariants(seed) {
			if !t.Run(fmt.Sprint(own), func(t *testing.T) { ops += runModel(t, own, v, 400) }) {
				t.Fatal(v.name)
			}
		}
	}
	t.Logf("%d operations, 0 differences", ops)
}

// TestPowerCutsOnCrowdedDisk is TestPowerCuts on a crowded disk.
func TestPowerCutsOnCrowdedDisk(t *testing.T) {
	harness.Tier2(t)
	cuts := 0
	for seed := range harness.Seeds(t, 1) {
		for own, v := range crowdedVariants(seed) {
			if !t.Run(fmt.Sprint(own), func(t *testing.T) { cuts += runCuts(t, own, v, 100, 60, map[string]int{}) }) {
				t.Fatal(v.name)
			}
		}
	}
	t.Logf("%d power cuts, 0 violations", cuts)
}

// TestFailedSyncsOnCrowdedDisk is TestFaults for syncs on a crowded disk.
func TestFailedSyncsOnCrowdedDisk(t *testing.T) {
	harness.Tier2(t)
	const steps = 40
	for seed := range harness.Seeds(t, 1) {
		for own, v := range crowdedVariants(seed) {
			syncs, r := runFault(t, own, v, &fault{}, steps)[vfs.OpSync], harness.Rand(own)
			for _, forth := range []bool{false, false, true} {
				runFault(t, own, v, &fault{op: vfs.OpSync, nth: 1 + r.IntN(syncs), forth: forth, err: vfs.ErrWriteback}, steps)
			}
		}
	}
}
