package schema

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// Mask is the masking function of a column. A role without the UNMASK permission sees the function's result instead of the column's value.
// A Mask is immutable. Source: org.apache.cassandra.cql3.functions.masking.ColumnMask.
type Mask struct {
	// Keyspace is "system" for a native function.
	Keyspace, Name string
	// The masking function always gets the column's value first. The fields Types and Values describe the function's remaining arguments.
	Types  []*types.Type
	Values [][]byte
	// Secret is the key that encrypts paging states. A paging state holds the primary key of a row, and so could reveal a masked value. No
	// client sees the secret.
	Secret [16]byte
}

// MaskDef is a callback that resolves the MASKED WITH clause of the column c in the schema s.
type MaskDef func(s *Snapshot, c *Column) (*Mask, error)

// NewMask returns a mask with a new secret.
func NewMask(keyspace, name string, argTypes []*types.Type, values [][]byte) *Mask {
	m := &Mask{Keyspace: keyspace, Name: name, Types: argTypes, Values: values}
	_, _ = rand.Read(m.Secret[:]) // never fails
	return m
}

var errMaskingDisabled = cql.Invalidf("Cannot mask columns because dynamic data masking is not enabled. " +
	"You can enable it with the dynamic_data_masking_enabled property on cassandra.yaml")

// String returns the call as DESCRIBE shows it.
func (m *Mask) String() string {
	args := make([]string, len(m.Values))
	for i, v := range m.Values {
		args[i] = string(m.Types[i].AppendCQL(nil, v))
	}
	return fullName(m.Keyspace, m.Name) + "(" + join(args) + ")"
}

// Equal reports whether two masks, which may be nil, make the same call.
func (m *Mask) Equal(o *Mask) bool {
	if m == nil || o == nil {
		return m == o
	}
	return m.Keyspace == o.Keyspace && m.Name == o.Name && slices.EqualFunc(m.Types, o.Types, (*types.Type).Equal) &&
		slices.EqualFunc(m.Values, o.Values, func(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) })
}

// withUDT returns a copy of m that uses u, the new version of a user type. It returns m itself if m does not use that type.
func (m *Mask) withUDT(u *UserType) *Mask {
	if m == nil || !slices.ContainsFunc(m.Types, func(t *types.Type) bool { return t.ReferencesUserType(u.Keyspace, u.Name) }) {
		return m
	}
	n := *m
	n.Types = make([]*types.Type, len(m.Types))
	for i, t := range m.Types {
		n.Types[i] = replaceUDT(t, u)
	}
	return &n
}

// Masked returns the masked columns of t, in the order of SELECT *.
func (t *Table) Masked() (masked []*Column) {
	for _, list := range [...][]*Column{t.PartitionKey, t.Clustering, t.Static, t.Regular} {
		for _, c := range list {
			if c.Mask != nil {
				masked = append(masked, c)
			}
		}
	}
	return masked
}

// tablesMaskedBy returns the names of the tables that use the function f in a mask. As in Cassandra, functions are compared only by name,
// so the mask may use another overload.
func (k *Keyspace) tablesMaskedBy(f *Function) []string {
	return slices.DeleteFunc(k.TableNames(), func(name string) bool {
		t := k.Tables.At(name)
		return t.View != nil || !slices.ContainsFunc(t.Masked(), func(c *Column) bool { return c.Mask.Keyspace == f.Keyspace && c.Mask.Name == f.Name })
	})
}

// mask executes the forms of ALTER TABLE that set or drop a column's mask (MASKED WITH and DROP MASKED).
func (a *alteration) mask() (err error) {
	c := a.old.ByName[a.d.Column]
	if c == nil {
		_, err := missing(a.d.ColumnIf, "Column with name '%s' doesn't exist on table '%s'", a.d.Column, a.d.Name)
		return err
	}
	n := *c
	if n.Mask = nil; a.d.Mask != nil {
		n.Mask, err = a.d.Mask(a.s, c)
	}
	if err == nil && !n.Mask.Equal(c.Mask) {
		a.replace(&n)
	}
	return err
}

func maskRows(k *Keyspace, t *Table) (rows [][][]byte) {
	masked := t.Masked()
	slices.SortFunc(masked, func(a, b *Column) int { return bytes.Compare([]byte(a.Name), []byte(b.Name)) })
	for _, c := range masked {
		m := c.Mask
		nulls, values := types.AppendCount(nil, len(m.Values)), make([]string, len(m.Values))
		for i, v := range m.Values {
			if nulls = types.AppendElement(nulls, boolValue(v == nil)); v != nil {
				values[i] = string(m.Types[i].AppendText(nil, v))
			}
		}
		rows = append(rows, [][]byte{
			[]byte(k.Name), []byte(t.Name), []byte(c.Name), nulls, types.AppendTexts(nil, printEach(m.Types, (*types.Type).String)),
			types.AppendTexts(nil, values), []byte(m.Keyspace), []byte(m.Name),
		})
	}
	return rows
}

// This method sets the masks of t's columns from the rows of Cassandra's system_schema.column_masks.
func (f *fromRecords) masks(t *Table) error {
	for _, r := range f.of("column_masks", t) {
		c := t.ByName[r.text("column_name")]
		if c == nil {
			continue
		}
		var err error
		if c.Mask, err = f.mask(t.Keyspace, r); err != nil {
			return fmt.Errorf("mask of column %s: %w", c.Name, err)
		}
	}
	return nil
}

func (f *fromRecords) mask(keyspace string, r Record) (*Mask, error) {
	var lists [3][]string
	for i, name := range []string{"types", "values", "nulls"} {
		var err error
		if lists[i], err = r.list("function_argument_" + name); err != nil {
			return nil, err
		}
		if len(lists[i]) != len(lists[0]) {
			return nil, fmt.Errorf("%d %s for %d arguments", len(lists[i]), name, len(lists[0]))
		}
	}
	m := NewMask(r.text("function_keyspace"), r.text("function_name"), nil, nil)
	for i, text := range lists[0] {
		var v []byte
		t, err := f.parse(keyspace, text)
		if err == nil && !types.Bool([]byte(lists[2][i])) {
			v, err = t.FromString(lists[1][i])
		}
		if err != nil {
			return nil, err
		}
		m.Types, m.Values = append(m.Types, t), append(m.Values, v)
	}
	return m, nil
}
