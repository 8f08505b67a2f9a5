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

// These shares of the capacity decide the stage. A disk is Capped once its SSTables exceed one piece.
const (
	stripedFrom, stripedUntil = 0.75, 0.6
	// A striped disk is Tight while less than 1/reservePart is free. On any disk, a large task leaves that much to the writes that arrive
	// while it runs.
	reservePart = 10
)

// These sizes are divisors of the capacity.
const (
	// An SSTable of 1/piecePart can still be cut when the disk becomes Striped.
	piecePart = 8
	// A token range is halved until it holds 1/smallStripePart. A stripe that exists may grow to 1/largeStripePart before it is halved
	// again, because that rewrites its SSTables. Stripes that exist are joined if they hold 1/leastStripePart or less together.
	largeStripePart, smallStripePart, leastStripePart = 32, 64, 256
	// A task that starts beside others leaves 1/slackPart free, so that new writes do not stop one of them at once.
	slackPart = 64
	// Writes are slowed while they use up the last 1/slowPart that compaction does not need.
	slowPart = 20
)

// defaultLeastStripe is the default of Options.LeastStripe.
const defaultLeastStripe = 2 << 20

// Crowding describes a disk that is not Roomy to the strategies. All sizes are in bytes, and count all files of an SSTable.
type Crowding struct {
	Stage Stage
	// Full is true if the node refuses writes for lack of space.
	Full bool
	// Capacity is the size that all SSTables together can reach before writes are refused.
	Capacity int64
	// Room is the disk space for a task that starts now. LaterRoom is that space once the running tasks have ended.
	Room, LaterRoom int64
	// Loan is the space below the threshold of a full disk that a small task or a cut may use in addition. See Space.Loan.
	Loan int64
	// Piece is the size of the largest output of a background task, and Largest is the size above which an SSTable is cut.
	Piece, Largest int64
	// SmallStripe is the size to which stripes are halved, and LargeStripe is the size to which they may grow. LeastStripe is Options.LeastStripe.
	SmallStripe, LargeStripe, LeastStripe int64
	// Linked holds the ids of the table's SSTables that a snapshot or a backup keeps on the disk. Unfreed is true if something unknown does
	// that, because the last rewrites have freed nothing.
	Linked  map[string]bool
	Unfreed bool
}

// stageOf returns the stage of a disk, given its previous stage, the size of its SSTables, its capacity, and the bytes that can be written now.
func stageOf(was Stage, stored, capacity, spare int64, full bool) Stage {
	share := stripedFrom
	if was >= Striped {
		share = stripedUntil
	}
	striped := float64(stored) > share*float64(capacity)
	switch {
	case full || striped && spare < capacity/reservePart:
		return Tight
	case striped:
		return Striped
	case stored > capacity/piecePart:
		return Capped
	}
	return Roomy
}

// setSizes computes the sizes of pieces and stripes. An SSTable lies on one volume, so a node with several volumes needs smaller ones.
func (c *Crowding) setSizes(volumes int64) {
	onVolume := c.Capacity / volumes
	c.SmallStripe, c.LargeStripe = max(onVolume/smallStripePart, c.LeastStripe), max(onVolume/largeStripePart, 2*c.LeastStripe)
	c.Piece, c.Largest = max(onVolume/piecePart, c.LargeStripe), c.LargeStripe
	if c.Stage == Capped {
		c.Largest = max(c.Piece, c.LaterRoom-onVolume/reservePart)
	}
}

// stays reports whether the files of an SSTable would stay on the disk if a task replaced it.
func (c *Crowding) stays(t *Table) bool { return c.Unfreed || c.Linked[t.ID] }

// large reports whether a task of the given size takes far longer than the merge of a stripe.
func (c *Crowding) large(bytes int64) bool { return bytes > 2*c.LargeStripe }

// limit returns the size of the largest background task that may start in the given room.
func (c *Crowding) limit(room int64) int64 {
	return max(min(room+c.Loan, 2*c.LargeStripe), room-c.Capacity/reservePart)
}

// canCut reports whether a task of Strategies.cutAlone fits into the given room. It may take nearly all of the room and the loan, and so
// make writes slow, because the SSTable would otherwise stay uncut for good.
func (c *Crowding) canCut(t *Task, room int64) bool {
	return len(t.Expired) > 0 || onDisk(t.Inputs)+t.overhead(c.LeastStripe) <= max(c.limit(room), room+c.Loan-c.Capacity/slackPart)
}

// admit returns a strategy's task, reduced to the inputs for which there is room, and with outputs of at most Crowding.Piece. It returns
// nil if no useful part of the task fits.
func (c *Crowding) admit(t *Task) *Task {
	if c == nil || t == nil || t.Relabel {
		return t
	}
	read, overhead := without(t.Inputs, t.Expired), t.overhead(c.LeastStripe)
	// Level 0 would grow without end if its merge into level 1 waited for more room.
	if c.Stage == Capped && t.Level > 0 && t.fitting(read, c.limit(c.LaterRoom)-overhead) == nil {
		if piecesOf(read, c.Piece).shape(t).Sliced {
			return t
		}
	}
	kept := t.fitting(read, c.limit(c.Room)-overhead)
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
