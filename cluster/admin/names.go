package admin

import (
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// TableArguments name one table.
type TableArguments struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
}

// This method returns the table that the arguments name, or an error if the table does not exist or is virtual.
func (a *TableArguments) one(s *schema.Snapshot) (*schema.Table, error) {
	tables, err := (&operations.Names{Keyspace: a.Keyspace, Tables: []string{a.Table}}).Find(s, operations.Failed)
	if err != nil {
		return nil, err
	}
	if len(tables) == 0 || a.Keyspace == "" { // a virtual table has no files
		return nil, operations.Failed(operations.UnknownTable, a.Keyspace, a.Table)
	}
	return tables[0], nil
}

// storedTable returns the table that the arguments name.
func (a *TableArguments) storedTable(n operations.Schemer) (*schema.Table, error) {
	if t := n.Schema().Table(a.Keyspace, a.Table); t != nil && !t.Virtual {
		return t, nil
	}
	return nil, operations.Argument(operations.UnknownTable, a.Keyspace, a.Table)
}
