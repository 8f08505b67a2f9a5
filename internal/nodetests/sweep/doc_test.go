// Package sweep tests assembled nodes in one process: what a bad disk does to each kind of file, and what happens when two
// things are done at once. It has only tests.
//
// A rig is a single node or a ring of three, with its files in memory. The scenes of the workload make its nodes write
// each kind of file, and a model judges their answers. kinds lists the kinds of files; a file that is not in the list
// fails the test during which a node creates it.
//
// TestPairs overlaps each two operations, TestSchemaHistories lets a node skip changes of the schema, and TestVerbsInStates
// calls each verb in each state of a node. make sweep runs the whole of each sweep, and not a sample.
// HELENUS_ENCRYPTED=1 gives all nodes a key. Half of the cases and seeds have an undo window, and HELENUS_SEED chooses which.
//
// TestHurriedOperator changes the ring and the replication at random, and checks that no row is lost. make hurried runs 300 seeds.
//
// TestAftermath interrupts each operation that brings files or rows to a node, and goes on without a repair. make aftermath runs 300 seeds.
//
// TestCostsOfLargeTables counts what each kind of statement and of background work costs on a small table and on large ones.
package sweep

import (
	"os"
	"testing"
)

// whole says that the sweeps leave out no case.
var whole = os.Getenv("HELENUS_SWEEP") == "all"

// eachSize runs a test on a single node and on a ring of three.
func eachSize(t *testing.T, test func(t *testing.T, nodes int)) {
	for name, nodes := range map[string]int{"alone": 1, "ring": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, nodes)
		})
	}
}
