package schema

import (
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql/types"
)

// A table that uses a feature of storage format 4 is encoded in this order: the byte opPutExtended, the table or view in the older
// encoding, the compact layout, and the table's own note. The mask, the constraints and the note of each column follow.

// extended reports whether t uses a feature that format 4 has added: a compact layout, notes, masks or constraints.
func (t *Table) extended() bool {
	if t.Compact != NotCompact || len(t.Notes) > 0 {
		return true
	}
	for _, list := range [...][]*Column{t.PartitionKey, t.Clustering, t.Static, t.Regular} {
		if slices.ContainsFunc(list, func(c *Column) bool { return c.Mask != nil || len(c.Checks) > 0 }) {
			return true
		}
	}
	return false
}

func appendNote(dst []byte, n Note) []byte {
	return appendString(appendString(dst, n[Comment]), n[Label])
}

func appendExtras(dst []byte, t *Table) []byte {
	dst = appendNote(append(dst, byte(t.Compact)), t.Notes[0])
	for _, c := range t.AllColumns() {
		if dst = types.AppendBool(dst, c.Mask != nil); c.Mask != nil {
			dst = append(appendSignature(dst, c.Mask.Keyspace, c.Mask.Name, c.Mask.Types), c.Mask.Secret[:]...)
			for _, v := range c.Mask.Values {
				dst = appendString(types.AppendBool(dst, v != nil), string(v))
			}
		}
		dst = binary.AppendUvarint(dst, uint64(len(c.Checks)))
		for _, x := range c.Checks {
			dst = appendString(appendString(appendString(dst, string(x.Rule)), x.Op), x.Term)
		}
		dst = appendNote(dst, t.Notes[c.ID])
	}
	return dst
}

func (d *decoder) note() Note { return Note{d.string(), d.string()} }

// extras decodes the compact layout, notes, masks and constraints of the table t, whose other fields were just decoded.
func (d *decoder) extras(t *Table) {
	t.Compact, t.Notes = Compact(d.Byte()), map[ColumnID]Note{}
	note := func(id ColumnID) {
		if n := d.note(); n != (Note{}) {
			t.Notes[id] = n
		}
	}
	note(0)
	for _, c := range t.AllColumns() {
		if d.bool() {
			c.Mask = d.mask()
		}
		for n := d.Count(1); n > 0 && !d.Bad; n-- {
			x := Check{Rule(d.string()), d.string(), d.string()}
			_, known := checkedTypes[x.Rule]
			c.Checks, d.Bad = append(c.Checks, x), d.Bad || !known
		}
		note(c.ID)
	}
	d.Bad = d.Bad || !t.extended() || !t.fitsCompact()
}

func (d *decoder) mask() *Mask {
	m := &Mask{Keyspace: d.string(), Name: d.string(), Types: d.types()}
	copy(m.Secret[:], d.Take(uint64(len(m.Secret))))
	for _, t := range m.Types {
		there, v := d.bool(), []byte(d.string())
		d.Bad = d.Bad || (there && t.Validate(v) != nil) || (!there && len(v) > 0)
		if !there {
			v = nil
		}
		m.Values = append(m.Values, v)
	}
	return m
}
