package coordinator

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// syncedRows are the rows of a serial read on a single node. A power cut must not take back what such a read has returned.
type syncedRows struct {
	row.Iterator
	c     *Coordinator
	table *schema.Table
	level cql.Consistency
	// synced is true if nothing was read since the last wait.
	synced bool
}

// NextPartition implements row.Iterator.
func (s *syncedRows) NextPartition() bool {
	s.synced = false
	return s.Iterator.NextPartition()
}

// NextRow implements row.Iterator.
func (s *syncedRows) NextRow() *row.Row {
	s.synced = false
	return s.Iterator.NextRow()
}

// Err implements row.Iterator. It waits until the rows that were read so far are synced.
func (s *syncedRows) Err() error {
	if err := s.Iterator.Err(); err != nil || s.synced {
		return err
	}
	if err := s.c.AwaitSyncOfRead(s.c.local.Tail(s.table), s.level); err != nil {
		return err
	}
	s.synced = true
	return nil
}
