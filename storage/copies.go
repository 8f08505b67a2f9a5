package storage

import (
	"context"
	"errors"
	"fmt"
	"weak"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/table"
)

// maxCopied is how many bytes of mutations one TableCopies may hold.
const maxCopied = 1 << 30

// TableCopies holds the data of some tables in memory, by table id, so that a test can return to them. The data outlive the engine that
// they came from. A TableCopies is not safe for concurrent use.
type TableCopies map[schema.UUID]*tableCopy

type tableCopy struct {
	mutations []request.Mutation
	bytes     int
	// equals is the version of the table that was last known to have the same data as the copy.
	equals tableVersion
}

// tableVersion changes with each write, truncation and change of the definition of a table, and with a restart.
type tableVersion struct {
	store               weak.Pointer[table.Store]
	definition          *schema.Table
	writes, truncations int64
}

func versionOf(st *table.Store) tableVersion {
	return tableVersion{weak.Make(st), st.Schema(), st.Metrics.Writes(), st.Truncations()}
}

// CopyTables copies tables. The result shares the unchanged tables with the earlier copies, which may be nil.
func CopyTables(e *Engine, tables []schema.UUID, earlier TableCopies) (TableCopies, error) {
	copies, room := make(TableCopies, len(tables)), maxCopied
	for _, id := range tables {
		c := earlier[id]
		if earlier.Differs(e, id) {
			c = &tableCopy{}
			if err := c.fill(e, id, room); err != nil {
				return nil, err
			}
		}
		copies[id], room = c, room-c.bytes
	}
	return copies, nil
}

// fill reads a table into an empty copy, which may take up to "room" bytes.
func (c *tableCopy) fill(e *Engine, id schema.UUID, room int) error {
	st := e.tables.Get(id)
	if st == nil {
		return ErrUnknownTable
	}
	c.equals = versionOf(st)
	v := st.Acquire()
	defer v.Release()
	copier := request.Copier{Table: v.Layout.Table, Write: func(m request.Mutation) error {
		if c.bytes += len(m.Key) + len(m.Data); c.bytes > room {
			return fmt.Errorf("a node has more than %d MiB of data, which is too much for a copy in memory", maxCopied>>20)
		}
		c.mutations = append(c.mutations, request.Clone([]request.Mutation{m})...)
		return nil
	}}
	src := e.reader.Stored(v)
	defer src.Close()
	for p := src.Next(); p != nil; p = src.Next() {
		if err := copier.Copy(p); err != nil {
			return err
		}
	}
	return src.Err()
}

// Differs reports whether a table may have other data than its copy. It does not notice imported or streamed SSTables.
func (cs TableCopies) Differs(e *Engine, id schema.UUID) bool {
	st := e.tables.Get(id)
	return st == nil || cs[id] == nil || cs[id].equals != versionOf(st)
}

// PutBack replaces the data of the given tables by their copies. The tables must have the columns that they had when they were copied, and
// the caller must keep other writes away. No view updates are derived, because a materialized view has a copy of its own.
func (cs TableCopies) PutBack(ctx context.Context, e *Engine, tables []schema.UUID) error {
	stores, err := emptyTables(e, tables)
	if err != nil {
		return err
	}
	for _, st := range stores {
		c := cs[st.ID]
		for _, m := range c.mutations {
			m.Table = st.Schema()
			err := e.viewWrites.applyDerived([]request.Mutation{m}, nil, nil)
			if full, ok := errors.AsType[*cql.Error](err); ok && full.Code == cql.CodeOverloaded {
				err = errors.Join(e.Flush(ctx), e.viewWrites.applyDerived([]request.Mutation{m}, nil, nil))
			}
			if err != nil {
				return err
			}
		}
		c.equals = versionOf(st)
	}
	return nil
}

// emptyTables truncates tables in one step and without snapshots, and returns their stores.
func emptyTables(e *Engine, tables []schema.UUID) (stores []*table.Store, err error) {
	e.change.Lock()
	defer e.change.Unlock()
	for _, id := range tables {
		st := e.tables.Get(id)
		if st == nil {
			return nil, ErrUnknownTable
		}
		announced, err := e.notices.Announce(id, notice.Truncated)
		defer announced()
		if err != nil {
			return nil, err
		}
		stores = append(stores, st)
	}
	return stores, e.tables.Empty(stores, false)
}
