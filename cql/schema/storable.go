package schema

import (
	"errors"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// maxStored limits the size of the encoded schema, in bytes. The limit is checked when a user type changes. It is needed because the
// metadata log stores the whole schema in one record.
const maxStored = 32 << 20

// CheckStorable returns an error for the client if the change c, or the schema that results from it, could not be stored and read back.
// The result must be checked too, because even a small ALTER TYPE changes every type and table that contains the altered type.
func CheckStorable(s *Snapshot, c Change) error {
	if err := checkEarlyIndexes(c); err != nil {
		return err
	}
	if _, err := DecodeChange(AppendChange(nil, c)); errors.Is(err, errTooDeep) {
		return cql.Invalidf("Types may not be nested more than %d deep", maxTypeDepth)
	} else if err != nil {
		return cql.Invalidf("The change cannot be stored: %v", err)
	}
	put, ok := c.(*PutType)
	if !ok || s.Keyspaces.At(put.Type.Keyspace) == nil || s.Keyspaces.At(put.Type.Keyspace).Types[put.Type.Name] == nil {
		return nil
	}
	next, err := Apply(s, c)
	if err != nil {
		return err
	}
	changes := next.Keyspaces.At(put.Type.Keyspace).restChanges()
	changes = sliceutil.Append(changes, next.usersOf(put.Type), func(t *Table) Change { return &PutTable{t} })
	for _, x := range changes {
		for _, t := range typesOf(x) {
			if t.ReferencesUserType(put.Type.Keyspace, put.Type.Name) && depthOf(t) > maxTypeDepth {
				return cql.Invalidf("Types may not be nested more than %d deep, and %s would be", maxTypeDepth, qualified(t))
			}
		}
	}
	if next.digest.bytes > maxStored {
		return cql.Invalidf("The types of all tables would take more than %d MiB in the schema", maxStored>>20)
	}
	return nil
}

// typesOf returns the types that the encoding of a change holds.
func typesOf(c Change) (all []*types.Type) {
	switch c := c.(type) {
	case *PutType:
		all = append(all, c.Type)
	case *PutFunction:
		all = c.Function.allTypes()
	case *RemoveFunction:
		all = c.Args
	case *PutTables:
		for _, t := range c.Tables {
			all = append(all, typesOf(&PutTable{t})...)
		}
	case *PutTable:
		for _, column := range c.Table.AllColumns() {
			if all = append(all, column.Type); column.Mask != nil {
				all = append(all, column.Mask.Types...)
			}
		}
		for _, dropped := range []map[string]DroppedColumn{c.Table.Dropped, c.Table.Readded} {
			for _, name := range sortedKeys(dropped) {
				all = append(all, dropped[name].Column.Type)
			}
		}
	}
	return all
}

// depthOf returns how many levels of types are inside t.
func depthOf(t *types.Type) (depth int) {
	for _, e := range t.Elems {
		depth = max(depth, depthOf(e)+1)
	}
	return depth
}

// checkEarlyIndexes refuses what needs format 13 beside an index whose analyzer means STANDARD only because it was stored in an early
// format. In the later format, the index would be searched for other words than it holds.
func checkEarlyIndexes(c Change) error {
	var tables []*Table
	switch c := c.(type) {
	case *PutTable:
		tables = []*Table{c.Table}
	case *PutTables:
		tables = c.Tables
	}
	if FormatOf(c) < columnFormat {
		return nil
	}
	for _, t := range tables {
		for _, x := range t.Indexes {
			later := Index{Options: x.Options}
			if texts, _, err := later.chains(); x.early && !x.hasChain() && (texts != nil || err != nil) {
				return cql.Invalidf("Index %s was made by an earlier version, which ignored its analyzer. Drop it and create it again first", x.Name)
			}
		}
	}
	return nil
}
