package sstable

import (
	"cmp"
	"fmt"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// VerifyValues checks each clustering value and each cell against the type that the SSTable records for its column. It calls the callback
// "stop" for each partition and row, and returns that callback's error at once. An invalid value does not count as ErrCorrupt, because the
// file is as it was written, and replacing it would repair nothing.
func (r *Reader) VerifyValues(stop func() error) error {
	self := r.Self()
	src := self.Stream(All())
	defer src.Close()
	for p := src.Next(); p != nil; p = src.Next() {
		err := stop()
		if err == nil && p.Static != nil {
			err = checkValues(self.Table(), p.Key, p.Static)
		}
		for err == nil {
			u := p.Rows.Next()
			if u == nil {
				break
			}
			if err = stop(); err == nil && u.Row != nil {
				err = checkValues(self.Table(), p.Key, u.Row)
			}
		}
		if err = cmp.Or(err, p.Rows.Err()); err != nil {
			return err
		}
	}
	return src.Err()
}

// checkValues checks one row of the partition with the given key.
func checkValues(t *schema.Table, key []byte, r *row.Row) error {
	invalid := func(c *schema.Column, err error) error {
		return fmt.Errorf("the partition 0x%x has an invalid value in the column %s: %s", key[:min(len(key), 64)], c.Name, err.Error())
	}
	for i, v := range r.Clustering {
		if err := t.Clustering[i].Type.ValidateStored(v); err != nil {
			return invalid(t.Clustering[i], err)
		}
	}
	for i := range r.Cells {
		if c := t.ByID[r.Cells[i].Column]; c != nil {
			if err := c.Type.ValidateCell(r.Cells[i].Path, r.Cells[i].Value); err != nil {
				return invalid(c, err)
			}
		}
	}
	return nil
}
