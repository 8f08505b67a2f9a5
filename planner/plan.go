package planner

import (
	"cmp"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/cost"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner/function"
)

// Kind is the kind of a plan.
type Kind uint8

// The kinds. KindOther covers transactions, DDL, USE, TRUNCATE and DESCRIBE.
const (
	KindSelect Kind = iota
	KindModification
	KindBatch
	KindOther
)

// Body is the part of a plan that depends on the statement: *SelectPlan, *ModificationPlan, *BatchPlan,
// *TransactionPlan, *SchemaPlan, *UsePlan, *TruncatePlan, *DescribePlan or *AccessPlan.
type Body interface{ planBody() }

// Spec gives the name and type of a result column, a bind marker, or a receiver. Cassandra uses the word receiver for anything that a
// value is assigned to, such as a column, a function's parameter or an element of a collection. Source:
// org.apache.cassandra.cql3.ColumnSpecification.
type Spec struct {
	Keyspace, Table, Name string
	Type                  *types.Type
	// Desc is true if a result column is a clustering column in descending order. Cassandra treats that order as a part of the column's
	// type.
	Desc bool
}

// part returns a Spec with the given name and type for a part of s, such as an element or an argument.
func (s Spec) part(name string, t *types.Type) Spec {
	return Spec{Keyspace: s.Keyspace, Table: s.Table, Name: name, Type: t}
}

// Plan is a statement prepared for a schema. It is immutable, so any number of executions can use it concurrently.
type Plan struct {
	Kind Kind
	Body Body
	// Table is the statement's table, or nil if it has none or several.
	Table *schema.Table
	// Markers describes the bind markers, in the order of the text.
	Markers []Spec
	// PKIndexes holds the indexes of the bind markers that give the partition key, in key order. It is nil unless every column of that key
	// has a marker.
	PKIndexes []uint16
	// Result describes the result columns. It is nil if there are none, or if they are only known after execution.
	Result []Spec
	// ShapeSafe is true if the plan does not depend on the texts of the statement's literals. The plan can then be reused for every
	// statement that differs only in its literals. Env.Literals supplies the literals of each execution.
	ShapeSafe bool
	// Needs lists the permissions that the statement requires.
	Needs []auth.Need
	// CallsUsers is true if the statement calls user-defined functions. Its execution then needs Env.Calls.
	CallsUsers bool
	// Masks is nil unless the statement can reveal a masked column.
	Masks *Masks
	// Timeout is the duration of USING TIMEOUT, or nil.
	Timeout Term
	// SchemaEpoch is the epoch of the schema for which the plan was made.
	SchemaEpoch uint64
}

// InnerTables returns the tables of the statements in a batch or a transaction. A table may appear several times.
func (p *Plan) InnerTables() []*schema.Table {
	switch body := p.Body.(type) {
	case *BatchPlan:
		return sliceutil.Map(body.Statements, func(m *ModificationPlan) *schema.Table { return m.Table })
	case *TransactionPlan:
		return body.Tables
	}
	return nil
}

// PrepareEnv holds the properties of the node that preparation needs.
type PrepareEnv struct {
	// Partitioner determines the type and value of token(); nil means Murmur3.
	Partitioner token.Partitioner
	// Memory is charged for the values that are computed while planning. nil means no limit.
	Memory *ram.Tab
	// UserFunctions allows CREATE FUNCTION.
	UserFunctions bool
	Masking       Masking
	Dialect       cql.Dialect
}

// Prepare plans the statement st. The parameter "keyspace" is the session's current keyspace, or "" if there is none. The parameter
// "markers" holds the name of each bind marker, which is "" for a plain ?. Errors are *cql.Error with Cassandra's text.
func Prepare(snap *schema.Snapshot, keyspace string, st ast.Statement, markers []string, env PrepareEnv) (*Plan, error) {
	if env.Partitioner == nil {
		env.Partitioner = token.Murmur3{}
	}
	s := &scope{snap: snap, keyspace: keyspace, env: env, names: markers, shapeSafe: true}
	s.markers = make([]Spec, len(markers))
	s.targets = make([]string, len(markers))
	var p *Plan
	var err error
	switch st := st.(type) {
	case *ast.Select:
		p, err = s.prepareSelect(st)
	case *ast.ExplainChange:
		return explainChange(Prepare(snap, keyspace, st.Change, markers, env))
	case *ast.Transaction:
		p, err = s.prepareTransaction(st)
	default:
		p, err = s.prepareOther(st)
	}
	if err != nil {
		return nil, err
	}
	if p.Needs, err = s.needs(st, p); err != nil {
		return nil, err
	}
	p.Masks, p.Timeout, p.CallsUsers = s.masks, s.timeout, p.CallsUsers || s.masks.callsUsers()
	for _, f := range s.called {
		p.Needs, p.CallsUsers = append(p.Needs, functionNeed(auth.Execute, f)), true
	}
	p.SchemaEpoch = snap.Epoch
	p.ShapeSafe = s.shapeSafe
	p.Markers = s.markers
	if p.Table != nil {
		p.PKIndexes = s.pkIndexes(p.Table)
	}
	if st, ok := st.(*ast.Select); ok && st.Explain {
		p = s.explaining(p, st.Analyze)
	}
	return p, nil
}

// scope holds the state of preparing one statement.
type scope struct {
	snap     *schema.Snapshot
	keyspace string // keyspace in use, or ""
	env      PrepareEnv
	table    *schema.Table // of the current statement
	names    []string      // names of the markers as written
	markers  []Spec        // set by bind
	targets  []string      // for each marker, the name of the column that it belongs to, even if the marker has its own name
	// resolved caches which function each call refers to.
	resolved map[resolutionKey]resolution
	// called lists the user functions that the statement calls.
	called  []*schema.Function
	masks   *Masks
	timeout Term
	// ranking is the ranking of the current SELECT, or nil. ranksWords says that it has BM25, and is known before it is prepared.
	ranking    *Nearest
	ranksWords bool
	// transaction is nil unless the statement is BEGIN TRANSACTION.
	transaction *transactionScope
	// shapeSafe becomes false if the plan depends on the text of a literal.
	shapeSafe bool
}

// bind records the type and the name of the bind marker m. Both come from the parameter "receiver", which describes the column or function
// parameter that the marker's value is assigned to. A named marker keeps its own name. Source:
// org.apache.cassandra.cql3.VariableSpecifications.add.
func (s *scope) bind(m *ast.Marker, receiver Spec) {
	s.targets[m.Index] = receiver.Name
	if m.Name != "" {
		receiver.Name = m.Name
	}
	s.markers[m.Index] = receiver
}

// pkIndexes returns the indexes of the markers for the partition key of t, in key order, or nil. Source:
// VariableSpecifications.getPartitionKeyBindVariableIndexes.
func (s *scope) pkIndexes(t *schema.Table) []uint16 {
	if len(s.markers) < len(t.PartitionKey) {
		return nil
	}
	at := make([]int, len(t.PartitionKey))
	for i, m := range s.markers {
		if m.Keyspace != t.Keyspace || m.Table != t.Name {
			return nil
		}
		if c := t.ByName[s.targets[i]]; c != nil && c.Kind == schema.PartitionKey {
			at[c.Position] = i + 1
		}
	}
	indexes := make([]uint16, len(at))
	for i, n := range at {
		if n == 0 {
			return nil
		}
		indexes[i] = uint16(n - 1)
	}
	return indexes
}

// tableOf returns the table that the statement names. Source: Schema.validateTable.
func (s *scope) tableOf(n ast.Name) (*schema.Table, error) {
	ks := cmp.Or(n.Keyspace, s.keyspace)
	if ks == "" {
		return nil, cql.Invalidf("No keyspace has been specified. USE a keyspace, or explicitly specify keyspace.tablename")
	}
	k := s.snap.Keyspaces.At(ks)
	if k == nil {
		return nil, cql.Invalidf("keyspace %s does not exist", ks)
	}
	for _, t := range schema.NoteTables {
		if s.env.Dialect == cql.Dialect6 && t.Keyspace == ks && t.Name == n.Name {
			return t, nil
		}
	}
	if t := schema.StatementsTable; t.Keyspace == ks && t.Name == n.Name {
		return t, nil
	}
	t := k.Tables.At(n.Name)
	if t == nil {
		return nil, cql.Invalidf("table %s does not exist", n.Name)
	}
	return t, nil
}

// column returns a column of the statement's table.
func (s *scope) column(name string) (*schema.Column, error) {
	if c := s.table.Visible(name); c != nil {
		return c, nil
	}
	return nil, undefinedColumn(name, s.table)
}

func undefinedColumn(name string, t *schema.Table) error {
	return cql.Invalidf("Undefined column name %s in table %s", types.QuoteIdent(name), types.QuoteIdent(t.Keyspace)+"."+types.QuoteIdent(t.Name))
}

// specOf returns the Spec of a value that is assigned to the column c.
func specOf(c *schema.Column) Spec {
	return Spec{Keyspace: c.Keyspace, Table: c.Table, Name: c.Name, Type: c.Type, Desc: c.Desc}
}

// named returns a Spec for a value that is not a column, and so has a special name such as "in(c)" or "[limit]". The Spec carries the
// keyspace and table of the statement.
func (s *scope) named(name string, t *types.Type) Spec {
	return Spec{Keyspace: s.table.Keyspace, Table: s.table.Name, Name: name, Type: t}
}

// Value is the value of a bind marker. Bytes is nil for null. The bytes belong to the caller, and must stay valid during the execution.
type Value struct {
	Bytes []byte
	Unset bool
}

// Env holds the data of one execution. It is not safe for concurrent use. Plans keep no reference to it.
type Env struct {
	// Literals holds the texts of the statement's literals, in the order in which the statement has them. ast.Literal.Slot is an index
	// into it.
	Literals []string
	// Values holds the bound values by marker index. The caller must check their number.
	Values []Value
	// Now is the time of the request in Unix seconds. Cells that expire by this time count as expired, and new TTLs start at this time.
	Now int64
	// DeletedAt is a lower bound for the deletion time of the request's tombstones, in Unix seconds. It is later than Env.Now if the
	// node's wall clock is behind.
	DeletedAt int64
	// NowMillis is the time for now() and similar functions, in Unix milliseconds. It is constant during an execution.
	NowMillis int64
	// Version is the protocol version of the request.
	Version cql.Version
	// Partitioner computes token(). It must not be nil.
	Partitioner token.Partitioner
	// Functions supplies the node's services to CQL functions, such as the clock and random numbers. It must not be nil.
	Functions *function.Env
	// Calls runs user functions. If it is nil, calls of user functions are refused.
	Calls *function.Calls
	// Overdue, if not nil, returns an error once the request has timed out. Long computations call it regularly.
	Overdue func() error
	// Unmask says that the client sees the stored values of masked columns.
	Unmask bool
	// Unmasked replaces the flag Unmask in a transaction, which may span tables. It lists the tables for which the client may see the
	// stored values of masked columns.
	Unmasked []*schema.Table
	// Referenced holds what a transaction has read, in the order of TransactionPlan.Sources.
	Referenced [][]byte
	// Guard checks the guardrails; nil allows everything.
	Guard *guardrail.Guard
	// Memory is charged for computed values. nil means no limit.
	Memory *ram.Tab
	// Cost, unless nil, learns what the replicas read for the statement.
	Cost cost.Sink
}

// Term is a value that does not depend on a row: a literal, a bind marker, or a call with such arguments. Eval returns the encoded value
// v, which is nil for null. The result "unset" is true for an unset marker. v may share memory with the Env or the plan, so copy v before
// changing it. A Term is immutable, and safe for concurrent use with different Envs.
type Term interface {
	Type() *types.Type
	Eval(env *Env) (v []byte, unset bool, err error)
}
