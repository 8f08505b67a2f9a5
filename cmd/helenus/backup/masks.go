package backup

import "github.com/helenusdb/helenus/cql/schema"

// addMasks gives a new copy of a table the masks that its original has today, because a grant on the keyspace also covers the copy. The
// original is nil if it was dropped.
func addMasks(t, original *schema.Table) {
	if original == nil {
		return
	}
	for _, live := range original.Masked() {
		for _, c := range t.AllColumns() {
			// A column of the key may have been renamed.
			isSame := c.Name == live.Name || (live.IsPrimaryKey() && c.Kind == live.Kind && c.Position == live.Position)
			if m := live.Mask; isSame && c.Type.String() == live.Type.String() {
				c.Mask = schema.NewMask(m.Keyspace, m.Name, m.Types, m.Values)
			}
		}
	}
}
