//go:build invariants

package sicktest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/sicknet"
	"github.com/helenusdb/helenus/storage/vfs"
)

// trial is a cluster, a load and a fault.
type trial struct {
	seed                   uint64
	nodes, perDC, replicas int
	settings               string
	kinds                  []kind
	// known lists the nodes that the client uses, and struck lists those that get the fault.
	known, struck []int
	fault         fault
	// The fault comes "repeats" times, and a pause follows each time.
	length, pause time.Duration
	repeats       int
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// between draws a duration whose logarithm is uniform.
func between(r *rand.Rand, least, most time.Duration) time.Duration {
	return time.Duration(float64(least) * math.Pow(float64(most)/float64(least), r.Float64()))
}

// drawTrial leaves out lossy links and competing writers, because their results differ from run to run.
func drawTrial(seed uint64) trial {
	r := harness.Rand(seed)
	x := trial{seed: seed, nodes: pick(r, 1, 2, 3, 3, 3, 6), settings: "commitlog_sync: " + pick(r, "periodic", "periodic", "batch")}
	x.perDC = min(x.nodes, pick(r, 3, 6))
	x.replicas = 1 + r.IntN(x.perDC)
	all := r.Perm(x.nodes)
	x.known, x.struck = pick(r, all, all[:1], all[:1], all[x.nodes-1:]), pick(r, all[:1], all[:1], all[:1], all)
	levels := []cql.Consistency{cql.Any, cql.One, cql.LocalOne, cql.Quorum, cql.LocalQuorum, cql.EachQuorum, cql.All, cql.Two, cql.Three}
	level := pick(r, levels[:len(levels)-max(3-x.replicas, 0)]...)
	for range 1 + r.IntN(4) {
		k := kindNamed(pick(r, "read", "read", "write", "write", "in", "scan", "lwt", "counter", "batch", "txn", "login", "ddl"))
		if k.name != "txn" && (level != cql.Any || k.name == "write") {
			k.level = level
		}
		x.kinds = append(x.kinds, k)
	}
	switch r.IntN(5) {
	case 0, 1:
		x.fault = fault{disk: pick(r, syncs, syncs, allOps, []vfs.Op{vfs.OpRead}, []vfs.Op{vfs.OpWrite}), delay: between(r, 200*time.Millisecond, 20*time.Second)}
	case 2, 3:
		x.fault.link = sicknet.Fault{Delay: between(r, 50*time.Millisecond, 4*time.Second)}
	default:
		x.fault = named(pick(r, "deaf", "no-inbound", "no-outbound", "no-tcp", "large-packets", "forgotten"))
	}
	x.length, x.pause, x.repeats = between(r, 3*time.Second, 25*time.Second), 3*time.Second, 1
	if r.IntN(3) == 0 {
		x.length, x.pause, x.repeats = between(r, 300*time.Millisecond, 4*time.Second), between(r, 300*time.Millisecond, 3*time.Second), 5
	}
	return x
}

// stopsDisk reports whether an operation takes so long that package stall counts the disk as stopped.
func (x *trial) stopsDisk() bool {
	longest := min(x.fault.delay, x.length)
	return longest >= 10*time.Second || longest >= 6*time.Second && slices.Contains(x.fault.disk, vfs.OpWrite)
}

func (x *trial) open(t *testing.T) *ward {
	w := startWard(t, x.seed, x.nodes, x.perDC, x.struck[0], x.settings)
	w.must(w.send(0, kind{}, fmt.Sprintf("CREATE KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', 'replication_factor': %d}", x.replicas)))
	for _, text := range plainTables {
		w.must(w.send(0, kind{}, text))
	}
	for i := range coldRows / 4 {
		w.must(w.send(i%x.nodes, kind{level: cql.All}, w.fill("UPDATE k.cold SET v = BLOB WHERE k = OLD", 0)))
	}
	for node := range x.nodes { // opens all connections, because a handshake on a slow link takes several round trips
		w.must(w.send(node, kind{level: cql.All}, "SELECT k FROM k.cold"))
	}
	for _, node := range x.struck {
		w.must(w.Nodes[node].Flush(t.Context(), "k"))
	}
	return w
}

// run returns the failures of requests and of /ready. Like a driver, the client takes a request to the next node that it knows if a
// protection has refused it.
func (x *trial) run(t *testing.T, protected bool) (failures []string) {
	harness.Bubble(t, func(t *testing.T) {
		w := x.open(t)
		for _, node := range w.Nodes {
			if !protected {
				node.Unprotect()
			}
		}
		time.Sleep(time.Until(time.Now().Truncate(2 * time.Second).Add(4 * time.Second))) // periodic work has the same phase in both runs
		var running sync.WaitGroup
		var mu sync.Mutex
		begun := time.Now()
		fail := func(what string, node int, why any) {
			mu.Lock()
			defer mu.Unlock()
			failures = append(failures, fmt.Sprintf("at %v, %s on node %d: %v", time.Since(begun), what, node, why))
		}
		running.Go(func() {
			for range x.repeats {
				w.inflict(x.fault, x.struck...)
				time.Sleep(x.length)
				w.inflict(fault{})
				time.Sleep(x.pause)
			}
		})
		for i := 0; time.Since(begun) < time.Duration(x.repeats)*(x.length+x.pause); i++ {
			time.Sleep(200 * time.Millisecond)
			if node := pick(w.random, w.sick, i%x.nodes); protected {
				running.Go(func() {
					if ready := w.page(node, "ready"); ready != "ok\n" {
						fail("/ready", node, ready)
					}
				})
			}
			k, first := pick(w.random, x.kinds...), w.random.IntN(len(x.known))
			if k.name == "ddl" && i%10 != 0 {
				continue
			}
			text := w.fill(k.text, 0)
			running.Go(func() {
				for try := range x.known {
					node := x.known[(first+try)%len(x.known)]
					if err := w.send(node, k, text); err == nil {
						return
					} else if !hasCode(err, cql.CodeBootstrapping) || try == len(x.known)-1 {
						fail(k.name, node, err)
						return
					}
				}
			})
		}
		running.Wait()
	})
	return failures
}

// failedRuns does a number of runs, and returns the first failure of each run that has any.
func (x *trial) failedRuns(t *testing.T, runs int, protected bool) (firsts []string) {
	for range runs {
		if failures := x.run(t, protected); len(failures) > 0 {
			firsts = append(firsts, failures[0])
		}
	}
	return firsts
}

// TestNoHarm runs the same load under the same fault a fixed number of times with and without the protections. The protections must not
// let clearly more runs fail. The failure detector's timing is random, so a fault near its limit fails some runs of both kinds.
func TestNoHarm(t *testing.T) {
	harness.Tier2(t)
	runs := harness.ByTier(3, 3, 12)
	counts := map[string]int{}
	for seed := range harness.Seeds(t, harness.ByTier(3, 3, 300)) {
		x := drawTrial(seed)
		with, without := x.failedRuns(t, runs, true), x.failedRuns(t, runs, false)
		t.Logf("seed %d: of %d runs, %d fail with the protections and %d without", seed, runs, len(with), len(without))
		// If no run fails without the protections, this is one of three runs, or four of twelve.
		harmful := runs/3 + 3*len(without)
		switch {
		case harmful > runs:
			counts["fatal"]++
		case x.stopsDisk() && len(with) > 0:
			counts["stopped disk"]++
		case len(with) < harmful:
			counts["harmless"]++
		default:
			t.Errorf("the protections let runs fail:\n%s\n%+v", strings.Join(with, "\n"), x)
		}
	}
	t.Log(counts)
	if counts["harmless"] == 0 && !t.Failed() {
		t.Error("no trial could be judged")
	}
}
