//go:build invariants

// Package sicktest checks, on assembled nodes in virtual time, that the application is served beside a sick node. It needs the build tag
// "invariants", with which a wait for a disk's lock lets that time advance.
package sicktest

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
)

const (
	// A cluster has noticeTime to find a sick node. Later requests must end within slowRequest.
	noticeTime  = 5 * time.Second
	slowRequest = 500 * time.Millisecond
	// A node refuses requests only after some have failed or its disk has stopped. Until then its own clients and schema changes may wait.
	refusalTime = 13 * time.Second
)

// withoutDDL leaves the metadata unchanged, so that a sick node has no reason to refuse what it can still serve.
var withoutDDL = kinds[:len(kinds)-2]

func named(name string) fault {
	return faults[slices.IndexFunc(faults, func(f fault) bool { return f.name == name })]
}

func hasCode(err error, codes ...cql.ErrorCode) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && slices.Contains(codes, e.Code)
}

// TestEveryFault runs every kind of request through every node, so the sick node is both a replica and a coordinator.
func TestEveryFault(t *testing.T) {
	for i, f := range faults {
		for _, datacenters := range []int{1, 2} {
			for j, role := range []string{"leader", "follower"} {
				t.Run(fmt.Sprintf("%s/%d/%s", f.name, 3*datacenters, role), func(t *testing.T) {
					// The order of goroutines decides which packets a lossy link loses, so no seed replays that fault, and CI leaves it out.
					if common := f.name == "sync-hangs" || f.name == "large-packets"; (i+j)%2 == 1 || datacenters == 2 && !common || f.link.Loss > 0 {
						harness.Tier3(t)
					} else if datacenters == 2 || !common {
						harness.Tier2(t)
					}
					t.Parallel()
					for seed := range harness.Seeds(t, 1) {
						harness.Bubble(t, func(t *testing.T) { endure(t, openWard(t, seed, datacenters, 2*j, ""), f) })
					}
				})
			}
		}
	}
}

func endure(t *testing.T, w *ward, f fault) {
	w.check(w.load(time.Second, kinds), "before the fault", nil)
	w.must(w.Nodes[w.sick].Flush(t.Context(), "k"))
	var beside sync.WaitGroup
	if w.inflict(f, w.sick); f.during != nil {
		beside.Go(func() { f.during(w) })
	}
	beside.Go(func() {
		w.check(w.load(noticeTime+2*time.Second, kinds), "early in the fault", func(r *result) bool {
			return r.sent < noticeTime || r.node == w.sick || !slices.Contains(withoutDDL, r.kind)
		})
	})
	beside.Go(func() { w.load(refusalTime, []kind{kindNamed("write"), kindNamed("read")}) })
	time.Sleep(refusalTime)
	for node := range w.Nodes {
		if ready := w.page(node, "ready"); node != w.sick && ready != "ok\n" || node == w.sick && !strings.Contains(ready, f.cause) {
			t.Errorf("/ready of node %d says %q", node, ready)
		}
	}
	w.check(w.load(2*time.Second, kinds), "late in the fault", func(r *result) bool {
		refused := r.took <= slowRequest && hasCode(r.err, cql.CodeBootstrapping, cql.CodeUnavailable, cql.CodeCredentials)
		return r.node == w.sick && (f.absent || f.slow || refused) || f.slow && r.err == nil && !slices.Contains(withoutDDL, r.kind)
	})
	beside.Wait()
	w.inflict(fault{})
	time.Sleep(15 * time.Second)
	w.check(w.load(time.Second, kinds), "after the fault", nil)
}

// check fails the test for requests that were slow or have failed. Conditional writes that compete may end with an unknown result on a
// healthy ring too, which protocol v4 reports as an early timeout.
func (w *ward) check(results []*result, when string, excused func(*result) bool) {
	bad := 0
	for _, r := range results {
		answered := r.err == nil || r.kind.name == "lwt-shared" && hasCode(r.err, cql.CodeWriteTimeout)
		if answered && r.took <= slowRequest || excused != nil && excused(r) {
			continue
		}
		if bad++; bad <= 5 {
			w.T.Errorf("%s, at %v: %s through node %d took %v: %v", when, r.sent, r.kind.name, r.node, r.took, r.err)
		}
	}
	if bad > 0 {
		w.T.Errorf("%d of %d requests were not served. The nodes have logged:\n%s", bad, len(results), w.Logged())
	}
}

// TestServesWithoutOwnDisk checks that a node whose disk hangs answers its clients from the other replicas, and that operators learn why.
func TestServesWithoutOwnDisk(t *testing.T) {
	harness.Tier2(t)
	for _, f := range []fault{named("sync-hangs"), named("read-hangs")} {
		harness.Bubble(t, func(t *testing.T) {
			w := openWard(t, 1, 1, 2, "commitlog_sync: batch")
			w.must(w.Nodes[w.sick].Flush(t.Context(), "k"))
			w.inflict(f, w.sick)
			w.check(w.load(noticeTime+time.Second, withoutDDL), f.name, func(r *result) bool { return r.sent < noticeTime })
			time.Sleep(refusalTime - noticeTime)
			checkup, _ := w.TryTool(0, "-u app -pw app checkup")
			ownCheckup, _ := w.TryTool(w.sick, "-u app -pw app checkup")
			for text, wanted := range map[string][]string{
				checkup:                                 {"Node 127.0.0.3 is sick", f.cause},
				"its own: " + ownCheckup:                {"Node 127.0.0.3 is sick", f.cause},
				w.Tool(w.sick, "-u app -pw app status"): {"UN 127.0.0.3"},
				w.Logged():                              {"This node is sick", "Requests avoid node 127.0.0.3", f.cause},
				w.page(0, "metrics"):                    {"helenus_sick_peers 1", "helenus_sick 0"},
				w.page(w.sick, "metrics"):               {"helenus_disk_stalled 1", "helenus_sick 1", "helenus_ready 0"},
			} {
				text = strings.Join(strings.Fields(labels.ReplaceAllString(text, "")), " ")
				for _, part := range wanted {
					if !strings.Contains(text, part) {
						t.Errorf("%s: %q is missing in %.3000s", f.name, part, text)
					}
				}
			}
		})
	}
}

var labels = regexp.MustCompile(`\{[^}]*\}`)

// TestSharedFault checks that no node leaves its work to others that are just as sick.
func TestSharedFault(t *testing.T) {
	harness.Tier2(t)
	for _, f := range []fault{named("sync-slow"), named("write-slow")} {
		harness.Bubble(t, func(t *testing.T) {
			w := openWard(t, 1, 1, 2, "")
			w.inflict(f, 0, 1, 2)
			for _, r := range w.load(noticeTime+time.Second, withoutDDL) {
				if hasCode(r.err, cql.CodeBootstrapping) {
					t.Fatalf("%s: node %d refuses at %v: %v", f.name, r.node, r.sent, r.err)
				}
			}
			for node := range w.Nodes {
				if ready := w.page(node, "ready"); ready != "ok\n" {
					t.Errorf("%s: /ready of node %d says %q. The nodes have logged:\n%s", f.name, node, ready, w.Logged())
				}
			}
		})
	}
}

// TestSuspectStaysAvailable checks that a request which needs the sick node still gets it, and that the refusal of clients can be turned off.
func TestSuspectStaysAvailable(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		w := openWard(t, 1, 1, 2, "refuse_clients_when_sick: false")
		w.inflict(named("link-slow"), w.sick)
		for _, r := range w.load(2*noticeTime, []kind{{level: cql.All, text: "UPDATE k.hot SET v = BLOB WHERE k = HOT"}}) {
			w.must(r.err)
		}
		w.inflict(named("large-packets"), w.sick)
		for _, r := range w.load(refusalTime, []kind{kindNamed("write")}) {
			if hasCode(r.err, cql.CodeBootstrapping) {
				t.Fatal(r.err)
			}
		}
		if !strings.Contains(w.Logged(), "Requests avoid node 127.0.0.3") {
			t.Error("the node was not suspected")
		}
	})
}

// TestSlowOnPurpose checks the faults that helenustest and the demo offer. A slow node is avoided, but goes on serving its clients.
func TestSlowOnPurpose(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		w := openWard(t, 1, 1, 2, "")
		x := w.Nodes[w.sick]
		// The monitor sees a late request only if it waits at a tick. These are late for 100 ms each, so one is sent every 50 ms.
		writes := slices.Repeat([]kind{{level: cql.One, text: "UPDATE k.hot SET v = 0x WHERE k = HOT"}}, 20)
		for i, slow := range []func(time.Duration){x.SlowDisk, x.SlowLink, x.Slow} {
			avoided := strings.Count(w.Logged(), "Requests avoid node")
			slow([]time.Duration{time.Second, 300 * time.Millisecond}[min(i, 1)])
			results := w.load(noticeTime+2*time.Second, writes)
			if err := results[len(results)-1].err; err != nil || strings.Count(w.Logged(), "Requests avoid node") == avoided {
				t.Errorf("with fault %d, the node is not avoided, or answers: %v", i, err)
			}
			x.Heal()
			time.Sleep(30 * time.Second)
			w.check(w.load(time.Second, kinds), "after the fault", nil)
		}
	})
}

// TestNoStaleSchema checks a node for which schema changes do not wait. It goes on serving the tables that it knows, but never says that a
// new table does not exist, and takes no write to a dropped one.
func TestNoStaleSchema(t *testing.T) {
	harness.Tier2(t)
	for _, f := range []fault{named("sync-hangs"), named("no-inbound")} {
		harness.Bubble(t, func(t *testing.T) {
			w := openWard(t, 1, 1, 2, "")
			w.inflict(f, w.sick)
			w.load(refusalTime, []kind{kindNamed("lwt")})
			// A sick node closes the connections on which it has refused requests, so an idle one may be gone.
			ask := func(text string) (err error) {
				for range len(w.idle[w.sick]) + 1 {
					if err = w.send(w.sick, kind{level: cql.One}, text); err == nil || errors.As(err, new(*cql.Error)) {
						break
					}
				}
				return err
			}
			for _, step := range [][2]string{
				{"CREATE TABLE k.fresh (k int PRIMARY KEY)", "SELECT * FROM k.fresh"}, {"DROP TABLE k.altered", "INSERT INTO k.altered (k) VALUES (1)"},
			} {
				w.must(ask("SELECT * FROM k.hot WHERE k = 1"))
				w.must(w.send(0, kind{}, step[0]))
				if err := ask(step[1]); !hasCode(err, cql.CodeBootstrapping) {
					t.Errorf("%s: after %s, the sick node answers: %v", f.name, step[0], err)
				}
			}
		})
	}
}
