package refill

import (
	"context"
	"errors"
	"fmt"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Until a repair has spread them, imported rows look like deleted rows whose tombstones this node has lost: both are old, and no other
// replica has them. To tell them apart, the node keeps the SSTables of each import in a snapshot until that repair.

// Import identifies an import by its time, in milliseconds. It also has the time of the table's previous import, or 0, so that a missing
// snapshot is noticed.
type Import struct{ At, Previous int64 }

const importTag = "unrepaired-import-%d-after-%d"

// Tag returns the name of the import's snapshot.
func (i Import) Tag() string { return fmt.Sprintf(importTag, i.At, i.Previous) }

// ImportOf is the inverse of Import.Tag. It returns false for the tag of any other snapshot.
func ImportOf(tag string) (i Import, ok bool) {
	_, err := fmt.Sscanf(tag, importTag, &i.At, &i.Previous)
	return i, err == nil && i.Previous < i.At && i.Tag() == tag
}

// errNewImport makes the Filler begin again, because it would take the new rows for deleted ones.
var errNewImport = errors.New("an import has added rows meanwhile")

// imports reads the snapshots of one table's imports.
type imports struct {
	// last is the time of the last import, and unknown that of the last import whose snapshot is missing or damaged. Both may be 0.
	last, unknown int64
	readers       []*sstable.Reader
	files         []importedFile
}

// importedFile is an SSTable of an import.
type importedFile struct {
	Import
	rows *sstable.Projection
}

func openImports(ctx context.Context, keeper *snapshot.Keeper, t *schema.Table, last int64) (*imports, error) {
	m := &imports{last: last, unknown: last}
	if last == 0 {
		return m, nil
	}
	all, err := keeper.List()
	if err != nil {
		return nil, err
	}
	previous := map[int64]int64{}
	for _, s := range all {
		if i, ok := ImportOf(s.Tag); ok && s.ID == t.ID && m.add(ctx, keeper, &s, t, i) == nil {
			previous[i.At] = i.Previous
		}
	}
	for at, kept := previous[last]; kept; at, kept = previous[at] {
		m.unknown = at
	}
	return m, nil
}

// add opens the SSTables of a snapshot. It verifies them, because they may be links to the very files that were damaged.
func (m *imports) add(ctx context.Context, keeper *snapshot.Keeper, s *snapshot.Snapshot, t *schema.Table, i Import) error {
	list, err := keeper.SSTables(s)
	if err != nil {
		return err
	}
	for _, x := range list {
		r, err := keeper.OpenSSTable(s, x.Descriptor, t)
		if err != nil {
			return err
		}
		m.readers = append(m.readers, r)
		p, err := r.Project(t)
		if err = errors.Join(err, r.VerifyUntil(ctx.Err)); err != nil {
			return err
		}
		m.files = append(m.files, importedFile{i, p})
	}
	return nil
}

// close may be called on nil.
func (m *imports) close() {
	for i := 0; m != nil && i < len(m.readers); i++ {
		m.readers[i].Close()
	}
}

// timestamps returns the timestamps that imports have brought into a row since a time in microseconds. An older copy of the node's folder
// still has the snapshots of earlier imports, whose rows may have been spread and deleted since.
func (m *imports) timestamps(since int64, key []byte, clustering [][]byte, static bool) (out []int64, err error) {
	wanted := []row.Slice{}
	if at := (row.Bound{Values: clustering, Inclusive: true}); !static {
		wanted = append(wanted, row.Slice{Start: at, End: at})
	}
	for _, f := range m.files {
		if f.At*1000 < since {
			continue
		}
		p, err := f.rows.Lookup(key, wanted, false)
		switch {
		case err != nil:
			return nil, err
		case p == nil:
		case static:
			out = appendTimestamps(out, p.Static)
		default:
			for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
				out = appendTimestamps(out, u.Row)
			}
			if err := p.Rows.Err(); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}
