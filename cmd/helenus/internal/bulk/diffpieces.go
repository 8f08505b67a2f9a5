package bulk

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/stored"
)

// This file has the part of diff --between that tells for each piece of a row whether it was written or deleted in the span.

// planPieces makes the diff compare pieces, if both tables show them and have the same columns in the same roles.
func (r *comparing) planPieces(ctx context.Context, from, to *source) error {
	differs := func(d derived) bool {
		return d.from >= 0 && (from.columns[d.from].Kind != to.columns[d.column].Kind || from.columns[d.from].multiCell != to.columns[d.column].multiCell)
	}
	if r.Until.IsZero() || r.Set != nil || from.row.keys != to.row.keys || slices.ContainsFunc(r.from.derived, differs) {
		return nil
	}
	for _, s := range []*source{from, to} {
		if shows, err := s.showsPieces(ctx); err != nil || !shows {
			return err
		}
	}
	r.layout.pieces = true
	watch, _, err := to.watch(ctx)
	if err != nil {
		return err
	}
	r.truncated = watch.Truncated
	r.floors, err = to.readDrops(ctx)
	return err
}

// haveSamePieces reports whether two results of storedSelector differ at most in their timestamps.
func haveSamePieces(a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	first, unread := stored.Parse(a)
	second, err := stored.Parse(b)
	return unread == nil && err == nil && slices.EqualFunc(first, second, func(x, y stored.Piece) bool {
		return x.Kind == y.Kind && x.Column == y.Column && bytes.Equal(x.Path, y.Path) && x.Expiry == y.Expiry
	})
}

// undoing finds out how a row would be without the writes of the span.
type undoing struct {
	*comparing
	target stored.Row
	static bool
	// returned counts the pieces that were deleted in the span, and replaced those that were written in it.
	returned, replaced int
	// existed says that a piece which was written in the span had a value before.
	existed bool
	// leftOut says that a piece differs because of a write at another time.
	leftOut bool
	// unplaced says why a difference may belong to the span although its timestamp does not, or is "".
	unplaced string
}

// takesBack reports whether a difference with the given timestamp is taken back. A piece that has gone without a trace is.
// The parameter "arrived" is the second in which a node has taken a deletion, or 0.
func (u *undoing) takesBack(timestamp, arrived int64, name string) bool {
	lead := timestamp/microsPerSecond - arrived
	switch {
	case timestamp == unknown, timestamp >= u.Since.UnixMicro() && timestamp <= u.timestamp:
		return true
	case timestamp < u.backdated:
		u.unplaced = name + " was written after the time of the copy, but with an earlier timestamp, as by a revert"
	case timestamp > u.timestamp && isRevertTime(timestamp):
		u.unplaced = name + " is as a later revert has left it, perhaps with a value of this span. To undo that too, let the span end " +
			"a second after the one of that revert"
	case arrived >= u.Since.Unix() && arrived <= u.Until.Unix() && max(lead, -lead) > 1:
		u.unplaced = name + " was deleted in the span, but with the timestamp " + time.UnixMicro(timestamp).UTC().Format(time.RFC3339Nano) +
			". To undo that, let the span include it"
	default:
		u.leftOut = true
		return false
	}
	return true
}

// isDeletedBefore reports whether a deletion has removed a piece of the source before the span began. That of a column does not count,
// because the write of a whole collection has one, and may have reached the target a moment after the source.
func (u *undoing) isDeletedBefore(old *piece, deletion stored.Piece) bool {
	return deletion.Kind != stored.DeletedColumn && deletion.Time >= old.time && deletion.Time < u.Since.UnixMicro()
}

// emptiedAt returns the time of a TRUNCATE or of the DROP of a column that can have removed a piece, or "unknown".
func (u *undoing) emptiedAt(c *column, old *piece) int64 {
	at := u.truncated
	if c != markerColumn {
		at = max(at, u.floors[u.layout.find(c.Name)])
	}
	if at == 0 || at+time.Millisecond.Microseconds() < old.time { // the server tells both times in milliseconds
		return unknown
	}
	return at
}

// undo returns the pieces that a column of the target would have, from those of the source and its own.
func (u *undoing) undo(c *column, olds, news []piece) (all []piece) {
	deletionOf, name := u.target.Deletions(c.Name, u.static), "column "+c.Name
	if c == markerColumn {
		name = "the row"
	}
	for old, now := range c.pairs(olds, news) {
		if old != nil && now != nil && u.isDeletedBefore(old, deletionOf(old.path)) && now.time >= u.Since.UnixMicro() {
			old = nil
		}
		kept := now
		switch {
		case old.equals(now):
		case now != nil:
			if u.takesBack(now.time, 0, name) {
				kept = old
				u.replaced++
				u.existed = u.existed || kept != nil
			}
		default:
			deletion := deletionOf(old.path)
			if deletion.Time < old.time { // that deletion is not what has removed the piece
				deletion = stored.Piece{Time: u.emptiedAt(c, old)}
			}
			if u.takesBack(deletion.Time, deletion.Expiry, name) {
				kept = old
				u.returned++
			}
		}
		if kept != nil {
			all = append(all, *kept)
		}
	}
	return all
}

// changeOfPieces is comparing.change for rows that were read with deletedSelector. Its new values are the target's, and its old values are
// those that the target would have without the writes of the span. The result "leftOut" says that the rows differ only at other times.
func (r *comparing) changeOfPieces(old, row, key [][]byte, s *scope) (_ *change, leftOut bool, _ error) {
	t := r.layout.table
	source, unread := stored.Parse(old[r.from.whole.deletedAt])
	target, err := stored.Parse(row[r.to.whole.deletedAt])
	if err = cmp.Or(unread, err); err != nil {
		return nil, false, err
	}
	u := &undoing{comparing: r, target: target, static: s != &t.row}
	c := t.newChange(updated, r.timestamp, make([][]byte, t.row.keys))
	copy(c.key, key[:s.keys])
	marker := markerOf(target)
	c.oldMarker, c.newMarker = markerColumn.join(marker), markerColumn.join(marker)
	if !r.isPartial && !u.static {
		c.oldMarker = markerColumn.join(u.undo(markerColumn, markerOf(source), marker))
	}
	for n := t.row.keys; n < len(r.to.derived); n++ {
		d := r.to.derived[n]
		of := &t.columns[d.column]
		if of.scope != s {
			continue
		}
		news := of.piecesOf(row[d.at], target, of.Name)
		olds := u.undo(of, of.piecesOf(old[r.from.derived[n].at], source, of.Name), news)
		c.old[d.column], c.new[d.column] = of.join(olds), of.join(news)
	}
	if u.returned+u.replaced == 0 {
		return nil, u.leftOut, nil
	}
	c.kind, c.skipped = u.kind(s), u.unplaced
	if c.kind == deleted && r.isPartial {
		c.skipped = "the row is missing, and --columns has only a part of it"
	}
	return c, false, nil
}

// kind tells whether the span has deleted, inserted or updated the row or the static values of a scope.
func (u *undoing) kind(s *scope) string {
	t, atEnd := u.layout.table, 0
	for _, p := range u.target {
		if p.IsLive() && t.scopeOfPiece(p) == s && p.Time <= u.timestamp {
			atEnd++
		}
	}
	isDeleted := atEnd == 0 && u.replaced == 0
	isInserted := atEnd == u.replaced && u.returned == 0 && !u.existed
	switch {
	case isDeleted && u.static:
		return staticDeleted
	case isDeleted:
		return deleted
	case isInserted && u.static:
		return staticInserted
	case isInserted:
		return inserted
	}
	return updated
}
