package repairpart

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
)

// maxSweepParts roughly limits the number of parts in one repair.Sweep. A part is one token range of one table. The limit is needed
// because the Sweep keeps all its parts in memory.
const maxSweepParts = 16384

// repairJob is one part of a repair session: the repair of a single table in that session's token ranges.
type repairJob struct {
	session *repairSession
	table   *schema.Table
	// open counts the job's ranges that are not repaired yet.
	open int
}

// runSessions runs the sessions of a repair. It handles many sessions at a time, so that they share their network round trips.
func (c *repairCommand) runSessions(ctx context.Context, sessions []*repairSession, tally *repair.Tally) error {
	if c.run.scheduled {
		c.findChanges(ctx, sessions)
	} else {
		c.open(ctx, sessions)
	}
	if !c.o.Full {
		if err := c.notify(ctx, sessions, preparing); err != nil {
			return err
		}
	}
	finished := 0
	for left := sessions; len(left) > 0; {
		n, ranges := 0, 0
		for ; n < len(left) && ranges*len(c.tables) < maxSweepParts; n++ {
			ranges += len(left[n].ranges)
		}
		if err := c.sweep(ctx, left[:n], tally, func(s *repairSession) {
			finished++
			c.rs.addLine(c.run, "Repair session %s for range [%s] finished (progress: %d%%)",
				s.id.String(), strings.Join(c.texts(s.ranges), ", "), 100*finished/len(sessions))
		}); err != nil {
			return err
		}
		left = left[n:]
	}
	return nil
}

// This method repairs all of the command's tables in the given sessions. It calls the callback "finished" for each session that has ended.
// These calls never overlap.
func (c *repairCommand) sweep(ctx context.Context, sessions []*repairSession, tally *repair.Tally, finished func(*repairSession)) (err error) {
	what := c.newSweep(tally)
	var jobs, jobOf []*repairJob
	open := map[*repairSession]int{}
	for _, s := range sessions {
		ranges := token.Union(c.rs.opts.Partitioner, s.ranges...)
		for _, t := range c.tables {
			j := &repairJob{session: s, table: t, open: len(ranges) + len(c.backdated[t.ID])}
			for _, r := range ranges {
				what.Parts, jobOf = append(what.Parts, repair.Part{Table: t, Range: r, Since: c.since[t.ID], Among: c.among}), append(jobOf, j)
			}
			for _, part := range c.backdated[t.ID] { // a scheduled repair has only one session
				what.Parts, jobOf = append(what.Parts, part), append(jobOf, j)
			}
			jobs = append(jobs, j)
			open[s] += j.open
		}
		if open[s] == 0 {
			finished(s)
		}
	}
	history := c.writeJobs(ctx, jobs)
	defer func() { history.close(jobs, err) }()
	what.Ended = func(part int) {
		j := jobOf[part]
		if j.open--; j.open == 0 {
			history.end(j, nil)
		}
		if open[j.session]--; open[j.session] == 0 {
			finished(j.session)
		}
	}
	if c.o.PaxosOnly {
		return c.finishRounds(ctx, what, jobOf)
	}
	if what.Only != request.Unrepaired {
		return what.Run(ctx, c.rs.opts.Coordinator)
	}
	if err := c.sweepIncrement(ctx, *what, request.AllData); err != nil {
		return err
	}
	return c.sweepIncrement(ctx, *what, request.Unrepaired)
}

// sweepIncrement runs those parts of an incremental repair that must compare the given kind of data.
func (c *repairCommand) sweepIncrement(ctx context.Context, whole repair.Sweep, only request.RepairState) error {
	var places []int
	some := whole
	some.Only, some.Parts, some.Ended = only, nil, func(part int) { whole.Ended(places[part]) }
	for i, p := range whole.Parts {
		if c.allData[p.Table.ID] == (only == request.AllData) {
			some.Parts, places = append(some.Parts, p), append(places, i)
		}
	}
	return some.Run(ctx, c.rs.opts.Coordinator)
}

// newSweep returns a repair.Sweep that has the command's options, but no tables or ranges to compare yet.
func (c *repairCommand) newSweep(tally *repair.Tally) *repair.Sweep {
	p, whole := c.rs.opts.Partitioner, 0.0
	for _, r := range c.ranges {
		whole += p.Share(r)
	}
	what := &repair.Sweep{
		Preview: c.o.Preview, Pull: c.o.Pull, Only: c.only(), Tally: tally, Threads: c.o.JobThreads, Window: c.rs.opts.SweepWindow, Rest: c.rest,
		Excused: c.rs.awaitDrop, Reached: func(r token.Range) {
			if whole > 0 {
				c.rs.repairs.advance(c.run, p.Share(r)/whole)
			}
		},
	}
	switch c.o.Parallelism {
	case "sequential":
		what.Lane = func(*ring.Node) string { return "" }
	case "dc_parallel":
		what.Lane = func(x *ring.Node) string { return x.DC }
	}
	return what
}

// finishRounds carries out nodetool repair --paxos-only. Instead of comparing rows, it finishes the undecided Paxos rounds in each table
// and range that the given Sweep lists.
func (c *repairCommand) finishRounds(ctx context.Context, what *repair.Sweep, jobOf []*repairJob) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(what.Threads)
	var reporting sync.Mutex
	for i, p := range what.Parts {
		group.Go(func() (err error) {
			if err := ctx.Err(); err != nil {
				return err
			}
			for _, x := range append(slices.Clip(jobOf[i].session.nodes), c.rs.opts.Self) {
				err = errors.Join(err, c.rs.opts.Replica.FinishRounds(ctx, c.rs.opts.Coordinator, x, p.Table, p.Range))
			}
			if err != nil && !what.Excused(ctx, p.Table, err) {
				return fmt.Errorf("%s.%s: %w", p.Table.Keyspace, p.Table.Name, err)
			}
			reporting.Lock()
			defer reporting.Unlock()
			what.Reached(p.Range)
			what.Ended(i)
			return nil
		})
	}
	return group.Wait()
}
