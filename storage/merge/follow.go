package merge

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// Follow concatenates two iterators over a partition's rows and markers. The iterator "head" ends at the position "at". The callback
// "rest" opens the other iterator, which begins there. Follow calls "rest" only when "head" has ended, or has closed a range deletion
// exactly at that position. If the other iterator opens the same deletion again, the result shows one uninterrupted deletion.
func Follow(t *schema.Table, head row.Unfiltereds, at row.Cut, rest func() (row.Unfiltereds, error)) row.Unfiltereds {
	return &followed{t: t, of: head, at: at, rest: rest}
}

// followed implements Follow.
type followed struct {
	t    *schema.Table
	of   row.Unfiltereds
	at   row.Cut
	rest func() (row.Unfiltereds, error) // nil after it was called
	last row.Unfiltered                  // a marker at the position
	more *row.Unfiltered                 // returned after last
	err  error
}

// Next implements row.Unfiltereds.
func (f *followed) Next() *row.Unfiltered {
	if u := f.more; u != nil {
		f.more = nil
		return u
	}
	if f.of == nil || f.err != nil {
		return nil
	}
	u := f.of.Next()
	if f.rest == nil {
		return u
	}
	ends := u != nil && u.Row == nil && row.CompareCuts(f.t, u.Marker.Cut, f.at) == 0
	if u != nil && !ends {
		return u
	}
	if ends {
		f.last = *u
	}
	if f.err = f.of.Err(); f.err != nil {
		return nil
	}
	f.of, f.err = f.rest()
	if f.rest = nil; f.err != nil || f.of == nil {
		if ends && f.err == nil {
			return &f.last
		}
		return nil
	}
	u = f.of.Next()
	switch {
	case !ends:
		return u
	case u == nil || u.Row != nil || row.CompareCuts(f.t, u.Marker.Cut, f.at) != 0:
		f.more = u
	case u.Marker.Opened == f.last.Marker.Closed:
		return f.of.Next()
	default:
		f.last.Marker.Opened = u.Marker.Opened
	}
	return &f.last
}

// Err implements row.Unfiltereds.
func (f *followed) Err() error {
	if f.err != nil || f.of == nil {
		return f.err
	}
	return f.of.Err()
}
