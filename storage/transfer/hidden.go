package transfer

import (
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// ErrHidden is wrapped by the error for SSTables that were saved before one of their columns was dropped and added again.
var ErrHidden = errors.New("was dropped after these SSTables were written, which would hide its imported values")

// checkHidden returns an error if a DROP would hide the values that the SSTables in a folder have for a column which exists again.
func (tr *Service) checkHidden(t *schema.Table, dir string, found []sstable.Descriptor) error {
	readded := slices.DeleteFunc(slices.Concat(t.Static, t.Regular), func(c *schema.Column) bool { return c.DroppedAt == row.NoTimestamp })
	if len(readded) == 0 {
		return nil
	}
	var readers []*sstable.Reader
	for _, d := range found {
		r, err := sstable.Open(tr.root.FS, dir, d, sstable.OpenOptions{Table: t})
		if err != nil {
			return err
		}
		defer r.Close()
		readers = append(readers, r)
	}
	for _, c := range readded {
		if sstable.HiddenByDrop(readers, c.Name, c.DroppedAt) {
			return fmt.Errorf("the column %s %w", c.Name, ErrHidden)
		}
	}
	return nil
}
