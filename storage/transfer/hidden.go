package transfer

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// ErrHidden is wrapped by the error for SSTables that were saved before one of their columns was dropped and added again.
var ErrHidden = errors.New("was dropped after these SSTables were written, which would hide its imported values")

// maxSchemaFile limits the size of a snapshot's schema.cql, in bytes.
const maxSchemaFile = 16 << 20

// checkHidden returns an error if a DROP would hide all values that the SSTables in a folder have for a column which exists again. Files
// that were saved after the DROP may have hidden values too, but their own table did not show those either. A later write in any of the
// SSTables reveals such files, and so does the snapshot's schema.cql.
func (tr *Service) checkHidden(t *schema.Table, dir string, found []sstable.Descriptor) error {
	readded := slices.DeleteFunc(slices.Concat(t.Static, t.Regular), func(c *schema.Column) bool { return c.DroppedAt == row.NoTimestamp })
	if len(readded) == 0 {
		return nil
	}
	newest, stored := row.NoTimestamp, map[string]bool{}
	for _, d := range found {
		r, err := sstable.Open(tr.root.FS, dir, d, sstable.OpenOptions{Table: t})
		if err != nil {
			return err
		}
		s := r.Statistics()
		newest = max(newest, s.Stats.MaxTimestamp)
		for _, c := range slices.Concat(s.Header.Static, s.Header.Regular) {
			stored[c.Name] = true
		}
		r.Close()
	}
	described, _ := vfs.ReadFile(tr.root.FS, path.Join(dir, "schema.cql"), maxSchemaFile) // only a snapshot has the file
	for _, c := range readded {
		if stored[c.Name] && newest <= c.DroppedAt && !bytes.Contains(described, fmt.Appendf(nil, " USING TIMESTAMP %d;", c.DroppedAt)) {
			return fmt.Errorf("the column %s %w", c.Name, ErrHidden)
		}
	}
	return nil
}
