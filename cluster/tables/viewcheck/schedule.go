package viewcheck

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/wake"
)

const (
	// firstDelay is how long a node knows a view before it starts the view's first check.
	firstDelay = time.Hour
	// suspectDelay lets the imports or restores of several nodes share one check.
	suspectDelay = 10 * time.Second
	// doubtDelay lets a doubtful update reach the view before its check, and lets many such updates share one record.
	doubtDelay = time.Second
	// retryEvery is how often a node tries to start a check that is due.
	retryEvery = time.Minute
	// longestPause limits the growing pauses after checks that have failed midway.
	longestPause = 6 * time.Hour
	// day is the least time between regular checks of a view. A check that has been due for that long is late.
	day = 24 * time.Hour
)

// record holds the times of a view's events, in milliseconds of the node's counter. The kinds of package tableevents describe them.
type record struct{ suspected, doubted, checked, agreed, differed, rebuilt int64 }

func (c *Checker) recordOf(view schema.UUID) record {
	known := c.opts.Events.Records()
	return record{
		suspected: known.Millis(tableevents.ViewSuspected, view), checked: known.Millis(tableevents.ViewChecked, view),
		agreed: known.Millis(tableevents.ViewAgreed, view), differed: known.Millis(tableevents.ViewDiffered, view),
		rebuilt: known.Millis(tableevents.ViewRebuilt, view), doubted: known.Millis(tableevents.ViewDoubted, view),
	}
}

// attempts describes the checks of one view since the node has started.
type attempts struct {
	// seen is when the node first saw the view, and notBefore is the earliest time for its next automatic check.
	seen, notBefore time.Time
	pause           backoff.Pause
	// failure is the error of the last check that this node has led, or "" if a check has come to an end since.
	failure string
	// doubted is true while a call of Doubt waits to be recorded.
	doubted bool
}

// update calls f with the attempts of a view.
func (c *Checker) update(view schema.UUID, f func(*attempts)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := time.Now(); c.attempts[view] == nil {
		c.attempts[view] = &attempts{seen: now, notBefore: now.Add(retryEvery), pause: backoff.Pause{First: retryEvery, Most: longestPause}}
	}
	f(c.attempts[view])
}

// Forget releases what the Checker keeps about a dropped table.
func (c *Checker) Forget(table schema.UUID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.attempts, table)
}

// postpone delays the next automatic check after one has failed midway. All nodes of that check do so, because any of them may lead the next.
func (c *Checker) postpone(view schema.UUID) {
	c.update(view, func(a *attempts) { a.notBefore = time.Now().Add(a.pause.Next()) })
}

// resume undoes postpone, after a check has come to an end.
func (c *Checker) resume(view schema.UUID) {
	c.update(view, func(a *attempts) {
		a.notBefore, a.failure = time.Time{}, ""
		a.pause.Reset()
	})
}

// noteFailure records why a check that this node has led has failed, and reports whether that reason is new.
func (c *Checker) noteFailure(view schema.UUID, err error) (isNew bool) {
	c.update(view, func(a *attempts) { isNew, a.failure = a.failure != err.Error(), err.Error() })
	return isNew
}

// Suspect asks for a check because rows of some tables have come or gone outside of writes. Each table may be a view or a base table.
func (c *Checker) Suspect(tables ...*schema.Table) {
	for _, t := range tables {
		views := c.opts.Cluster.WithViews(t.ID)
		if t.View == nil {
			views = views[1:]
		}
		for _, id := range views {
			c.update(id, func(a *attempts) { a.notBefore = time.Now().Add(suspectDelay) })
			c.noteNeed(tableevents.ViewSuspected, id)
		}
	}
	c.Look()
}

// SuspectAll asks for a check of each view.
func (c *Checker) SuspectAll() {
	c.Suspect(slices.Collect(c.opts.Cluster.Schema().Views().Values())...)
}

// Doubt asks for a check because an update may leave a view wrong. It does not block. An application may cause such updates all the time,
// so the check waits until the previous one is a day old.
func (c *Checker) Doubt(view schema.UUID) {
	c.update(view, func(a *attempts) { a.doubted = true })
	wake.Up(c.doubts)
}

// recordDoubts turns the calls of Doubt into table events, until the node stops or is drained.
func (c *Checker) recordDoubts() {
	for c.life.Err() == nil {
		select {
		case <-c.doubts:
			_ = backoff.Sleep(c.life, doubtDelay) // a node that stops tries to record its doubts at once
		case <-c.life.Done():
		}
		for view := range c.opts.Cluster.Schema().Views().All() {
			var doubted bool
			c.update(view, func(a *attempts) { doubted, a.doubted = a.doubted, false })
			if doubted {
				c.noteNeed(tableevents.ViewDoubted, view)
			}
		}
		c.Look()
	}
}

// noteNeed records an event after which a view needs a check.
func (c *Checker) noteNeed(kind tableevents.Kind, view schema.UUID) {
	if err := c.opts.Events.Note(kind, c.opts.Events.Mark(), view); err != nil {
		c.opts.Log.Warn("Cannot record that a materialized view needs a check", slog.Any("reason", err))
	}
}

// Look lets the schedule notice new views.
func (c *Checker) Look() { wake.Up(c.wake) }

// untilDue returns the time until a view's next check is due. It is negative if the check is overdue.
func (c *Checker) untilDue(view schema.UUID) (left time.Duration) {
	known, now := c.recordOf(view), c.opts.Clock.Trusted()
	if asked := max(known.suspected, known.differed); asked > known.checked {
		return min(time.UnixMilli(asked).Sub(now), 0)
	}
	if known.doubted > known.checked {
		return time.UnixMilli(max(known.doubted, known.checked+day.Milliseconds())).Sub(now)
	}
	if known.checked == 0 {
		c.update(view, func(a *attempts) { left = firstDelay - time.Since(a.seen) })
		return left
	}
	return time.UnixMilli(known.checked).Add(max(c.opts.Settings.AtStart().Duration(tuning.FullRepairInterval), day)).Sub(now)
}

// Run starts the checks that are due, until the node stops or is drained.
func (c *Checker) Run() {
	var recording sync.WaitGroup
	defer recording.Wait()
	recording.Go(c.recordDoubts)
	for ctx := c.life; ctx.Err() == nil; {
		var again <-chan time.Time
		if views := c.opts.Cluster.Schema().Views(); views.Len() > 0 {
			sleep := time.Hour // the clock may be set meanwhile
			for _, view := range views.All() {
				sleep = min(sleep, c.checkIfDue(ctx, view))
			}
			again = time.After(sleep)
		}
		select {
		case <-again:
		case <-c.wake:
		case <-ctx.Done():
		}
	}
}

// checkIfDue checks a view if it is time for that, and returns how long to wait before the next call.
func (c *Checker) checkIfDue(ctx context.Context, view *schema.Table) time.Duration {
	wait := c.untilDue(view.ID)
	c.update(view.ID, func(a *attempts) {
		if wait = max(wait, time.Until(a.notBefore)); wait <= 0 {
			a.notBefore = time.Now().Add(retryEvery)
		}
	})
	if wait > 0 {
		return wait
	}
	if !c.opts.Repairs.SchedulePaused() {
		_, _ = c.check(ctx, view) // the outcome is recorded and logged
	}
	return suspectDelay
}

// states describes each view, in the order of their names.
func (c *Checker) states() (all []operations.ViewState) {
	for id, view := range c.opts.Cluster.Schema().Views().All() {
		known := c.recordOf(id)
		s := operations.ViewState{
			Keyspace: view.Keyspace, Name: view.Name, Agreed: known.agreed,
			Differs: max(known.differed, known.checked) > known.agreed, Late: c.untilDue(id) < -day,
		}
		c.update(id, func(a *attempts) { s.Failure = a.failure })
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b operations.ViewState) int {
		return strings.Compare(a.Keyspace+"."+a.Name, b.Keyspace+"."+b.Name)
	})
	return all
}

// AddFacts implements report.Checked.
func (c *Checker) AddFacts(_ context.Context, _ time.Time, f *checkup.Facts) error {
	f.Views = c.states()
	return nil
}

// AddMetrics implements report.Metered.
func (c *Checker) AddMetrics(m *metrics.Node) { m.Views = c.states() }
