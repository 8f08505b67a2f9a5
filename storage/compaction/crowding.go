package compaction

import "slices"

// A compaction writes its outputs before it removes its inputs, so an SSTable that is larger than the free space can never be compacted
// again. This file has the sizes that prevent that, and storage/DESIGN.md explains them under "A crowded disk".

// Stage says how much a node does for the sake of its free space. Each stage includes the earlier ones.
type Stage int

const (
	// Roomy leaves the strategies alone.
	Roomy Stage = iota
	// Capped ends the outputs of a merge at Crowding.Piece, and cuts an SSTable that is about to stop fitting.
	Capped
	// Striped keeps each large table in stripes, which can be merged in little room.
	Striped
	// Tight also merges the stripes that promise to free space.
	Tight
)

// defaultLeastStripe is the default of Options.LeastStripe.
const defaultLeastStripe = 2 << 20

// Crowding describes the disk to the strategies. All sizes are in bytes, and count all files of an SSTable. The zero value is a Roomy disk.
type Crowding struct {
	Stage Stage
	// Full is true if the node refuses writes for lack of space.
	Full bool
	// Linked holds the ids of the table's SSTables that a snapshot or a backup keeps on the disk. Unfreed is true if something unknown does
	// that, because the last rewrites have freed nothing.
	Linked  map[string]bool
	Unfreed bool

	// Capacity is the size that all SSTables together can reach before writes are refused.
	Capacity int64
	// Transient is Space.Transient. It is missing from the capacity and the room, but nothing is cut for space that comes back by itself.
	Transient int64
	// Room is the disk space for a task that starts now. LaterRoom is that space once the running tasks have ended. Loan is Space.Loan.
	Room, LaterRoom, Loan int64
	// Piece is the size of the largest output of a background task, and Largest is the size above which an SSTable is cut.
	Piece, Largest int64
	// A token range is halved until it holds SmallStripe. A stripe may grow to LargeStripe before it is halved again, because that
	// rewrites its SSTables. LeastStripe is Options.LeastStripe.
	SmallStripe, LargeStripe, LeastStripe int64
}

// reserve is the space that a large task leaves to the writes that arrive while it runs.
func (c *Crowding) reserve() int64 { return c.Capacity / 10 }

// slack is the space that a task leaves free if it starts beside others, so that new writes do not stop one of them at once.
func (c *Crowding) slack() int64 { return c.Capacity / 64 }

// slowZone is the last of the space that compaction does not need. Writes are slowed while they use it up.
func (c *Crowding) slowZone() int64 { return c.Capacity / 20 }

// setStage computes the stage from the previous one, the size of the SSTables, and the bytes that can be written now.
func (c *Crowding) setStage(was Stage, stored, spare int64) {
	fill, lastingFill := float64(stored)/float64(c.Capacity), float64(stored)/float64(c.Capacity+c.Transient)
	striped := lastingFill > 0.75 || fill > 0.6 && was >= Striped
	switch {
	case c.Full || striped && spare < c.reserve():
		c.Stage = Tight
	case striped:
		c.Stage = Striped
	case fill > 1.0/8:
		c.Stage = Capped
	}
}

// setSizes computes the sizes of pieces and stripes. An SSTable lies on one volume, so a node with several volumes needs smaller ones.
func (c *Crowding) setSizes(volumes int64) {
	onVolume := c.Capacity / volumes
	c.SmallStripe = max(onVolume/64, c.LeastStripe)
	c.LargeStripe = max(onVolume/32, 2*c.LeastStripe)
	c.Piece = max(onVolume/8, c.LargeStripe)
	if c.Largest = c.LargeStripe; c.Stage == Capped {
		c.Largest = max(c.Piece, c.LaterRoom+c.Transient-c.reserve()/volumes)
	}
}

// stays reports whether the files of an SSTable would stay on the disk if a task replaced it.
func (c *Crowding) stays(t *Table) bool { return c.Unfreed || c.Linked[t.ID] }

// large reports whether a task of the given size takes far longer than the merge of a stripe.
func (c *Crowding) large(bytes int64) bool { return bytes > 2*c.LargeStripe }

// limit returns the size of the largest background task that may start in the given room.
func (c *Crowding) limit(room int64) int64 {
	return max(min(room+c.Loan, 2*c.LargeStripe), room-c.reserve())
}

// canCut reports whether a task of Strategies.cutAlone fits into the given room. It may take nearly all of the room and the loan, and so
// make writes slow, because the SSTable would otherwise stay uncut for good.
func (c *Crowding) canCut(t *Task, room int64) bool {
	return len(t.Expired) > 0 || onDisk(t.Inputs)+overhead(t.Bounds, c.LeastStripe) <= max(c.limit(room), room+c.Loan-c.slack())
}

// admit returns a strategy's task, reduced to the inputs for which there is room, and with outputs of at most Crowding.Piece. It returns
// nil if no useful part of the task fits.
func (c *Crowding) admit(t *Task) *Task {
	if c.Stage == Roomy || t == nil || t.Relabel {
		return t
	}
	read, extra := without(t.Inputs, t.Expired), overhead(t.Bounds, c.LeastStripe)
	// Level 0 would grow without end if its merge into level 1 waited for more room.
	if c.Stage == Capped && t.Level > 0 && t.fitting(read, c.limit(c.LaterRoom)-extra) == nil && piecesOf(read, c.Piece).shape(t).Sliced {
		return t
	}
	kept := t.fitting(read, c.limit(c.Room)-extra)
	if len(kept) < len(read) {
		if onDisk(kept) > c.Piece && depth(kept) < 2 { // the merge would only write the same pieces again
			kept = nil
		}
		t.Inputs = slices.Concat(kept, t.Expired)
	}
	if len(t.Inputs) == 0 {
		return nil
	}
	return piecesOf(kept, c.Piece).cut(t)
}
