package migration

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
)

// script runs the callback "operate" on three hosts without faults. The callback may wait for the simulator.
func script(t *testing.T, operate func(m *move, lives []*life)) {
	synctest.Test(t, func(t *testing.T) {
		m := newMove(t, 1)
		defer m.stop()
		m.committed, m.answering, m.record().Ignored, m.lag = func(_, _ *metadata.Migration) {}, func(*life, *request.Read) {}, nil, 0
		m.punctual = true
		lives := sliceutil.Map(m.hosts, m.start)
		m.runUntil(5*time.Second, func() bool { return false })
		var done atomic.Bool
		m.tasks.Go(func() { operate(m, lives); done.Store(true) })
		if !m.runUntil(10*time.Minute, done.Load) {
			t.Fatalf("the script does not end: %+v", m.record())
		}
	})
}

// step takes a step that must succeed.
func (l *life) step(a operations.MigrationStep) {
	if _, err := l.service.Step(l.ctx, a); err != nil {
		l.w.Errorf("%s: %v", a.Step, err)
	}
}

// event runs f in the simulator, which owns the models. It cannot fail while the script runs.
func (l *life) event(f func()) { _ = l.do(l.ctx, toOrigin, " event", func() error { f(); return nil }) }

func (m *move) copySnapshots(l *life) {
	l.step(operations.MigrationStep{Step: "copy", FromSnapshots: true})
	m.send(l)
}

// verifyAndSwitch returns the notes of the switch, or its refusal.
func (l *life) verifyAndSwitch() (said string, switched bool) {
	l.step(operations.MigrationStep{Step: "verify"})
	res, err := l.service.Step(l.ctx, operations.MigrationStep{Step: "switch"})
	return fmt.Sprint(res.Notes, err), err == nil
}

// markerWrite returns an INSERT of only a key, or the DELETE of a row.
func (m *move) markerWrite(verb planner.Verb, k int32) exec.Statement {
	return exec.Statement{Table: m.rows, Verb: verb, Key: key(k), Timestamp: m.now().UnixMicro()}
}

func (m *move) cellWrite(k int32) exec.Statement {
	x := m.markerWrite(planner.Update, k)
	x.Assignments = set(m.rows, "v", planner.OpSet, key(k))
	return x
}

// TestFlawsStopSwitchUntilNewCopy spoils a copy before the comparison begins. The switch must name the cause, and a new copy must cure it.
func TestFlawsStopSwitchUntilNewCopy(t *testing.T) {
	for flaw, spoil := range map[metadata.Flaws]func(*move, *life){
		flawForeign:   func(m *move, l *life) { l.event(func() { m.tallies.Writes["k.rows"]++ }) },
		flawUncounted: func(m *move, l *life) { l.event(func() { m.tallies.Starts++ }) },
		flawCorrected: func(m *move, l *life) { l.event(func() { m.there.apply(new(m.cellWrite(1)), m.now().UnixMicro()) }) },
		flawFailed: func(m *move, l *life) {
			w := &exec.Mirrored{Statements: []exec.Statement{m.markerWrite(planner.Insert, 1)}}
			_ = l.service.Mirror(l.ctx, func(to exec.Mirror) error { return to.Write(l.ctx, w, func() error { return errLost }) }) // it fails
		},
		flawUnflushed: func(m *move, l *life) {
			if res, err := l.service.Step(l.ctx, operations.MigrationStep{Step: "send"}); err == nil {
				l.step(operations.MigrationStep{Step: "sent", Sent: res.Shipment})
			}
		},
	} {
		script(t, func(m *move, lives []*life) {
			l := lives[0]
			m.write(l, m.cellWrite(1))
			m.copySnapshots(l)
			spoil(m, l)
			if said, switched := l.verifyAndSwitch(); switched || !strings.Contains(said, flawTexts[flaw]) {
				m.Errorf("%s, and the switch says: %s", flawTexts[flaw], said)
			}
			m.copySnapshots(l)
			if said, switched := l.verifyAndSwitch(); !switched || strings.Contains(said, "Warning") {
				m.Errorf("%s, and the switch after a new copy says: %s", flawTexts[flaw], said)
			}
		})
	}
}

// TestCopyByCQLNeedsWordOnlyForSigns checks which rows make the switch demand --accept-inexact. Without a sign, it must still warn.
func TestCopyByCQLNeedsWordOnlyForSigns(t *testing.T) {
	for want, change := range map[string]func(*exec.Statement){
		"Warning":              func(*exec.Statement) {},
		flawTexts[flawTTL]:     func(x *exec.Statement) { x.TTL = 5000 },
		flawTexts[flawKeyOnly]: func(x *exec.Statement) { x.Verb, x.Assignments = planner.Insert, nil },
	} {
		script(t, func(m *move, lives []*life) {
			l, x := lives[0], m.cellWrite(1)
			change(&x)
			l.event(func() { m.there.apply(&x, x.Timestamp) })
			l.step(operations.MigrationStep{Step: "copy"})
			_ = l.service.await(l.ctx, func(s *metadata.State) bool { return l.service.checkCopied(&s.Migration) == nil }) // else verify fails
			if said, switched := l.verifyAndSwitch(); switched != (want == "Warning") || !strings.Contains(said, want) {
				m.Errorf("the switch says %s, want %q", said, want)
			}
		})
	}
}

// TestOrderOfConditionalWrites sends a conditional write right after a plain one, and then hides the row's marker behind a cell. If the
// plain write's client has a right clock, the copy must stay exact. If its clock is ahead, a marker may differ only if the table has a flaw.
func TestOrderOfConditionalWrites(t *testing.T) {
	differed := 0
	for _, verbs := range [][2]planner.Verb{{planner.Delete, planner.Insert}, {planner.Insert, planner.Delete}} {
		for _, ahead := range []int64{0, 1000} {
			script(t, func(m *move, lives []*life) {
				const keys = 60
				m.copySnapshots(lives[0])
				for k := range int32(keys) {
					plain, conditional := m.markerWrite(verbs[0], k), m.markerWrite(verbs[1], k)
					conditional.NotExists = verbs[1] == planner.Insert
					// The simulator's calls are slow, so the plain write is applied without them.
					lives[0].event(func() {
						plain.Timestamp = m.now().UnixMicro() + ahead*int64(k)
						m.there.apply(&plain, plain.Timestamp)
						m.here.apply(&plain, plain.Timestamp)
					})
					m.decide(lives[k%3], conditional)
					cell := m.cellWrite(k)
					cell.Timestamp += 1e6
					m.write(lives[0], cell)
				}
				said, switched := lives[0].verifyAndSwitch()
				lives[0].event(func() {
					for k := range int32(keys) {
						if now := m.now().Unix(); m.here.row(m.rows, key(k)).Liveness.IsLive(now) != m.there.row(m.rows, key(k)).Liveness.IsLive(now) {
							if differed++; !strings.Contains(said, flawTexts[flawOrder]) {
								m.Errorf("%v: the markers of row %d differ, and the switch says: %s", verbs, k, said)
							}
						}
					}
				})
				if ahead == 0 && !switched {
					m.Errorf("%v: a false alarm: %s", verbs, said)
				}
			})
		}
	}
	if differed == 0 {
		t.Error("no plain write has met the window of a conditional one")
	}
}

// TestStatusNamesStuckRows gives this cluster tombstones that the origin ignores. The status, on which helenus migrate verify waits, must
// never look finished, and must name every row.
func TestStatusNamesStuckRows(t *testing.T) {
	script(t, func(m *move, lives []*life) {
		l := lives[0]
		m.copySnapshots(l)
		l.event(func() {
			for k := range int32(9) {
				m.there.apply(new(m.cellWrite(k)), m.now().UnixMicro())
				m.here.apply(new(m.markerWrite(planner.Delete, k)), m.now().UnixMicro())
			}
		})
		l.step(operations.MigrationStep{Step: "verify"})
		for named := 0; named < 9 && backoff.Sleep(l.ctx, restTime) == nil; {
			nodes := sliceutil.Map(lives, func(l *life) operations.MigrationNode { return l.service.nodeStatus() })
			if named = strings.Count(fmt.Sprint(nodes), "k.rows, key"); sliceutil.All(nodes, func(n operations.MigrationNode) bool { return n.Done == 1 && n.Problem == "" }) {
				m.Error("verify would end with success")
			}
		}
		m.copySnapshots(l)
		if said, switched := l.verifyAndSwitch(); !switched {
			m.Error("after a new copy:", said)
		}
	})
}

// TestSwitchWaitsForFailedWrite lets a write reach the origin a second after it has failed. The switch must not leave it behind.
func TestSwitchWaitsForFailedWrite(t *testing.T) {
	script(t, func(m *move, lives []*life) {
		l, x := lives[0], m.cellWrite(1)
		m.copySnapshots(l)
		l.step(operations.MigrationStep{Step: "verify"})
		time.Sleep(5 * time.Second)
		(&passage{l.service.current.Load(), true}).note(&exec.Mirrored{Statements: []exec.Statement{x}}, false, errLost)
		l.event(func() { m.sim.After(time.Second, func() { m.there.apply(&x, x.Timestamp) }) })
		l.step(operations.MigrationStep{Step: "switch", AcceptInexact: true})
		l.event(func() {
			if len(m.here.row(m.rows, x.Key).Cells) == 0 {
				m.Error("only the origin gets the write")
			}
		})
	})
}

// TestReplacedRowIsNoFlaw lets a conditional batch delete a row just before its ballot, and insert it again. The new marker lies after
// the deletion in both clusters, and so must not count as another write that contests it.
func TestReplacedRowIsNoFlaw(t *testing.T) {
	script(t, func(m *move, lives []*life) {
		l := lives[0]
		m.copySnapshots(l)
		deletion, insertion := m.markerWrite(planner.Delete, 1), m.markerWrite(planner.Insert, 1)
		l.event(func() {
			insertion.Timestamp = m.now().UnixMicro()
			deletion.Timestamp = insertion.Timestamp - 1
			for _, s := range []*exec.Statement{&deletion, &insertion} {
				m.there.apply(s, s.Timestamp)
				m.here.apply(s, s.Timestamp)
			}
		})
		w := &exec.Mirrored{Table: deletion.Table, Key: deletion.Key, Batch: true, Statements: []exec.Statement{deletion, insertion}}
		(&passage{l.service.current.Load(), true}).noteBallot(l.ctx, w, time.UnixMicro(insertion.Timestamp+100))
		if said, switched := l.verifyAndSwitch(); !switched {
			m.Error("a false alarm:", said)
		}
	})
}
