package schema

import "github.com/helenusdb/helenus/cql/types"

// Change is a change of the schema that is completely resolved: applied to the same snapshot it always has the same
// result. It is one of *PutKeyspace, *RemoveKeyspace, *PutTable, *PutTables, *RemoveTable, *PutType, *RemoveType,
// *PutFunction, *RemoveFunction, *PutNote.
type Change interface{ change() }

// PutKeyspace creates a keyspace, or changes its replication and keeps its tables and types.
type PutKeyspace struct {
	Name          string
	DurableWrites bool
	Replication   map[string]string
}

// RemoveKeyspace removes a keyspace with its content.
type RemoveKeyspace struct{ Name string }

// PutTable creates or replaces a table or materialized view.
type PutTable struct{ Table *Table }

// PutTables replaces one or more tables of a keyspace that change together: a table and its views.
type PutTables struct{ Tables []*Table }

// RemoveTable removes a table with its indexes.
type RemoveTable struct{ Keyspace, Name string }

// PutType creates or replaces a user type. It also updates the tables and types that use it.
type PutType struct{ Type *UserType }

// RemoveType removes a user type.
type RemoveType struct{ Keyspace, Name string }

// PutFunction creates or replaces a user function or aggregate.
type PutFunction struct{ Function *Function }

// RemoveFunction removes a user function or aggregate.
type RemoveFunction struct {
	Keyspace, Name string
	Args           []*types.Type
}

// PutNote replaces the comment and the security label of a keyspace, a user type or a field. Notes on tables and columns are stored in the
// Table instead.
type PutNote struct {
	Keyspace string
	Of       Subject
	Note     Note
}

func (*PutNote) change()        {}
func (*PutFunction) change()    {}
func (*RemoveFunction) change() {}
func (*PutKeyspace) change()    {}
func (*RemoveKeyspace) change() {}
func (*PutTable) change()       {}
func (*PutTables) change()      {}
func (*RemoveTable) change()    {}
func (*PutType) change()        {}
func (*RemoveType) change()     {}
