package applications

import (
	"os"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

func TestMain(m *testing.M) { os.Exit(start.WithDefaultPorts(m.Run)) }

// TestGoApplications runs one small trial with the driver that needs no installation.
func TestGoApplications(t *testing.T) {
	harness.Tier2(t)
	check(t, &trial{seed: 1, nodes: 1, drivers: []driver{goDriver}, fault: noFault, applications: 12, scale: 100})
}

// check performs a trial, and reports the first wrong answer of each driver to each kind of application. Errors are allowed, so it also
// fails if a driver has got nothing but errors for a kind of call, because that would prove nothing.
func check(t *testing.T, x *trial) {
	t.Helper()
	runs, err := x.perform(t.Context())
	if err != nil {
		t.Fatalf("%d nodes, %s: %v", x.nodes, x.fault.name, err)
	}
	for i, d := range x.drivers {
		var calls, failed, wrong int
		reported, answered, lastError := map[string]bool{}, map[string]bool{}, map[string]string{}
		for _, r := range runs[i] {
			for _, o := range r.seen {
				if calls++; o.failed() {
					failed++
					lastError[r.kind] = o.Error
				} else {
					answered[r.kind] = true
				}
			}
			if r.wrong != nil {
				if wrong++; !reported[r.kind] {
					t.Errorf("%s, %v", d.name, r.wrong)
				}
				reported[r.kind] = true
			}
		}
		t.Logf("seed %d, %d nodes, %s, %s: %d applications, %d wrong; %d calls, %d failed", x.seed, x.nodes, x.fault.name, d.name, len(runs[i]), wrong, calls, failed)
		for kind, text := range lastError {
			t.Logf("  the last error of a %s: %.200s", kind, text)
			// Reads of long runs of tombstones may all time out on a slow machine.
			if !answered[kind] && kind != "reader" && x.fault.strike == nil {
				t.Errorf("%s: no call of a %s was answered", d.name, kind)
			}
		}
	}
}
