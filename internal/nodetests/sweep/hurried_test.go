package sweep

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

const (
	// stepsPerShift is the number of steps that the operator takes for one seed.
	stepsPerShift = 12
	// seedsForAllSteps is the number of seeds from which each kind of step must have taken effect.
	seedsForAllSteps = 100
)

// TestHurriedOperator plays an operator who changes a cluster without waiting for anything, and who believes what Helenus prints.
// In the end the cluster must serve each acknowledged row, and no row whose deletion was acknowledged. The ledger has the exceptions.
//
// A seed determines the draws but not the scheduling of goroutines, so repeat a failing seed several times.
func TestHurriedOperator(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	counts, seeds := tally{}, 0
	defer func() { t.Logf("in %d seeds:\n%s", seeds, counts) }()
	for seed := range harness.Seeds(t, harness.ByTier(1, 4, 20)) {
		seeds++
		harness.Bubble(t, func(t *testing.T) {
			o := newOperator(t, seed, counts)
			o.foundCluster()
			for range stepsPerShift {
				o.takeStep()
				o.runClients(o.anyOf(serves))
				o.wait(oneOf(o.rand, 0, 0, time.Second, 4*time.Second, 10*time.Second))
			}
			o.tidyUp()
			o.judge()
		})
	}
	if counts[rowsServed] == 0 && seeds > 1 {
		t.Error("no row was judged")
	}
	if seeds < seedsForAllSteps {
		return
	}
	expected := []string{rowsLoaded, rowsDestroyed, deletionsKept, deletionsPurged, owedShown, lastCopyNamed}
	for _, s := range hurriedSteps {
		expected = append(expected, s.counter())
	}
	for _, name := range expected {
		if counts[name] == 0 {
			t.Errorf("this count is 0: %s", name)
		}
	}
	if counts[rowsDestroyed]*5 > counts[rowsServed] || counts[deletionsExcused]*5 > counts[deletionsKept] {
		t.Error("so many rows are excused that the test proves little")
	}
}

// tally counts the steps that have taken effect and the fates of rows, over all seeds.
type tally map[string]int

// These are the names in a tally, apart from those of the steps.
const (
	rowsServed       = "rows: served"
	rowsLoaded       = "rows: served only after the advised load"
	rowsDestroyed    = "rows: excused, because all their disks were destroyed"
	deletionsKept    = "deletions: kept"
	deletionsPurged  = "deletions: kept, and their tombstones purged"
	deletionsExcused = "deletions: excused, because of a load or because all their disks left"
	owedShown        = "messages: status shows owed rows"
	lastCopyNamed    = "messages: a last copy is named"
)

func (c tally) String() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(c)) {
		fmt.Fprintf(&text, "%7d %s\n", c[name], name)
	}
	return text.String()
}

// operator is the state of one seed. The operator knows the cluster only through CQL, nodetool, logs and the errors of starts.
// Only the goroutine of the test uses it, except for the method note.
type operator struct {
	*rig
	rand     *rand.Rand
	counts   tally
	template template
	// machines has all machines that were ever set up, and addresses counts the addresses that were given out.
	machines  []*machine
	addresses int
	keyspaces []*keyspace
	ledger    ledger
	// status is the latest output of nodetool status.
	status string
	// chores holds the nodetool commands that a warning has asked to run on each node.
	chores   [][]string
	commands sync.WaitGroup
	journal  site.Log
}

func newOperator(t *testing.T, seed uint64, counts tally) *operator {
	o := &operator{rig: newRig(t, 0), rand: harness.Rand(seed), counts: counts}
	o.template = template{tokens: oneOf(o.rand, 1, 2, 4), stableNames: o.chance(2), hints: o.chance(2), autoRepair: !o.chance(3)}
	o.drawWindow(seed)
	o.note("seed %d, %+v", seed, o.template)
	t.Cleanup(func() {
		for _, m := range o.machines {
			m.halt()
		}
		o.commands.Wait()
		if t.Failed() {
			t.Logf("the steps:\n%s\nthe last status:\n%s", &o.journal, o.status)
		}
		o.machines = nil // package testing keeps this function until the parent test ends
	})
	return o
}

// note adds a line to the steps that a failing seed prints.
func (o *operator) note(format string, args ...any) {
	line := strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " ")
	fmt.Fprintf(&o.journal, "%s %.400s\n", time.Now().UTC().Format("15:04:05.0"), line)
}

// chance returns true in one of n calls.
func (o *operator) chance(n int) bool { return o.rand.IntN(n) == 0 }

// oneOf draws one of the choices. It returns the zero value if there is none.
func oneOf[T any](r *rand.Rand, choices ...T) (drawn T) {
	if len(choices) == 0 {
		return drawn
	}
	return choices[r.IntN(len(choices))]
}
