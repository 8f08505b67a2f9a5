package compaction

import (
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Stripes are parts of the token range whose SSTables are compacted apart from each other. Their borders are stored nowhere. They follow
// from the SSTables, so a restart finds the same borders.

// SSTables that span stripes are cut at the borders once they hold 1/spanningPart of their table. They may hold up to twice as much, if
// the outputs would otherwise be below 1/crumbPart of Options.LeastStripe, because each SSTable takes several blocks of the disk.
const spanningPart, crumbPart = 64, 16

// Two stripes are joined if they hold 1/joinedPart of Crowding.Piece or less together.
const joinedPart = 32

// division is the division of one table into stripes. A nil division stands for a table that is not divided.
type division struct {
	// borders holds the last token of each stripe except the last stripe, in order.
	borders []token.Token
	// cutAbove is the size in bytes above which a task cuts its outputs at the borders.
	cutAbove int64
}

// divide returns the division of a table, or nil if it needs none. Besides the borders that the stage asks for, it has those at which the
// SSTables end already, so that no strategy merges the pieces of a cut again.
func divide(v *Inventory, o *options) *division {
	c := &v.Crowding
	if c.Stage == Roomy {
		return nil
	}
	borders := halve(nil, v.All, 0, 1<<63, func(r *tokenRange) bool { return c.needsBorder(r) || c.hasBorder(r, o) })
	if len(borders) == 0 {
		return nil
	}
	share := onDisk(v.All) / spanningPart
	cutAbove := min(max(share, int64(len(borders)+1)*c.LeastStripe/crumbPart), 2*share)
	switch {
	case c.Stage == Capped:
		cutAbove = c.Piece
	case o.byTime(): // most windows are never merged again, so only the large ones are cut
		cutAbove = c.LargeStripe
	}
	if o.leveled() { // the SSTables that span stripes must not outgrow level 0, or reads would touch too many
		cutAbove = min(cutAbove, int64((&leveled{o: o}).target(0)))
	}
	return &division{borders, cutAbove}
}

// piecesOf returns the division that leaves about the given size of some SSTables in each stripe, or less.
func piecesOf(tables []*Table, size int64) *division {
	return &division{halve(nil, tables, 0, 1<<63, func(r *tokenRange) bool { return r.bytes(nil) > size }), size}
}

// needsBorder reports whether a token range holds too much for one stripe.
func (c *Crowding) needsBorder(r *tokenRange) bool {
	if c.Stage == Capped {
		return r.bytes(func(t *Table) bool { return t.onDisk() > c.Largest && !c.stays(t) }) > c.Piece
	}
	bytes := r.bytes(nil)
	// Only a border in the middle would force these bytes to be rewritten.
	settled := r.bytes(func(t *Table) bool { return r.holds(t) && r.crossedBy(t) })
	return bytes > c.LargeStripe || bytes > c.SmallStripe && settled <= bytes/2
}

// hasBorder reports whether the SSTables of a token range were cut at its middle.
func (c *Crowding) hasBorder(r *tokenRange, o *options) bool {
	// The unified strategy merges only SSTables that overlap. The leveled one ends its SSTables anywhere, so one of them crosses the middle.
	if o.unified() || o.leveled() && slices.ContainsFunc(r.tables, func(t *Table) bool { return t.Level > 0 && r.crossedBy(t) }) {
		return false
	}
	bytes, apart := r.bytes(nil), r.bytes(func(t *Table) bool { return r.holds(t) && !r.crossedBy(t) })
	return bytes > c.Piece/joinedPart && apart > min(bytes, c.Piece)/2
}

// tokenRange is a range of token prefixes, including both ends, with the SSTables that have tokens in it.
type tokenRange struct {
	start, end uint64
	middle     token.Token
	tables     []*Table
}

// bytes estimates how many bytes the selected SSTables have in the range. A nil predicate selects all.
//
// The bytes of an SSTable are assumed to be spread evenly over its tokens. If they are not, a cut leaves a piece that is too large, and
// that piece is halved in its turn.
func (r *tokenRange) bytes(selected func(*Table) bool) int64 {
	var bytes float64
	for _, t := range r.tables {
		first, last := t.First.Token.Prefix, t.Last.Token.Prefix
		if from, to := max(first, r.start), min(last, r.end); from <= to && (selected == nil || selected(t)) {
			bytes += float64(t.onDisk()) * (float64(to-from) + 1) / (float64(last-first) + 1)
		}
	}
	return int64(bytes)
}

// holds reports whether an SSTable lies within the range, whose border is the token after its end.
func (r *tokenRange) holds(t *Table) bool {
	return t.First.Token.Prefix >= r.start && t.Last.Token.Prefix-1 <= r.end
}

// crossedBy reports whether an SSTable has tokens on both sides of the middle.
func (r *tokenRange) crossedBy(t *Table) bool {
	return !r.middle.Less(t.First.Token) && r.middle.Less(t.Last.Token)
}

// halve appends the borders within one token range, which it halves for as long as the predicate says so. The range begins at the token
// prefix "start", and is twice as wide as "half". The given SSTables are those that have tokens in it.
func halve(borders []token.Token, tables []*Table, start, half uint64, splits func(*tokenRange) bool) []token.Token {
	r := &tokenRange{start, start + half + (half - 1), token.Token{Prefix: start + half}, tables}
	if half == 0 || !splits(r) {
		return borders
	}
	lower := sliceutil.Filter(tables, func(t *Table) bool { return !r.middle.Less(t.First.Token) })
	upper := sliceutil.Filter(tables, func(t *Table) bool { return r.middle.Less(t.Last.Token) })
	if borders = halve(borders, lower, start, half/2, splits); len(lower) > 0 && len(upper) > 0 {
		borders = append(borders, r.middle)
	}
	return halve(borders, upper, r.middle.Prefix, half/2, splits)
}

// stripeOf returns the number of the stripe that holds an SSTable, and false if the SSTable spans stripes.
func (d *division) stripeOf(t *Table) (stripe int, within bool) {
	stripe, _ = slices.BinarySearchFunc(d.borders, t.First.Token, token.Token.Compare)
	return stripe, stripe == len(d.borders) || !d.borders[stripe].Less(t.Last.Token)
}

// cut makes a task end its outputs at the borders of the stripes, and returns it.
func (d *division) cut(t *Task) *Task {
	if len(d.borders) == 0 {
		return t
	}
	t.Bounds = slices.Concat(t.Bounds, boundsWithin(d.borders, t.Inputs))
	slices.SortFunc(t.Bounds, token.Token.Compare)
	t.Bounds = slices.Compact(t.Bounds)
	return t
}

// shape makes a task that exceeds cutAbove cut its outputs. If the task has several inputs, it then also merges one stripe after another.
func (d *division) shape(t *Task) *Task {
	if d == nil || onDisk(t.Inputs) <= d.cutAbove {
		return t
	}
	if cuts := boundsWithin(d.borders, t.Inputs); len(cuts) > 0 && len(t.Inputs) > 1 {
		t.Sliced, t.cuts, t.cutTogether = true, cuts, 2*d.cutAbove
	}
	return d.cut(t)
}

// shaper returns a function that gives the division for a task which merges as much as it can, as an operator's command does. On a Capped
// disk such a task joins the stripes that exist, and cuts only what would be cut right afterwards.
func shaper(v *Inventory, o *options) func(*Task) *division {
	c := &v.Crowding
	if c.Stage != Capped {
		d := divide(v, o)
		return func(*Task) *division { return d }
	}
	return func(t *Task) *division {
		if onDisk(t.Inputs) <= c.Largest || t.Sliced && t.MaxSize > 0 && t.MaxSize <= c.Piece {
			return nil
		}
		// A piece just below Largest would be cut again after a few more writes, or once its index has got its graphs.
		return piecesOf(t.Inputs, max(c.Piece, c.Largest*5/6))
	}
}
