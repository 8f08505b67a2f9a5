package bulk

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql/stored"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// This file takes back the changes whose lines have pieces. It reads each row first, and writes only the pieces that nobody has touched since.

// revertMicros is the microsecond of its second at which a revert dates its pieces. By that a later diff tells them from the writes of an
// application, of which one in a million has it too.
const revertMicros = 999_997

const microsPerSecond = int64(time.Second / time.Microsecond)

func isRevertTime(time int64) bool { return time%microsPerSecond == revertMicros }

// revertTime returns the first time that isRevertTime accepts, from the given one on.
func revertTime(least int64) int64 {
	return least + (revertMicros-least%microsPerSecond+microsPerSecond)%microsPerSecond
}

// pieceWrite gives one piece of a column another value. The column is markerColumn for the marker.
type pieceWrite struct {
	of   *column
	path []byte
	// to is nil if the piece is removed.
	to *piece
}

// pieceWrites returns the writes that turn the old values of a change into the new ones, at the Unix time "now".
func (t *table) pieceWrites(c *change, now int64) (all []pieceWrite) {
	add := func(of *column, old, next version) {
		for from, to := range of.pairs(of.split(old), of.split(next)) {
			if from.equals(to) {
				continue
			}
			w := pieceWrite{of: of, path: cmp.Or(to, from).path, to: to}
			if to != nil && to.expiry > 0 && to.expiry <= now {
				w.to = nil
			}
			if from != nil || w.to != nil {
				all = append(all, w)
			}
		}
	}
	add(markerColumn, c.oldMarker, c.newMarker)
	for i := t.row.keys; i < len(t.columns); i++ {
		// The line of a deleted row may have a static value that its condition has tested.
		if c.new[i].known && (c.old[i].known || c.kind == inserted) && t.columns[i].scope == t.scopeOf(c.key) {
			add(&t.columns[i], c.old[i], c.new[i])
		}
	}
	return all
}

// ttlAt returns the TTL of a write at the Unix time "now". CQL cannot delete a marker, so one that is removed gets the shortest TTL.
func (w pieceWrite) ttlAt(now int64) int64 {
	switch {
	case w.to == nil && w.of == markerColumn:
		return 1
	case w.to == nil || w.to.expiry == 0:
		return 0
	}
	return w.to.expiry - now
}

// assignment returns the assignment of an UPDATE that makes the write, and its values.
func (w pieceWrite) assignment() (string, [][]byte) {
	var value []byte
	if w.to != nil {
		value = w.to.value
	}
	name := tableio.Quoted(w.of.Name)
	switch kind := w.of.of.Kind; {
	case !w.of.multiCell:
		return name + " = ?", [][]byte{value}
	case kind == types.UDT:
		return name + "." + tableio.Quoted(w.of.of.Fields[binary.BigEndian.Uint16(w.path)]) + " = ?", [][]byte{value}
	case kind == types.List:
		return name + "[system.list_path(?)] = ?", [][]byte{w.path, value}
	case kind == types.Map:
		return name + "[?] = ?", [][]byte{w.path, value}
	case w.to == nil:
		return name + " = " + name + " - ?", [][]byte{w.of.of.AppendCollection(nil, [][]byte{w.path})}
	}
	return name + " = " + name + " + ?", [][]byte{w.of.of.AppendCollection(nil, [][]byte{w.path})}
}

// addPieces adds the writes of pieces to the current row. The simple values with one TTL share a statement.
func (j *loadJob) addPieces(writes []pieceWrite, timestamp, now int64) {
	var simple []int
	for _, w := range writes {
		at := stamp{timestamp, w.ttlAt(now)}
		switch {
		case w.of == markerColumn:
			j.addInsert(&j.row.timedInsert, &j.row, func(int) bool { return false }, at.values()...)
		case !w.of.multiCell:
			i := j.find(w.of.Name)
			_, values := w.assignment()
			j.cells[i] = cell{value: wire.Value{Bytes: values[0]}, times: []int64{at.time}, ttls: []int64{at.ttl}}
			simple = append(simple, i)
		default:
			assignment, values := w.assignment()
			update := j.update(w.of, assignment, at, values...)
			j.add(update.Statement, update.Values)
		}
	}
	j.addUpdates(simple)
}

// presentRow is a row as a revert finds it, just before it writes.
type presentRow struct {
	*selection
	values [][]byte
	pieces stored.Row
	// floors is the result of readDrops.
	floors []int64
}

// readPresent reads the rows of the changes with the given positions. The result has an element for each change, which is nil for the others.
func (j *loadJob) readPresent(ctx context.Context, changes []*change, chosen []int) ([]*presentRow, error) {
	q, rows := j.load.replay.present, make([]*presentRow, len(changes))
	for _, s := range []*scope{&j.row, &j.partition} {
		positions := sliceutil.Filter(chosen, func(n int) bool { return j.scopeOf(changes[n].key) == s })
		for part := range slices.Chunk(positions, lookupsAtOnce) {
			found, err := lookUp(ctx, &j.out.Link, q, s, sliceutil.Map(part, func(n int) [][]byte { return changes[n].key })...)
			for i := 0; i < len(found) && err == nil; i++ {
				if found[i] != nil { // otherwise the line lacks a part of its key
					rows[part[i]] = &presentRow{selection: q, values: found[i], floors: j.load.replay.floors}
					rows[part[i]].pieces, err = stored.Parse(found[i][q.deletedAt])
				}
			}
			if err != nil {
				return nil, err
			}
		}
	}
	return rows, nil
}

// sift returns the writes whose pieces have not changed after the timestamp "end". It also says why another write is missed, or returns nil.
func (r *presentRow) sift(writes []pieceWrite, end int64, static bool) (open []pieceWrite, missed error) {
	var of *column
	var present []piece
	var deletedAt func([]byte) stored.Piece
	for _, w := range writes {
		if w.of != of {
			of, present, deletedAt = w.of, markerOf(r.pieces), r.pieces.Deletions(w.of.Name, static)
			if of != markerColumn {
				present = of.piecesOf(r.values[r.find(of.Name)], r.pieces, of.Name)
				slices.SortFunc(present, of.comparePaths)
			}
		}
		time, isDone := deletedAt(w.path).Time, w.to == nil
		if of != markerColumn {
			time = max(time, r.floors[r.find(of.Name)])
		}
		if i, found := slices.BinarySearchFunc(present, piece{path: w.path}, of.comparePaths); found {
			time, isDone = present[i].time, w.isDoneBy(present[i])
		}
		switch {
		case time <= end:
			open = append(open, w)
		case isDone:
		case of == markerColumn && len(present) == 0:
			missed = errStaysDeleted
		case of != markerColumn && missed == nil:
			missed = fmt.Errorf("column %s does not have its old value, because a write or deletion has a later timestamp", of.Name)
		}
	}
	return open, missed
}

// isDoneBy reports whether a piece is what the write would make it. An expiry can be off by the time that a write has taken to arrive.
func (w pieceWrite) isDoneBy(p piece) bool {
	const slack = 3 // seconds
	return w.to != nil && isSame(w.to.value, p.value) && max(w.to.expiry-p.expiry, p.expiry-w.to.expiry) <= slack
}

// checkUnchanged returns an error if a column that a change writes as a whole has other pieces than its old version. A condition
// compares only values, and would let the write take back a later TTL.
func (r *presentRow) checkUnchanged(c *change) error {
	for _, i := range c.written() {
		of := &r.columns[i]
		for then, now := range of.pairs(of.split(c.old[i]), of.piecesOf(r.values[i], r.pieces, of.Name)) {
			if !then.equals(now) {
				return errWrittenMeanwhile
			}
		}
	}
	return nil
}

// isClaimed reports whether the writes would put an old value into a row that somebody has inserted after the timestamp "end".
func (r *presentRow) isClaimed(writes []pieceWrite, end int64) bool {
	marker := r.pieces.Marker()
	returnsValue := func(w pieceWrite) bool { return w.to != nil && w.of != markerColumn }
	return marker != nil && marker.Time > end && !isRevertTime(marker.Time) && slices.ContainsFunc(writes, returnsValue)
}

// hasLater reports whether the row itself has a piece that was written after the timestamp "end".
func (r *presentRow) hasLater(end int64) bool {
	return slices.ContainsFunc(r.pieces, func(p stored.Piece) bool {
		return p.IsLive() && p.Time > end && r.scopeOfPiece(p) == &r.row
	})
}

// isChangedAfter reports whether a write has come after the deletion of a row. That includes one that removes a value, and one to a static
// column on which the deletion depends.
func (r *presentRow) isChangedAfter(deletion *change) bool {
	return slices.ContainsFunc(r.pieces, func(p stored.Piece) bool {
		i := r.find(p.Column)
		counts := p.Kind == stored.Marker || (i >= 0 && (r.columns[i].scope == &r.row || deletion.old[i].known))
		return counts && p.Time > deletion.timestamp
	})
}

var errClaimed = errors.New("the row was inserted again since, perhaps by another owner, who would get its old values. --force puts them back")

// revertPieces adds the writes that make a reversed change. A skipError says what later writes keep from the row.
func (j *loadJob) revertPieces(ctx context.Context, c *change, r *presentRow, line int) error {
	s, err := j.setKey(c)
	if err != nil {
		return err
	}
	end, now := c.timestamp, time.Now().Unix()
	writes, missed := r.sift(j.pieceWrites(c, now), end, s != &j.row)
	isRemoved := c.kind == deleted
	if isRemoved && r.hasLater(end) && j.order != nil { // without a timestamp, a deletion would take the later writes too
		c.kind = updated
	} else if isRemoved && r.hasLater(end) {
		missed = errRowStays
	}
	if j.order != nil && missed == nil && len(writes) > 0 {
		missed = r.checkUnchanged(c)
		if writes[0].of != markerColumn { // a later marker must stay
			c.newMarker = c.oldMarker
		}
	}
	switch {
	case r.isClaimed(writes, end) && !j.load.replay.forces:
		return skipError{errClaimed}
	case j.order != nil && missed == nil && len(writes) > 0: // a transactional table takes no timestamps
		return j.applyConditionally(ctx, c, line)
	case j.order != nil:
	case isRemoved && missed != nil:
		j.addDeletion(c, s)
	case isRemoved:
		j.addDeletion(&change{key: c.key, timestamp: revertTime(c.timestamp)}, s)
	default:
		j.addPieces(writes, revertTime(c.timestamp), now)
	}
	if missed != nil {
		return skipError{missed}
	}
	return nil
}
