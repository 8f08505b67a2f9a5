package coordinator

import (
	"errors"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// ErrTruncating means that the table is being truncated, so the rows being compared may already be gone. Their comparison begins again.
var ErrTruncating = errors.New("the table is being truncated")

// ErrRebuilding is the error of a repair that finds differences in a materialized view while HoldCopies is in force for it.
var ErrRebuilding = errors.New("the materialized view is being rebuilt")

// HoldCopies stops read repairs and repairs from copying the rows of a view between replicas, until the returned function is called. While
// a view is rebuilt, a copy would turn one replica's old data into another's new data. Call Land to wait for the copies that are under way.
// Calls for the same view must not overlap.
func (c *Coordinator) HoldCopies(view schema.UUID) (release func()) {
	t, views := &c.truncations, []schema.UUID{view}
	t.each(views, func(x *truncated) { x.held = true })
	return func() {
		t.each(views, func(x *truncated) { x.held, x.released = false, c.clock.Now() })
	}
}

// RefuseCopy returns an error if rows that were read from a table after the given time must not be written to another replica. The caller
// must call Depart before this check.
func (c *Coordinator) RefuseCopy(table schema.UUID, since time.Time) error {
	if c.truncating(table, since) {
		return ErrTruncating
	}
	t := &c.truncations
	t.mu.Lock()
	defer t.mu.Unlock()
	if x := t.tables[table]; x != nil && (x.held || x.released.After(since)) {
		return ErrRebuilding
	}
	return nil
}
