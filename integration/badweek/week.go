package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// clock is the format of times in the diary. They are UTC, as in the nodes' logs.
const clock = "15:04:05.000"

// week is one run of a plan.
type week struct {
	*fleet
	tables *tables
	load   *load
	mirror mirror
	// session is the operator's.
	session session
	// rand belongs to the running step.
	rand *rand.Rand

	// commitSync and autoSnapshot are the settings commitlog_sync and auto_snapshot.
	commitSync   string
	autoSnapshot bool
	// copies is the replication factor by data center.
	copies map[string]int
	// wounded says that a node may have lost rows since the last full repair, so no other node must lose any.
	wounded bool
	// folders are older copies of the nodes' folders, and backedUp is what the last backup holds.
	folders  map[*node]string
	backedUp *backup
	// unrestored says that the last backup is still to be tried.
	unrestored bool
	comments   int
	// audit counts the errors and faults that were compared with what the nodes tell of them.
	audit map[string]int
	// events is runner.events.
	events bool

	// crowded says that simulated operators take extra steps concurrently with the steps of the plan. colleagues waits for the goroutines
	// of these operators.
	crowded    bool
	colleagues sync.WaitGroup
}

// result is the outcome of a week.
type result struct {
	fault *fault // nil if it passed
	steps int    // how many were begun
	tally tally
	audit map[string]int
	// dir has the diary and the nodes' logs and folders, if the week failed.
	dir string
}

// runner has what all weeks of a campaign share.
type runner struct {
	programs programs
	// dir is where the weeks keep their files.
	dir string
	// pace is the pause between two operations of the load.
	pace time.Duration
	// events says whether the faults are compared with the events. That makes each week wait until all its states have ended.
	events bool
}

// run carries out a plan. It begins no step after ctx has ended.
func (r runner) run(ctx context.Context, p plan) (res result) {
	if p.needsOld() && r.programs.old == "" {
		return result{fault: faultf(ownFault, "these steps need -old")}
	}
	dir, err := os.MkdirTemp(r.dir, "bad week-")
	if err != nil {
		return result{fault: faultf(ownFault, "%v", err)}
	}
	diary, err := os.Create(filepath.Join(dir, "diary.log"))
	if err != nil {
		return result{fault: faultf(ownFault, "%v", err)}
	}
	defer diary.Close()
	note := func(format string, args ...any) {
		fmt.Fprintln(diary, time.Now().UTC().Format(clock), fmt.Sprintf(format, args...))
	}
	w := newWeek(&fleet{surroundings: drawSurroundings(p[0].seed, p.needsOld()), programs: r.programs, dir: dir, note: note, sickLinks: p.hasSickLink()}, p[0].seed)
	w.events = r.events
	if err := cmp.Or(w.makeLink(), w.claimBlock()); err != nil {
		return result{fault: faultf(ownFault, "%v", err)}
	}
	var application sync.WaitGroup
	stop := make(chan struct{})
	res.fault = caught(func() {
		if p.hasKeys() {
			w.beginKeys(p[0])
		}
		for i, s := range p {
			if ctx.Err() != nil {
				return
			}
			res.steps = i + 1
			if w.take(i+1, s); r.events {
				w.matchEvents()
			}
			if i == 0 {
				application.Go(func() { w.load.run(r.pace, stop) })
			}
		}
		if w.take(len(p)+1, step{kind: &closing}); r.events {
			w.closeEvents()
		}
	})
	if close(stop); res.fault == nil {
		application.Wait() // its last operations would otherwise fail when the nodes are killed, and count as errors
	}
	if first := w.load.fault.Load(); first != nil {
		res.fault = first
	}
	if res.fault != nil {
		note("%v", res.fault)
		for _, n := range w.made {
			if n.up() {
				n.stacks()
			}
		}
	}
	w.mirror.close()
	w.close()
	application.Wait()
	w.colleagues.Wait()
	w.session.close()
	w.load.session.close()
	if res.tally, res.audit, res.dir = w.load.tally, w.audit, dir; res.fault == nil {
		_ = os.RemoveAll(dir)
	}
	return res
}

// caught returns the fault with which f ends, or nil.
func caught(f func()) (found *fault) {
	defer func() {
		if p := recover(); p != nil {
			var ok bool
			if found, ok = p.(*fault); !ok {
				panic(p)
			}
		}
	}()
	f()
	return nil
}

// shortGrace is gc_grace_seconds in the weeks in which tombstones are purged, and longGrace in the others.
const shortGrace, longGrace = 2, 864000

// These are values of commitlog_sync.
const periodic, byDefault = "periodic", "batch"

// newWeek draws the settings of a week.
func newWeek(f *fleet, seed uint64) *week {
	r := rand.New(rand.NewPCG(seed, 1))
	t := newTables(pick(r, []int{shortGrace, longGrace}), pick(r, []string{"BLOCKING", "NONE"}))
	commitSync, autoSnapshot := pick(r, []string{periodic, byDefault, byDefault, "group"}), r.IntN(3) == 0
	f.env = []string{
		"GOMAXPROCS=" + cmp.Or(os.Getenv("HELENUS_WEEK_CORES"), "1"), "GORACE=halt_on_error=1", "GOGC=300",
		"TZ=UTC", "HELENUS_MEMORY_LIMIT=256MiB", "HELENUS_COMMITLOG_SEGMENT_SIZE=1MiB", "HELENUS_NUM_TOKENS=2",
		"HELENUS_MATERIALIZED_VIEWS_ENABLED=true", "HELENUS_CQL_DIALECT=6.0", fmt.Sprint("HELENUS_AUTO_SNAPSHOT=", autoSnapshot),
		"HELENUS_COMMITLOG_SYNC=" + commitSync,
		fmt.Sprint("HELENUS_HINTED_HANDOFF_ENABLED=", r.IntN(3) > 0),
		fmt.Sprint("HELENUS_AUTO_REPAIR=", t.grace == longGrace), // with a short grace it would never rest
		"HELENUS_UNDO_WINDOW=" + pick(r, []string{"0s", "0s", "20s", "1h"}),
	}
	f.note("%v, gc_grace_seconds %d, read_repair %s, file system %+v", f.env, t.grace, t.readRepair, f.system)
	l := &load{tables: t, note: f.note, rand: r, session: session{}, fresh: map[*history]int{}}
	f.launched = func(addresses []string) { l.addresses.Store(&addresses) }
	f.watch = func() {
		if first := l.fault.Load(); first != nil {
			panic(first)
		}
	}
	return &week{
		fleet: f, tables: t, load: l, session: session{}, commitSync: commitSync, autoSnapshot: autoSnapshot,
		copies: map[string]int{firstDC: 3}, folders: map[*node]string{}, crowded: seed%2 == 1, audit: map[string]int{},
	}
}

// take runs a step, some more load, and the checks.
func (w *week) take(number int, s step) {
	w.note("step %d: %v", number, s)
	w.load.step.Store(int32(number))
	w.rand = rand.New(rand.NewPCG(s.seed, 2))
	if s.kind.needs&current != 0 {
		w.upgradeAll()
	}
	if s.kind.needs&allUp != 0 {
		w.startAll()
	}
	if s.kind.needs&three != 0 {
		w.growTo(3)
	}
	if s.kind.needs&sound != 0 && w.wounded {
		w.repairAll(true)
	}
	finish := w.beside(s)
	s.kind.run(w)
	w.settle()
	finish()
	w.openBank()
	w.openFeed()
	w.note("  check")
	w.load.burst(10)
	w.check()
	w.checkErrors()
}

func (w *week) step() int { return int(w.load.step.Load()) }

func (w *week) chance(oneIn int) bool { return w.rand.IntN(oneIn) == 0 }

// anyNode returns a running member.
func (w *week) anyNode() *node { return pick(w.rand, w.running()) }

// linger lets up to some time pass.
func (w *week) linger(most time.Duration) { time.Sleep(time.Duration(w.rand.Int64N(int64(most)))) }
