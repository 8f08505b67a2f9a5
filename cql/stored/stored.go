// Package stored describes what CQL otherwise hides of a row: its marker, the paths and exact expiries of its cells, and the times of its
// deletions. The selectors system.stored() and system.stored_or_deleted() return that as a list of pieces.
package stored

import (
	"crypto/sha256"
	"errors"
	"math"

	"github.com/helenusdb/helenus/cql/types"
)

// Kind says what a piece is.
type Kind string

// These are the kinds of pieces. A marker or a cell that has expired counts as deleted, with the timestamp of its write.
const (
	Marker           Kind = "marker"
	Cell             Kind = "cell"
	DeletedMarker    Kind = "deleted marker"
	DeletedCell      Kind = "deleted cell"
	DeletedColumn    Kind = "deleted column"
	DeletedRow       Kind = "deleted row"
	DeletedPartition Kind = "deleted partition"
)

// NoTime is below every timestamp.
const NoTime = math.MinInt64

// Piece is a marker, a cell or a deletion.
type Piece struct {
	Kind Kind
	// Column is "" unless the piece is a cell, or the deletion of a cell or of a column.
	Column string
	// Path is nil for a simple column. It is an element of a set, a key of a map, the timeuuid of a list's element, or the number of a
	// field as two bytes. For a deleted cell it is the result of HashPath.
	Path []byte
	// Time is in microseconds. Expiry is in Unix seconds, or 0 for never. For a deletion it is the second in which a node has taken it, or 0
	// if the piece has expired.
	Time, Expiry int64
}

// IsLive reports whether the piece is a marker or a cell that a client sees.
func (p *Piece) IsLive() bool { return p.Kind == Marker || p.Kind == Cell }

// Type is the CQL type of a list of pieces.
var Type = types.ListOf(types.TupleOf(types.TText, types.TText, types.TBlob, types.TBigint, types.TBigint), true)

// HashPath hides the path of a deleted cell, which may be a user's value.
func HashPath(path []byte) []byte {
	if path == nil {
		return nil
	}
	sum := sha256.Sum256(path)
	return sum[:16]
}

// Append appends pieces as a value of Type.
func Append(dst []byte, pieces []Piece) []byte {
	dst = types.AppendCount(dst, len(pieces))
	var tuple []byte
	var number [8]byte
	for _, p := range pieces {
		tuple = types.AppendField(tuple[:0], []byte(p.Kind))
		tuple = types.AppendField(tuple, []byte(p.Column))
		tuple = types.AppendField(tuple, p.Path)
		tuple = types.AppendField(tuple, types.AppendInt64(number[:0], p.Time))
		tuple = types.AppendField(tuple, types.AppendInt64(number[:0], p.Expiry))
		dst = types.AppendElement(dst, tuple)
	}
	return dst
}

// Row is the pieces of a row and of its partition's static columns. The live cells of a column are in the order of its value.
type Row []Piece

var errMalformed = errors.New("the server's description of a stored row is malformed")

// Parse reads a value of Type. The paths share its memory.
func Parse(v []byte) (Row, error) {
	tuples, err := types.AllElements(v, 1)
	if err != nil {
		return nil, errMalformed
	}
	pieces := make(Row, len(tuples))
	for i, rest := range tuples {
		var fields [5][]byte
		for n := range fields {
			if fields[n], rest, _, err = types.NextField(rest); err != nil {
				return nil, errMalformed
			}
		}
		if len(fields[3]) != 8 || len(fields[4]) != 8 {
			return nil, errMalformed
		}
		pieces[i] = Piece{Kind(fields[0]), string(fields[1]), fields[2], types.Int64(fields[3]), types.Int64(fields[4])}
	}
	return pieces, nil
}

// Marker returns the live marker, or nil.
func (r Row) Marker() *Piece {
	for i := range r {
		if r[i].Kind == Marker {
			return &r[i]
		}
	}
	return nil
}

// Cells returns the live cells of a column.
func (r Row) Cells(column string) (cells []Piece) {
	for _, p := range r {
		if p.Kind == Cell && p.Column == column {
			cells = append(cells, p)
		}
	}
	return cells
}

// Deletions returns a function that finds the latest deletion of a column's cell. Its Time is NoTime if there is none. The column ""
// stands for the marker.
func (r Row) Deletions(column string, static bool) func(path []byte) Piece {
	whole, byPath := Piece{Time: NoTime}, map[string]Piece{}
	for _, p := range r {
		ofRow := p.Kind == DeletedPartition || (p.Kind == DeletedRow && !static)
		ofColumn := p.Column == column && (p.Kind == DeletedColumn || p.Kind == DeletedMarker)
		if (ofRow || ofColumn) && p.Time > whole.Time {
			whole = p
		}
		if p.Column == column && p.Kind == DeletedCell {
			byPath[string(p.Path)] = p
		}
	}
	return func(path []byte) Piece {
		if own, found := byPath[string(HashPath(path))]; found && own.Time > whole.Time {
			return own
		}
		return whole
	}
}
