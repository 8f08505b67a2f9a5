package sweep

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/vfs"
)

// seedsForAllFaults is the number of seeds from which each fault must have interrupted each operation.
const seedsForAllFaults = 300

// TestAftermath interrupts an operation that brings files or rows to a node. It then runs no repair, but goes on with ordinary work and
// restarts, during which the leftovers of the operation could come to life. The rows must always be those of a model.
//
// Consecutive seeds go through all operations and faults. A seed determines the draws but not the scheduling of goroutines, so repeat a
// failing seed several times.
func TestAftermath(t *testing.T) {
	t.Parallel()
	counts, seeds := tally{}, 0
	defer func() { t.Logf("in %d seeds, these faults have struck midway:\n%s", seeds, counts) }()
	for seed := range harness.Seeds(t, harness.ByTier(1, len(arrivals), len(arrivals)*len(faults))) {
		seeds++
		round, i := seed/uint64(len(arrivals)), seed%uint64(len(arrivals))
		x, f, steps := &arrivals[i], faults[(round+i)%uint64(len(faults))], 0
		// A rehearsal without the fault counts the operation's steps, so that each of them can be drawn.
		harness.Bubble(t, func(t *testing.T) { steps = playArrival(t, seed, x, f, 0).steps })
		harness.Bubble(t, func(t *testing.T) {
			a := playArrival(t, seed, x, f, steps)
			if a.struck {
				counts[x.counter(f)]++
			}
			a.goOn()
		})
	}
	for _, x := range arrivals {
		for _, f := range faults {
			if seeds >= seedsForAllFaults && counts[x.counter(f)] == 0 {
				t.Errorf("this count is 0: %s", x.counter(f))
			}
		}
	}
}

// aftermath is the state of one seed. Only the goroutine of the test uses it.
type aftermath struct {
	*rig
	rand    *rand.Rand
	arrival *arrival
	fault   fault
	// steps is the number of steps that the operation takes on the disks. It is 0 until a rehearsal has counted them.
	steps int
	// members has the machines that are in the ring, or are about to enter it. copies is the replication factor.
	members []*machine
	copies  int
	// periodic says that the machines acknowledge writes before their sync. Otherwise they have the default.
	periodic bool
	// index is the statement that indexes the table ks.t, or is empty.
	index string
	// victim is the machine that the fault was meant for. struck says that the fault came before the operation's end.
	victim *machine
	struck bool
	// rows and counters are the model of the tables ks.t and ks.c. written counts the writes, and so gives each row another value.
	rows, counters map[int]int64
	written        int64
	// uneven says that a replica may rightly lack some rows.
	uneven   bool
	store    *memoryStore
	commands sync.WaitGroup
	journal  site.Log
}

// playArrival founds a ring, and plays an operation with a fault at one of the given number of steps. It returns when the ring is at rest.
func playArrival(t *testing.T, seed uint64, x *arrival, f fault, steps int) *aftermath {
	a := &aftermath{
		rig: newRig(t, 0), rand: harness.Rand(seed), arrival: x, fault: f, steps: steps,
		rows: map[int]int64{}, counters: map[int]int64{}, store: &memoryStore{},
	}
	// With periodic syncs, a power cut may rightly lose a hint that was delivered.
	a.periodic = !x.hinted && a.chance(2)
	a.drawWindow(seed)
	a.note("seed %d: %s, periodic syncs: %t", seed, x.counter(f), a.periodic)
	t.Cleanup(func() {
		for _, m := range a.members {
			m.halt()
		}
		a.commands.Wait()
		if t.Failed() {
			t.Logf("the steps:\n%s", &a.journal)
		}
		a.members, a.victim, a.store = nil, nil, nil // package testing keeps this function until the parent test ends
	})
	a.found()
	x.play(a)
	a.settle()
	return a
}

// note adds a line to the steps that a failing seed prints.
func (a *aftermath) note(format string, args ...any) {
	fmt.Fprintf(&a.journal, "%s %.400s\n", time.Now().UTC().Format("15:04:05.0"), fmt.Sprintf(format, args...))
}

// chance returns true in one of n calls.
func (a *aftermath) chance(n int) bool { return a.rand.IntN(n) == 0 }

// newMember sets up a machine with an empty disk. It runs no scheduled repair, which would mend what the test looks for.
func (a *aftermath) newMember() *machine {
	cfg := config.Default()
	cfg.ListenAddress, cfg.NumTokens, cfg.Console, cfg.CommitlogSegmentBytes = fmt.Sprint("127.0.1.", len(a.nodes)+1), 4, false, 128<<10
	cfg.Internode.AutoRepair, cfg.Tuning[tuning.HintedHandoff] = false, tuning.Bit(a.arrival.hinted)
	if a.periodic {
		cfg.CommitlogSync = "periodic"
	}
	a.setWindow(cfg)
	m := &machine{node: &node{rig: a.rig, cfg: cfg, disk: vfs.NewMem(), cutsClients: true}, name: fmt.Sprint("n", len(a.nodes)+1)}
	a.members, a.nodes = append(a.members, m), append(a.nodes, m.node)
	return m
}

// found starts the ring, and gives the tables several SSTables and some rows that are only in the commit log.
func (a *aftermath) found() {
	ring := oneOf(a.rand, a.arrival.rings...)
	a.copies = ring.copies
	a.index = oneOf(a.rand, "", "CREATE INDEX IF NOT EXISTS ON ks.t (g)", "CREATE INDEX IF NOT EXISTS ON ks.t (g) USING 'sai'")
	a.note("%+v %s", ring, a.index)
	for range ring.nodes {
		a.newMember()
		a.settle()
	}
	a.execute("CREATE KEYSPACE IF NOT EXISTS ks WITH " + replication(a.copies))
	a.createTables()
	for range 3 {
		a.write()
		a.increment()
		a.onEach("flush", "ks")
	}
	a.deleteSome()
	a.write()
}

// boot begins to start a machine, unless it runs.
func (a *aftermath) boot(m *machine) {
	if !runs(m) {
		a.note("start %s", m.name)
		m.begin(a.members[0].cfg.ListenAddress)
	}
}

// settle starts the members that are down, and waits until all see each other and no move is left.
func (a *aftermath) settle() {
	a.t.Helper()
	for _, m := range a.members {
		a.boot(m)
	}
	a.await("the ring comes to rest", func() error {
		for _, m := range a.members {
			a.must(m.exit())
		}
		return a.atRest()
	})
	for _, m := range a.members {
		a.await(m.name+" sees all nodes", func() error {
			status, err := m.nodetool("status")
			if err == nil && strings.Count(status, "\nUN ") != len(a.members) {
				err = errors.New(status)
			}
			return err
		})
	}
}

// atRest returns an error unless all members run, know of no other node, and take part in no move.
func (a *aftermath) atRest() error {
	for _, m := range a.members {
		if m.run == nil {
			return fmt.Errorf("%s has not started", m.name)
		}
		if s := m.run.Node.Members.Data.State(); !s.AtRest() || len(s.Topology.Nodes()) != len(a.members) {
			return fmt.Errorf("%s knows of %d nodes and of %+v", m.name, len(s.Topology.Nodes()), s.Motion)
		}
	}
	return nil
}

// running returns the members that serve.
func (a *aftermath) running() (up []*machine) {
	for _, m := range a.members {
		if m.run != nil {
			up = append(up, m)
		}
	}
	return up
}

// level returns the consistency level that needs all replicas that run.
func (a *aftermath) level() cql.Consistency {
	return []cql.Consistency{cql.One, cql.Two, cql.Three}[min(a.copies, len(a.running()))-1]
}

// execute repeats a statement until it succeeds. The statement must be idempotent.
func (a *aftermath) execute(text string) {
	a.t.Helper()
	m := oneOf(a.rand, a.running()...)
	a.await("a statement", func() error {
		_, err := m.query(a.level(), text)
		return err
	})
}

// tool repeats a command of nodetool until it succeeds.
func (a *aftermath) tool(m *machine, args ...string) {
	a.t.Helper()
	a.await("a command", func() error {
		_, err := m.nodetool(args...)
		return err
	})
}

func (a *aftermath) onEach(args ...string) {
	a.t.Helper()
	for _, m := range a.running() {
		a.tool(m, args...)
	}
}
