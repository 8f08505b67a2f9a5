//go:build outside

package applications

import (
	"testing"

	"github.com/helenusdb/helenus/integration/clients/install"
	"github.com/helenusdb/helenus/integration/machine"
	"github.com/helenusdb/helenus/internal/harness"
)

func installDrivers(t *testing.T) {
	t.Helper()
	for _, d := range allDrivers {
		if err := d.install(install.Installer{}); err != nil {
			t.Fatal(err)
		}
	}
}

// TestApplications runs all drivers on one node and on three. Any twelve consecutive seeds have each fault on both, and two runs without one.
func TestApplications(t *testing.T) {
	installDrivers(t)
	faults := append([]fault{noFault, noFault}, processFaults...)
	for seed := range harness.Seeds(t, 12) {
		check(t, &trial{seed: seed, nodes: 1 + 2*int(seed%2), drivers: allDrivers, fault: faults[seed/2%uint64(len(faults))], applications: 20, scale: 1})
	}
}

// TestApplicationsBesideSickNode runs all drivers on three nodes, of which one has a sick disk or sick links.
func TestApplicationsBesideSickNode(t *testing.T) {
	installDrivers(t)
	program, err := machine.Build()
	if err != nil {
		t.Fatal(err)
	}
	for seed := range harness.Seeds(t, len(machineFaults)) {
		f := machineFaults[seed%uint64(len(machineFaults))]
		check(t, &trial{seed: seed, nodes: 3, drivers: allDrivers, fault: f, simulated: program, applications: 10, scale: 100})
	}
}
