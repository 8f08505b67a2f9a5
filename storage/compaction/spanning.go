package compaction

import (
	"maps"
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Flushed and streamed SSTables span all stripes of a divided table, and so do the SSTables from before the disk became crowded. This file
// moves their data into the stripes. Small ones are first merged with each other, so that a cut does not leave tiny pieces.

const (
	// An attempt that has failed is repeated once the room has grown by 1/growthPart.
	growthPart = 4
	// Writes that are slowed as far as possible are assumed to add 1/trailingPart of an SSTable's size while it is cut.
	trailingPart = 16
)

// attempt records the state of the disk in which the cut of an SSTable was tried.
type attempt struct {
	room int64
	full bool
}

// oversized reports whether an SSTable that spans stripes is cut by itself, instead of together with others.
func (s *Strategies) oversized(c *Crowding, t *Table) bool {
	return t.onDisk() > c.Largest || t.Level > 0 && s.o.leveled()
}

// cutAlone returns the task that cuts one SSTable at the borders.
func (s *Strategies) cutAlone(d *division, g group, t *Table) *Task {
	task := s.byState[g.state].Rewrite(g.inventory, []*Table{t})
	task.forRoom = true
	return d.cut(task)
}

// roomForCuts returns the room in bytes with which each oversized SSTable that still fits can be cut in its turn, or 0 if none waits. It
// allows for what the earlier cuts use up: the blocks of their pieces, which a changed border may cut once more, and the slowed writes.
func (s *Strategies) roomForCuts(d *division, v *Inventory) int64 {
	if d == nil {
		return 0
	}
	c := &v.Crowding
	var largest, used int64
	for _, t := range v.sound() {
		if _, within := d.stripeOf(t); within || !s.oversized(c, t) || c.stays(t) || t.onDisk() > c.LaterRoom {
			continue
		}
		if used += 2*overhead(boundsWithin(d.borders, []*Table{t}), c.LeastStripe) + t.onDisk()/trailingPart; !v.Running[t.ID] {
			largest = max(largest, t.onDisk())
		}
	}
	if largest == 0 {
		return 0
	}
	return largest + used + c.slack()
}

// cutIsDue reports whether some small SSTables that span stripes are worth a cut. On a tight disk, a few bytes of tombstones can be worth it,
// because they free the deleted rows only from within the stripes.
func (d *division) cutIsDue(v *Inventory, small []*Table) bool {
	if size := onDisk(small); size > d.cutAbove || size == 0 || v.Crowding.Stage < Tight {
		return size > d.cutAbove
	}
	return v.gainFrom(without(v.All, small), v.All) >= 1.0/gainPart
}

// nextSpanning returns a task for the SSTables that span stripes, or nil.
func (s *Strategies) nextSpanning(d *division, g group) *Task {
	v, c := g.inventory, &g.inventory.Crowding
	// Large SSTables are cut one at a time, so that the other compactions go on.
	busy := slices.ContainsFunc(v.All, func(t *Table) bool { return v.Running[t.ID] && c.large(t.onDisk()) })
	free := v.free()
	slices.SortFunc(free, func(a, b *Table) int { return bySize(b, a) })
	var small []*Table
	waits := false // a large cut waits only for the running tasks
	for _, t := range free {
		switch {
		case !s.oversized(c, t):
			small = append(small, t)
		case c.stays(t):
		case busy && c.large(t.onDisk()):
			waits = true
		default:
			task := s.cutAlone(d, g, t)
			if c.canCut(task, c.Room) {
				return task
			}
			waits = waits || c.canCut(task, c.LaterRoom)
		}
	}
	// The pieces of small SSTables must not take the room of the large ones.
	if waits && c.LaterRoom-overhead(d.borders, c.LeastStripe) < s.roomForCuts(d, v) {
		return nil
	}
	// On a Capped disk, small SSTables wait for their strategy's merge, unless the levels of the stripes need them.
	if !s.o.byTime() && (c.Stage > Capped || s.o.leveled()) && d.cutIsDue(v, small) {
		// The more SSTables are cut together, the fewer pieces result.
		task := d.cut(s.o.task(v, Compact, small[:min(len(small), s.o.maxThreshold)]))
		room := min(c.limit(c.Room)-overhead(task.Bounds, c.LeastStripe), max(2*c.LargeStripe, 2*d.cutAbove))
		for len(task.Inputs) > 0 && onDisk(task.Inputs) > room {
			task.Inputs = task.Inputs[:len(task.Inputs)-1]
		}
		if d.cutIsDue(v, task.Inputs) {
			return d.cut(s.o.task(v, Compact, task.Inputs))
		}
	}
	task := g.strategy.Next(v)
	if task != nil && onDisk(task.Inputs) > d.cutAbove {
		d.cut(task)
	}
	return c.admit(task)
}

// nextAttempt returns a task that tries to cut an SSTable for which nextSpanning has found no room, or nil. Such an SSTable was written by
// a version without stripes, or was streamed or imported.
//
// If the SSTable is larger than the room, the task leaves out what other SSTables have overwritten or deleted, and hopes that the rest
// fits. The oldest SSTable has the best chance. A failure wastes as many bytes as there is room, so this waits until the disk is tight.
func (s *Strategies) nextAttempt(d *division, g group) *Task {
	c, live := &g.inventory.Crowding, setOf(g.inventory.All)
	maps.DeleteFunc(s.tried, func(id string, _ attempt) bool { return !live[id] })
	tables := sliceutil.Filter(g.inventory.free(), func(t *Table) bool {
		return s.oversized(c, t) && !c.stays(t) && !c.canCut(s.cutAlone(d, g, t), c.LaterRoom)
	})
	slices.SortFunc(tables, byMaxTimestamp)
	for _, t := range tables {
		last, tried := s.tried[t.ID]
		fits := t.onDisk() <= c.LaterRoom
		improved := c.LaterRoom > last.room+last.room/growthPart || c.Full && !last.full // a full disk lends the space below its threshold
		if !fits && c.Stage < Tight || c.LaterRoom <= 0 || tried && !improved {
			continue
		}
		s.tried[t.ID] = attempt{max(c.LaterRoom, last.room), c.Full || last.full}
		task := s.cutAlone(d, g, t)
		if task.attempt = true; !fits {
			task.Provide = ProvideCell
		}
		return task
	}
	return nil
}
