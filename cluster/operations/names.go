package operations

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Schemer gives access to the schema. It is embedded in each interface whose admin operations take table names.
type Schemer interface {
	// Schema returns the current schema.
	Schema() *schema.Snapshot
}

// Names selects the tables for a verb: all tables, all in one keyspace, or the listed ones.
type Names struct {
	Keyspace string   `json:"keyspace,omitempty"`
	Tables   []string `json:"tables,omitempty"`
}

// Selected returns the names. The arguments of a verb have this method if they embed Names.
func (n Names) Selected() Names { return n }

// UnknownTable is the format of the error message for a table that does not exist.
const UnknownTable = "Unknown keyspace/cf pair (%s.%s)"

// Find returns the tables that n selects, without virtual tables. If the tables were listed by name, they keep that order.
// Otherwise they are sorted by keyspace and name. The callback "missing" builds the error for a table that does not exist.
func (n *Names) Find(s *schema.Snapshot, missing func(format string, args ...any) error) ([]*schema.Table, error) {
	if n.Keyspace == "" {
		var out []*schema.Table
		for _, ks := range slices.Sorted(s.Keyspaces.Keys()) {
			out = append(out, StoredTables(s.Keyspaces.At(ks))...)
		}
		return out, nil
	}
	ks := s.Keyspaces.At(n.Keyspace)
	if ks == nil {
		return nil, Argument("Keyspace [%s] does not exist.", n.Keyspace)
	}
	if len(n.Tables) == 0 {
		return StoredTables(ks), nil
	}
	var out []*schema.Table
	for _, name := range n.Tables {
		t := ks.Tables.At(name)
		if t == nil {
			return nil, missing(UnknownTable, n.Keyspace, name)
		}
		if !t.Virtual && !slices.Contains(out, t) {
			out = append(out, t)
		}
	}
	return out, nil
}

// Indexed gives access to the schema, and to the hidden tables of classic indexes.
type Indexed interface {
	Schemer
	// IndexTables returns the hidden tables of a table's classic indexes. Each has the name table.index.
	IndexTables(t *schema.Table) []*schema.Table
}

// WithIndexes returns the tables that n selects, each followed by the tables of its classic indexes. The name table.index selects one index.
func (n *Names) WithIndexes(node Indexed) (out []*schema.Table, err error) {
	bases := Names{Keyspace: n.Keyspace, Tables: sliceutil.Map(n.Tables, func(name string) string {
		base, _, _ := strings.Cut(name, ".")
		return base
	})}
	tables, err := bases.Find(node.Schema(), Refused)
	if err != nil {
		return nil, err
	}
	for _, base := range tables {
		whole := len(n.Tables) == 0 || n.Keyspace == "" || slices.Contains(n.Tables, base.Name)
		for _, t := range append([]*schema.Table{base}, node.IndexTables(base)...) {
			if whole || slices.Contains(n.Tables, t.Name) {
				out = append(out, t)
			}
		}
	}
	for _, name := range n.Tables {
		if strings.Contains(name, ".") && !slices.ContainsFunc(out, func(t *schema.Table) bool { return t.Name == name }) {
			return nil, Refused(UnknownTable, n.Keyspace, name)
		}
	}
	return out, nil
}

// StoredTables returns a keyspace's tables, sorted by name. It leaves out virtual tables, which store no data.
func StoredTables(ks *schema.Keyspace) []*schema.Table {
	var out []*schema.Table
	for _, name := range slices.Sorted(ks.Tables.Keys()) {
		if t := ks.Tables.At(name); !t.Virtual {
			out = append(out, t)
		}
	}
	return out
}
