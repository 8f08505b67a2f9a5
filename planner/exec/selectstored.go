package exec

import (
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/stored"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// StoredReader is a Reader whose rows are the stored ones, with their markers and paths.
type StoredReader interface {
	// ReadStored executes a read of one partition and at most one row, which has no filter.
	ReadStored(ctx context.Context, rd *request.Read, cl cql.Consistency) (StoredRow, error)
}

// StoredRow is a row with its tombstones and expired cells, but without the data that its deletions cover.
type StoredRow struct {
	Partition row.Deletion
	// Static and Row may be nil. Row.Deletion includes a range deletion.
	Static, Row *row.Row
}

var errNotStored = cql.Invalidf("The stored rows of a keyspace cannot be read during its migration")

// emitStored emits the one row of a query of system.stored_or_deleted(), whether that row exists or not.
func (s *selecting) emitStored(ctx context.Context, x StoredReader, cl cql.Consistency) error {
	rd := &s.read
	if len(rd.Keys) != 1 || len(rd.Filter) > 0 || rd.Index != nil || s.ownFilters != nil || cl.IsSerial() {
		return planner.ErrStoredKey
	}
	namesRow := s.plan.Where.FullClustering()
	if !namesRow {
		rd.Slices = []row.Slice{}
	}
	found, err := x.ReadStored(ctx, rd, cl)
	if err != nil {
		return err
	}
	if namesRow {
		if found.Row == nil {
			found.Row = &row.Row{Liveness: row.NoLiveness, Deletion: row.Live}
		}
		clusterings, err := s.plan.Where.AppendClusterings(nil, s.env)
		if err != nil {
			return err
		}
		if len(clusterings) > 0 {
			found.Row.Clustering = clusterings[0]
		}
	}
	s.partitionDeletion = &found.Partition
	s.beginRows()
	if err := s.fetch(rd.Keys[0], found.Static, found.Row); err != nil {
		return err
	}
	return s.emit(&s.in)
}

// pieceBytes bounds the memory that a piece takes twice, apart from its column's name and its path.
const pieceBytes = 160

// pieces returns the value of system.stored() or system.stored_or_deleted(). Either row may be nil.
func (s *selecting) pieces(what planner.What, static, r *row.Row) ([]byte, error) {
	list := pieceList{now: s.env.Now, deleted: what == planner.FetchStoredOrDeleted}
	if list.deleted {
		if s.partitionDeletion == nil { // a transaction has read the row
			return nil, planner.ErrStoredKey
		}
		list.addDeletion(stored.DeletedPartition, "", *s.partitionDeletion)
	}
	if r != nil {
		list.addDeletion(stored.DeletedRow, "", r.Deletion)
		list.addMarker(r.Liveness)
		list.addCells(r, s.table.Regular)
	}
	if static != nil {
		list.addCells(static, s.table.Static)
	}
	size := 0
	for _, p := range list.pieces {
		size += pieceBytes + len(p.Column) + len(p.Path)
	}
	if err := s.fetched.Take(size); err != nil {
		return nil, err
	}
	return stored.Append(nil, list.pieces), nil
}

// pieceList collects the pieces of a row. It leaves out the deletions unless "deleted" is set.
type pieceList struct {
	now     int64
	deleted bool
	pieces  []stored.Piece
}

func (l *pieceList) add(p stored.Piece) {
	if l.deleted || p.IsLive() {
		l.pieces = append(l.pieces, p)
	}
}

func (l *pieceList) addDeletion(kind stored.Kind, column string, d row.Deletion) {
	if !d.IsLive() {
		l.add(stored.Piece{Kind: kind, Column: column, Time: d.Timestamp, Expiry: d.Local})
	}
}

func (l *pieceList) addMarker(marker row.Liveness) {
	switch {
	case marker.Timestamp == row.NoTimestamp:
	case !marker.IsLive(l.now):
		l.add(stored.Piece{Kind: stored.DeletedMarker, Time: marker.Timestamp})
	case marker.TTL > 0:
		l.add(stored.Piece{Kind: stored.Marker, Time: marker.Timestamp, Expiry: marker.Expiry})
	default:
		l.add(stored.Piece{Kind: stored.Marker, Time: marker.Timestamp})
	}
}

func (l *pieceList) addCells(r *row.Row, columns []*schema.Column) {
	for _, column := range columns {
		for _, d := range r.Complex {
			if d.Column == column.ID {
				l.addDeletion(stored.DeletedColumn, column.Name, d.Deletion)
			}
		}
		for _, c := range r.CellsOf(column.ID) {
			p := stored.Piece{Kind: stored.Cell, Column: column.Name, Path: c.Path, Time: c.Timestamp}
			if !c.IsLive(l.now) {
				p.Kind, p.Path = stored.DeletedCell, stored.HashPath(c.Path)
			}
			if c.IsTombstone() || (p.IsLive() && c.TTL > 0) {
				p.Expiry = c.Local
			}
			l.add(p)
		}
	}
}
