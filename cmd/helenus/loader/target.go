package loader

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/transfer"
)

// target maps the columns of the SSTables to the columns of the cluster's table. Names are quoted.
type target struct {
	// table is the table as the SSTables define it.
	table *schema.Table
	name  string
	keys  []string // the primary key
	// This map gives the quoted name of each column, by the column's id. Columns that are not loaded have no entry.
	names map[schema.ColumnID]string
}

// plainType normalizes the name of a type. It removes the parts that an SSTable's header and system_schema spell differently.
var plainType = strings.NewReplacer("frozen<", "", ">", "", " ", "", `"`, "")

// matchTable reads the cluster's table, and checks that it can take the rows.
func matchTable(s *session, t *schema.Table, o *Options) (*target, error) {
	to := &target{table: t, name: cql.QuoteIdent(o.Keyspace) + "." + cql.QuoteIdent(o.Table), names: map[schema.ColumnID]string{}}
	res, err := s.run("SELECT column_name, kind, position, type FROM system_schema.columns WHERE keyspace_name = ? AND table_name = ?",
		[][]byte{[]byte(o.Keyspace), []byte(o.Table)}, row.NoTimestamp, true)
	if err != nil {
		return nil, err
	}
	if len(res.Rows) == 0 || len(res.Columns) != 4 {
		return nil, fmt.Errorf("the cluster has no table %s: create it, or give --target-keyspace and --target-table", to.name)
	}
	for _, r := range res.Rows {
		name, kind, typ := string(r[0]), string(r[1]), string(r[3])
		c := t.ByName[name]
		if keys, ok := map[string][]*schema.Column{"partition_key": t.PartitionKey, "clustering": t.Clustering}[kind]; ok {
			if len(r[2]) != 4 || binary.BigEndian.Uint32(r[2]) >= uint32(len(keys)) {
				return nil, fmt.Errorf("the primary key of %s has a column %s, which the SSTables lack", to.name, name)
			}
			c = keys[binary.BigEndian.Uint32(r[2])]
		}
		if c == nil {
			continue
		}
		if c.Kind.String() != kind || plainType.Replace(c.Type.String()) != plainType.Replace(typ) && typ != "blob" {
			return nil, fmt.Errorf("column %s is %s %s in %s, but %v %v in the SSTables", name, kind, typ, to.name, c.Kind, c.Type)
		}
		to.names[c.ID] = cql.QuoteIdent(name)
	}
	for _, c := range t.AllColumns() {
		switch name := to.names[c.ID]; {
		case c.IsPrimaryKey() && name == "":
			return nil, fmt.Errorf("the primary key of %s has fewer columns than that of the SSTables", to.name)
		case c.IsPrimaryKey():
			to.keys = append(to.keys, name)
		case name == "" && !o.SkipMissing:
			return nil, fmt.Errorf("%s has no column %q: add it, or give --skip-missing-columns", to.name, c.Name)
		}
	}
	return to, to.checkUserTypes(s)
}

// checkUserTypes returns an error if the cluster would read a value of a user type with other fields than it was written with.
func (t *target) checkUserTypes(s *session) error {
	for _, c := range t.table.AllColumns() {
		name := t.names[c.ID]
		if name == "" || c.Type.FirstUserType() == nil {
			continue
		}
		prepared, _, err := s.Prepare(s.ctx, "SELECT "+name+" FROM "+t.name)
		if err != nil {
			return err
		}
		if prepared.Result == nil || len(prepared.Result.Columns) != 1 {
			return fmt.Errorf("the cluster does not describe column %s of %s", name, t.name)
		}
		to := prepared.Result.Columns[0].Type
		err = checkValues(to, c.Type)
		if err == nil && c.Kind == schema.PartitionKey {
			err = transfer.CheckKeyType(to, c.Type)
		}
		if err != nil {
			return fmt.Errorf("column %s of %s does not fit the SSTables: %w", name, t.name, err)
		}
	}
	return nil
}

// checkValues returns an error unless a column of the type "to" can take the values of a stored type. The fields of a user type that is
// not frozen are written by their names, so their order does not matter, and the cluster itself refuses an unknown one.
func checkValues(to, stored *types.Type) error {
	if stored.Kind == types.UDT && stored.IsMultiCell() {
		for i, field := range stored.Fields {
			if at := slices.Index(to.Fields, field); at >= 0 {
				if err := checkValues(to.Elems[at], stored.Elems[i].Freeze()); err != nil {
					return fmt.Errorf("field %s: %w", field, err)
				}
			}
		}
		return nil
	}
	if err := to.CheckStoredFields(stored); err != nil {
		return err
	}
	// The protocol does not say which types are frozen, and the keyspaces may differ.
	if !schema.MovedType(to, "").Freeze().IsValueCompatibleWith(schema.MovedType(stored, "").Freeze()) {
		return fmt.Errorf("the values have the type %s, and not %s", stored.JavaName(), to.JavaName())
	}
	return nil
}

// clause is a list of relations or assignments with their values.
type clause struct {
	terms  []string
	values [][]byte
}

// This method returns the clause with one more term. It copies the value.
func (c clause) with(term string, value []byte) clause {
	return clause{append(c.terms, term), append(c.values, bytes.Clone(value))}
}

func (c clause) asWhere() string { return " WHERE " + strings.Join(c.terms, " AND ") }

// This method returns a WHERE clause that selects rows of one partition: the rows whose clustering key begins with the values in "prefix".
func (t *target) where(key []byte, prefix [][]byte) clause {
	return t.rowsOf(key, request.Prefix(t.table, prefix))
}

// rowsOf returns a WHERE clause that selects rows of one partition: the rows that satisfy the given relations.
func (t *target) rowsOf(key []byte, relations []request.Filter) (w clause) {
	for i := range t.table.PartitionKey {
		w = w.with(t.keys[i]+" = ?", request.KeyComponent(t.table, key, i))
	}
	for _, f := range relations {
		w = w.with(t.names[f.Column.ID]+" "+f.Op.String()+" ?", f.Value)
	}
	return w
}
