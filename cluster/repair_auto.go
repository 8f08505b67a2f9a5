package cluster

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cluster/internal/loop"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// schedule holds this node's repair schedule and the goroutine that runs it.
type schedule struct {
	*autorepair.Scheduler
	loop *loop.Loop
	due  bool // a call of Look is pending (see lookSoon)
}

const (
	// pausedMark is the name of an empty file in the node's folder. The file exists while the repair schedule is paused.
	pausedMark = "repairs-paused"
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

// openSchedule starts this node's scheduled repairs.
func (rs *repairService) openSchedule() error {
	paused, err := rs.pausedBefore()
	if err != nil {
		return err
	}
	if paused {
		rs.opts.Log.Warn("Scheduled repairs are paused: nodetool resumeautorepair lets them go on")
	}
	l := loop.New(nil, newRandom())
	s := &schedule{loop: l, Scheduler: autorepair.New(l, autorepair.Options{
		Parts: rs.ownedRepairRanges, Ready: rs.partReady, Trusted: rs.clock.Trusted, Log: rs.opts.Log,
		Repair: func(ctx context.Context, p autorepair.Part, late bool, done func(error)) {
			rs.background.Go(func() {
				err := rs.repairPart(ctx, p, late)
				l.Post(func() { done(err) })
			})
		},
	}, rs.lastRepairs(), paused)}
	rs.schedule.Store(s)
	go l.Run()
	l.Post(s.Start)
	return nil
}

// ownedRepairRanges returns the ranges that this node must repair, each with its repair interval. Each range is repaired by its first
// replica. During a move the result is empty, because two nodes could then both regard themselves as the first replica.
func (rs *repairService) ownedRepairRanges() map[autorepair.Part]time.Duration {
	s, m := rs.state.Load(), rs.meta.State()
	if !m.AtRest() || s.topology.Size() < 2 {
		return nil
	}
	out := map[autorepair.Part]time.Duration{}
	for name, ks := range s.snapshot.Keyspaces.All() {
		p := s.placements.Of(name)
		if p == nil || p.Strategy.Kind == ring.Local || ks.Tables.Len() == 0 || slices.Contains(unscheduled, name) {
			continue
		}
		graces := map[int32]bool{}
		for _, t := range tablesOf(s.snapshot, name) {
			graces[graceOf(t)] = true
		}
		for _, r := range s.topology.Ranges() {
			if replicas := p.Replicas(r.End); len(replicas) > 1 && replicas[0].ID == rs.self.ID {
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
	return slices.DeleteFunc(tablesOf(s, p.Keyspace), func(t *schema.Table) bool { return graceOf(t) != p.Grace })
}

// lastRepairs returns the time of the last repair for each range that this node is responsible for. If the tables of a range were repaired
// at different times, the earliest time counts. The times are on the monotonic clock.
func (rs *repairService) lastRepairs() map[autorepair.Part]time.Time {
	out := map[autorepair.Part]time.Time{}
	for p := range rs.ownedRepairRanges() {
		for i, t := range tablesOfPart(rs.Schema(), p) {
			if at := rs.events.RepairedAt(t.ID, token.Union(rs.opts.Partitioner, p.Range)); i == 0 || at.Before(out[p]) {
				out[p] = at
			}
		}
		if !out[p].IsZero() {
			out[p] = rs.monotonic(out[p])
		}
	}
	return out
}

func (rs *repairService) partReady(p autorepair.Part) bool {
	x := rs.state.Load().placements.Of(p.Keyspace)
	return x != nil && !slices.ContainsFunc(x.Replicas(p.Range.End), func(r *ring.Node) bool { return !rs.alive(r) })
}

// repairPart repairs one unit of the repair schedule, which is some tables of one keyspace in one token range.
func (rs *repairService) repairPart(ctx context.Context, p autorepair.Part, late bool) error {
	if rs.life.Err() != nil {
		return rs.life.Err()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(rs.life, cancel)()
	s := rs.state.Load()
	placement := s.placements.Of(p.Keyspace)
	tables := tablesOfPart(s.snapshot, p)
	if placement == nil || len(tables) == 0 {
		return nil // it was dropped
	}
	slices.SortFunc(tables, func(a, b *schema.Table) int { return cmp.Compare(a.Name, b.Name) })
	run := rs.repairs.add(true)
	defer rs.repairs.remove(run)
	share := restShare
	if late {
		share = 1
	}
	c := &repairCommand{
		rs: rs, run: run, ks: p.Keyspace, tables: tables, id: rs.TimeUUID(), started: time.Now(), rest: share,
		o: &admin.RepairOptions{
			Names: admin.Names{Keyspace: p.Keyspace}, Start: rs.opts.Partitioner.Format(p.Range.Start), End: rs.opts.Partitioner.Format(p.Range.End), JobThreads: 1, Full: true,
		},
	}
	_, err := c.begin(ctx, s)
	return err
}

// pausedBefore reports whether the schedule was paused when the node last stopped.
func (rs *repairService) pausedBefore() (bool, error) {
	if rs.opts.Dir == "" {
		return false, nil
	}
	_, err := rs.opts.FS.Stat(path.Join(rs.opts.Dir, pausedMark))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// errUnscheduled means that there is no schedule to pause.
var errUnscheduled = admin.Failed("this node has no schedule of repairs: it is alone, or was started with auto_repair: false")

// PauseRepairs implements admin.Repairer.
func (rs *repairService) PauseRepairs(on bool) error {
	s := rs.schedule.Load()
	if s == nil {
		return errUnscheduled
	}
	if rs.opts.Dir != "" {
		if err := rs.markPaused(path.Join(rs.opts.Dir, pausedMark), on); err != nil {
			return err
		}
	}
	s.loop.Post(func() { s.Pause(on) })
	return nil
}

func (rs *repairService) markPaused(name string, on bool) error {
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
func (rs *repairService) RepairSchedule(ctx context.Context) (admin.RepairSchedule, error) {
	out := admin.RepairSchedule{State: "off", Parts: []admin.ScheduledRepair{}}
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
			r := admin.ScheduledRepair{
				Keyspace: x.Keyspace, Start: rs.opts.Partitioner.Format(x.Range.Start), End: rs.opts.Partitioner.Format(x.Range.End),
				Every: int64(x.Every / time.Second), Due: x.Due.UnixMilli(), Running: x.Running, Failure: x.Failure,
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
		return admin.RepairSchedule{}, ctx.Err()
	}
}
