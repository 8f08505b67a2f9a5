//go:build invariants

package sicktest

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestRepairOutlivesFault begins a repair on a healthy node just as another node falls sick. That repair may fail, but it must end soon
// after the fault, because it keeps all other repairs of its tables from running.
func TestRepairOutlivesFault(t *testing.T) {
	for _, f := range faults {
		t.Run(f.name, func(t *testing.T) {
			if f.link.Loss > 0 { // no seed replays that fault
				harness.Tier3(t)
			}
			harness.Tier2(t)
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				w, ended := openTrio(t), make(chan struct{})
				w.inflict(f, w.sick)
				go func() {
					defer close(ended)
					w.TryTool(0, "repair k")
				}()
				if f.during != nil {
					f.during(w)
				}
				w.load(15*time.Second, []kind{kindNamed("write"), kindNamed("read")})
				w.inflict(fault{})
				time.Sleep(time.Minute)
				select {
				case <-ended:
				default:
					t.Fatalf("the repair still runs a minute after the fault. The nodes have logged:\n%s", w.Logged())
				}
				w.Tool(0, "repair k")
			})
		})
	}
}
