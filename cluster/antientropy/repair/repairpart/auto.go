package repairpart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/messaging/loop"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/smallfile"
)

// schedule holds this node's repair schedule and the goroutine that runs it.
type schedule struct {
	*autorepair.Scheduler
	loop *loop.Loop
	due  bool // a call of Look is pending (see lookSoon)
}

// PausedMark is the name of an empty file in the node's folder. The file exists while the repair schedule is paused.
var PausedMark = smallfile.PausedMark

const (
	// restShare sets the length of the pause after each step of a scheduled repair. The pause is restShare times as long as the node has
	// worked on the step, so a busy node does less repair work. Time spent waiting for other replicas does not count as work, so distant
	// replicas do not lengthen the pauses.
	restShare = 9
	// usualGrace replaces a gc_grace_seconds of 0 when the repairs of a table are scheduled. The unit is seconds.
	usualGrace = 864000
)

// unscheduled lists the keyspaces that the schedule skips. They hold histories and traces, which expire.
var unscheduled = []string{onlyWhenNamed, "system_traces"}

// lookSoon makes the repair scheduler notice a schema change within a second. All changes within that second share one call of the
// scheduler's method Look, because that method is slow when there are many tables.
func (s *schedule) lookSoon() {
	if !s.due {
		s.due = true
		s.loop.AfterFunc(time.Second, func() {
			s.due = false
			s.Look()
		})
	}
}

// OpenSchedule starts this node's scheduled repairs.
func (rs *Service) OpenSchedule() error {
	paused, err := rs.pausedBefore()
	if err != nil {
		return err
	}
	if paused {
		rs.opts.Log.Warn("Scheduled repairs are paused: nodetool resumeautorepair lets them go on")
	}
	l := loop.New(nil, loop.NewRandom())
	s := &schedule{loop: l, Scheduler: autorepair.New(l, autorepair.Options{
		Parts: rs.OwnedRepairRanges, Last: rs.lastRepair, Trusted: rs.opts.Clock.Trusted, Log: rs.opts.Log,
		Ready: func(p autorepair.Part) bool { return rs.obstacle(p) == "" },
		Repair: func(ctx context.Context, p autorepair.Part, late bool, done func(error)) {
			rs.opts.Life.Go(func() {
				err := rs.RepairPart(ctx, p, late)
				l.Post(func() { done(err) })
			})
		},
	}, paused)}
	rs.schedule.Store(s)
	go l.Run()
	l.Post(s.Start)
	return nil
}

// OwnedRepairRanges returns the ranges that this node must repair, each with its repair interval. Each range is repaired by its first
// replica.
func (rs *Service) OwnedRepairRanges() map[autorepair.Part]time.Duration {
	s := rs.opts.Cluster.State()
	if s.Topology.Size() < 2 {
		return nil
	}
	out := map[autorepair.Part]time.Duration{}
	for name, ks := range s.Snapshot.Keyspaces.All() {
		p := s.Placements.Of(name)
		if p == nil || p.Strategy.Kind == ring.Local || ks.Tables.Len() == 0 || slices.Contains(unscheduled, name) {
			continue
		}
		graces := map[int32]bool{}
		for _, t := range localdata.TablesOf(s.Snapshot, name) {
			graces[graceOf(t)] = true
		}
		for _, r := range s.Topology.Ranges() {
			if replicas := p.Replicas(r.End); len(replicas) > 1 && replicas[0].ID == rs.opts.Self.ID {
				for grace := range graces {
					out[autorepair.Part{Keyspace: name, Grace: grace, Range: r.Range}] = time.Duration(grace) * time.Second / 2
				}
			}
		}
	}
	return out
}

// graceOf returns a table's gc_grace_seconds, or usualGrace if that option is 0. The schedule repairs the table twice within that time.
func graceOf(t *schema.Table) int32 { return cmp.Or(t.Options.GCGraceSeconds, usualGrace) }

// tablesOfPart returns the tables that belong to p, which is one unit of the repair schedule.
func tablesOfPart(s *schema.Snapshot, p autorepair.Part) []*schema.Table {
	return slices.DeleteFunc(localdata.TablesOf(s, p.Keyspace), func(t *schema.Table) bool { return graceOf(t) != p.Grace })
}

// lastRepair returns a time on the monotonic clock. If the tables of a range were repaired at different times, the earliest time counts.
func (rs *Service) lastRepair(p autorepair.Part) (last time.Time) {
	for i, t := range tablesOfPart(rs.opts.Cluster.Schema(), p) {
		if at := rs.opts.Events.RepairedAt(t.ID, token.Union(rs.opts.Partitioner, p.Range)); i == 0 || at.Before(last) {
			last = at
		}
	}
	if last.IsZero() {
		return last
	}
	return rs.monotonic(last)
}

// obstacle returns the reason why a range cannot be repaired now, or "".
func (rs *Service) obstacle(p autorepair.Part) string {
	x, by := rs.opts.Cluster.State().Placements.Of(p.Keyspace), rs.opts.Partitioner
	if x == nil {
		return "the keyspace was dropped"
	}
	for _, n := range x.Replicas(p.Range.End) {
		if !rs.opts.Cluster.Alive(n) {
			return fmt.Sprintf("node %v is down", n.Internode)
		}
	}
	if ring.Differ(by, x, x.Other(), token.Union(by, p.Range)) {
		return "the replicas are changing"
	}
	return ""
}

// RepairPart repairs one unit of the repair schedule, which is some tables of one keyspace in one token range.
func (rs *Service) RepairPart(ctx context.Context, p autorepair.Part, late bool) error {
	if rs.opts.Life.Err() != nil {
		return rs.opts.Life.Err()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(rs.opts.Life, cancel)()
	s := rs.opts.Cluster.State()
	placement := s.Placements.Of(p.Keyspace)
	tables := tablesOfPart(s.Snapshot, p)
	if placement == nil || len(tables) == 0 {
		return nil // it was dropped
	}
	slices.SortFunc(tables, func(a, b *schema.Table) int { return cmp.Compare(a.Name, b.Name) })
	run := rs.repairs.add(true)
	defer rs.repairs.remove(run)
	c := rs.newCommand(run, &operations.RepairOptions{
		Names: operations.Names{Keyspace: p.Keyspace}, Start: rs.opts.Partitioner.Format(p.Range.Start), End: rs.opts.Partitioner.Format(p.Range.End), JobThreads: 1, Full: true,
	}, p.Keyspace, tables)
	if c.rest = restShare; late {
		c.rest = 1
	}
	_, err := c.begin(ctx, s)
	return err
}

// pausedBefore reports whether the schedule was paused when the node last stopped.
func (rs *Service) pausedBefore() (bool, error) {
	if rs.opts.Dir == "" {
		return false, nil
	}
	_, err := rs.opts.FS.Stat(path.Join(rs.opts.Dir, PausedMark))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// SchedulePaused reports whether an operator has paused the schedule of a node that has a data folder.
func (rs *Service) SchedulePaused() bool {
	paused, err := rs.pausedBefore()
	return paused && err == nil
}

// errUnscheduled means that there is no schedule to pause.
var errUnscheduled = operations.Failed("this node has no schedule of repairs: it is alone, or was started with auto_repair: false")

// PauseRepairs implements admin.Repairer.
func (rs *Service) PauseRepairs(on bool) error {
	s := rs.schedule.Load()
	if s == nil {
		return errUnscheduled
	}
	if rs.opts.Dir != "" {
		if err := rs.markPaused(path.Join(rs.opts.Dir, PausedMark), on); err != nil {
			return err
		}
	}
	s.loop.Post(func() { s.Pause(on) })
	return nil
}

func (rs *Service) markPaused(name string, on bool) error {
	if !on {
		if err := rs.opts.FS.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return rs.opts.FS.SyncDir(rs.opts.Dir)
	}
	f, err := rs.opts.FS.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), rs.opts.FS.SyncDir(rs.opts.Dir))
}

// RepairSchedule implements admin.Repairer.
func (rs *Service) RepairSchedule(ctx context.Context) (operations.RepairSchedule, error) {
	out := operations.RepairSchedule{State: "off", Parts: []operations.ScheduledRepair{}}
	s := rs.schedule.Load()
	if s == nil {
		return out, nil
	}
	told := make(chan struct{})
	if !s.loop.Post(func() {
		defer close(told)
		if out.State = "running"; s.Paused() {
			out.State = "paused"
		}
		for _, x := range s.States() {
			r := operations.ScheduledRepair{
				Keyspace: x.Keyspace, Start: rs.opts.Partitioner.Format(x.Range.Start), End: rs.opts.Partitioner.Format(x.Range.End),
				Every: int64(x.Every / time.Second), Due: x.Due.UnixMilli(), Running: x.Running, Failure: x.Failure, Obstacle: rs.obstacle(x.Part),
			}
			if !x.Last.IsZero() {
				r.Last = x.Last.UnixMilli()
			}
			out.Parts = append(out.Parts, r)
		}
	}) {
		return out, errors.New("the node is stopping")
	}
	select {
	case <-told:
		return out, nil
	case <-ctx.Done():
		return operations.RepairSchedule{}, ctx.Err()
	}
}

// Look lets the schedule notice new metadata. If "soon" is set, that may take a second.
func (rs *Service) Look(soon bool) {
	if s := rs.schedule.Load(); s != nil && soon {
		s.loop.Post(s.lookSoon)
	} else if s != nil {
		s.loop.Post(s.Look)
	}
}

// Close stops the schedule.
func (rs *Service) Close() {
	if s := rs.schedule.Load(); s != nil {
		s.loop.Close()
	}
}

// AddFacts implements report.Checked.
// It finds the keyspaces whose repair is overdue, and adds them to f.Unrepaired. It checks only the ranges that this node must
// repair. A range is not overdue after a recent manual repair, even though the scheduler does not know of that repair. If scheduled
// repairs are off, a range is overdue after gc_grace_seconds, which is twice the usual repair interval.
func (rs *Service) AddFacts(ctx context.Context, _ time.Time, f *checkup.Facts) error {
	schedule, err := rs.RepairSchedule(ctx)
	if err != nil {
		return err
	}
	now, off, overdue := time.Now(), schedule.State == "off", map[string]bool{}
	for _, p := range schedule.Parts {
		overdue[p.Keyspace] = overdue[p.Keyspace] || p.Due < now.UnixMilli()
	}
	for p, every := range rs.OwnedRepairRanges() {
		if age := now.Sub(rs.lastRepair(p)); off && age > 2*every || overdue[p.Keyspace] && age > every {
			f.Unrepaired = append(f.Unrepaired, p.Keyspace)
		}
	}
	slices.Sort(f.Unrepaired)
	f.Schedule, f.Unrepaired = schedule.State, slices.Compact(f.Unrepaired)
	return nil
}
