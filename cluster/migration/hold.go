package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/wake"
)

const (
	// holdTime is how long the migration may pause the clients' writes at a time. After longestHold, any node resumes the writes, in case
	// the node that paused them has died.
	holdTime    = 1500 * time.Millisecond
	longestHold = 1800 * time.Millisecond
	// tryTime is how long an operator's command keeps retrying a change of phase.
	tryTime = 20 * time.Second
)

// This method changes the phase of the migration at a moment when both clusters have equal rows and no write is running. It retries for up
// to tryTime, and returns how long clients' writes were paused.
func (r *run) turn(ctx context.Context, from, to metadata.MigrationPhase) (held time.Duration, err error) {
	for began := time.Now(); time.Since(began) < tryTime; {
		if err = r.checkOrigin(ctx, r.record()); err != nil {
			return 0, err
		}
		if err = checkAccepted(r.record(), to); err != nil {
			return 0, err
		}
		pause := restTime
		if _, err = r.askAll(ctx, question{Ask: askVerified}); err == nil {
			held, err = r.hold(ctx, from, func(ctx context.Context, m *metadata.Migration) error { return r.leavePhase(ctx, m, to) })
			if err == nil || r.record().Phase == to {
				return held, nil
			}
			// Wait, so that the clients can catch up after their writes were paused.
			pause = 2 * held
		}
		if errors.Is(err, errForeign) || errors.Is(err, errInexact) || errors.Is(err, errTruncated) || IsDispute(err.Error()) || r.record().Phase != from || backoff.Sleep(ctx, pause) != nil {
			break
		}
	}
	return 0, err
}

// This method pauses the clients' writes on all nodes, runs the callback "work", and returns how long the writes were paused. The callback
// gets the migration record and may change it. The changes are saved in the log entry that resumes the writes, even if the callback fails.
// If another entry has changed the record meanwhile, the changes are dropped and the method returns an error.
func (r *run) hold(ctx context.Context, phase metadata.MigrationPhase, work func(context.Context, *metadata.Migration) error) (time.Duration, error) {
	began, lasting := time.Now(), context.WithoutCancel(ctx)
	ctx, cancel := context.WithTimeout(ctx, holdTime)
	defer cancel()
	m, err := r.update(ctx, r.record().ID, func(m *metadata.Migration) error {
		if m.Phase != phase || m.Held {
			return errChanged
		}
		m.Held = true
		return nil
	})
	if err != nil {
		return time.Since(began), err
	}
	edited := m
	failed := work(ctx, &edited)
	// If a node has restarted or joined since all nodes answered, it has changed the record's version, and this update fails.
	_, err = r.update(lasting, m.ID, func(next *metadata.Migration) error {
		if next.Version != m.Version {
			return errChanged
		}
		*next = edited
		next.Held = false
		return nil
	})
	return time.Since(began), cmp.Or(failed, err)
}

func setPhase(m *metadata.Migration, to metadata.MigrationPhase) {
	if to != metadata.Deciding {
		forgetChoice(m)
	}
	if m.Phase, m.Emptied = to, false; to == metadata.NotMigrating {
		*m = metadata.Migration{}
	}
}

// leavePhase runs while clients' writes are paused. It checks that both clusters have equal rows and that the change is safe, and then
// sets the phase of m.
func (r *run) leavePhase(ctx context.Context, m *metadata.Migration, to metadata.MigrationPhase) error {
	if m.Keep == metadata.OriginSide && (reliesOnComparison(to) || m.Emptied) {
		forgetChoice(m)
		return fmt.Errorf("%w, which --keep origin has left as they are. All rows are compared again", errForeign)
	}
	err := checkAccepted(m, to)
	if err == nil {
		err = r.drainAll(ctx, m)
	}
	if err == nil && to != metadata.NotMigrating {
		_, err = r.askAll(ctx, question{Ask: askClock, Version: m.Version})
	}
	if err == nil {
		err = r.checkTruncations(ctx, m)
	}
	if err == nil {
		err = r.checkCensus(ctx, m, to)
	}
	// The census may have revealed a flaw.
	if err = cmp.Or(err, checkAccepted(m, to)); err == nil {
		setPhase(m, to)
	}
	return err
}

// drainAll waits until no node has a running write or an open key (a row that may still differ between the clusters).
func (r *run) drainAll(ctx context.Context, m *metadata.Migration) error {
	if _, err := r.askAll(ctx, question{Ask: askQuiet, Version: m.Version}); err != nil {
		return err
	}
	// After the switch, the nodes first reconcile their differing rows one node at a time. If two nodes reconciled the same counter at
	// once, both would add the missing amount at the origin.
	drain := question{Ask: askDrain, Version: m.Version}
	if state, _ := r.port.State(); m.Phase == metadata.Deciding {
		for _, n := range members(state) {
			if _, err := r.ask(ctx, n, drain); err != nil {
				return err
			}
		}
	}
	_, err := r.askAll(ctx, drain)
	return err
}

// answerInHold answers the questions that a node gets while clients' writes are paused: askQuiet, askDrain, askClock and askSent. It fails
// if the migration record has changed since the pause began, because the answer would then prove nothing.
func (p *passage) answerInHold(ctx context.Context, q *question) error {
	if p.record().Version != q.Version {
		return errChanged
	}
	if q.Ask == askClock {
		if !p.originDecides {
			p.leaving.Store(q.Version)
		}
		return p.awaitClock(ctx)
	}
	if !p.gate.awaitRequests(ctx) {
		return errors.New("its writes take too long for a hold")
	}
	if q.Ask == askSent {
		return nil
	}
	if err := p.checkCanClose(); err != nil || q.Ask == askQuiet {
		return err
	}
	if err := p.workBacklogs(ctx, 0); err != nil {
		return err
	}
	p.open.draining.Add(1)
	defer p.open.draining.Add(-1)
	for !p.open.empty() {
		if _, _, err := p.open.state(p.isChosen()); errors.Is(err, errDisputed) {
			return err
		}
		wake.Up(p.open.wake)
		if backoff.Sleep(ctx, 2*time.Millisecond) != nil {
			return errors.New("it has too many open keys for a hold: try again with fewer conditional, counter and list writes")
		}
	}
	return p.checkCanClose()
}

// isVerified reports whether this node has finished comparing its primary ranges, and nothing has called for a new comparison since. If
// so, the node knows every row that may still differ (see openKeys). Such a row either still differed after the comparison, or has since
// been written through this node.
func (r *run) isVerified() bool {
	sure := r.doubts.Load() == r.announced.Load()
	state, _ := r.port.State()
	return sure && r.verified.Load() == state.Migration.Pass && state.Migration.Ring == ringHash(state)
}

// checkCanClose returns an error unless this node has finished the comparison of all rows, and could right now reconcile all rows that may
// still differ.
func (r *run) checkCanClose() error {
	if err := r.originClock.skew.get(); err != nil {
		return err
	}
	if !r.isVerified() {
		return errors.New("it has not compared all its rows: wait for helenus migrate verify")
	}
	_, due, err := r.open.state(r.isChosen())
	if err == nil && time.Now().Before(due) {
		err = fmt.Errorf("a write has failed, and may still arrive within %v: try again", time.Until(due).Round(restTime))
	}
	return cmp.Or(err, r.checkHints())
}

// endLongHolds resumes the clients' writes whenever they have been paused for longestHold. That is needed if the node that paused them has
// died.
func (r *run) endLongHolds(ctx context.Context) {
	for r.await(ctx, func(s *metadata.State) bool { return s.Migration.Held }) == nil {
		m := *r.record()
		version := m.Version
		r.while(ctx, func(s *metadata.State) bool { return s.Migration.Held && s.Migration.Version == version }, func(ctx context.Context) {
			m.Held, m.Version = false, version+1
			for pause := longestHold; backoff.Sleep(ctx, pause) == nil; pause = restTime {
				// The result can be ignored: any change of the record cancels ctx, and otherwise the loop tries again.
				_, _ = r.port.Propose(ctx, m)
			}
		})
	}
}
