package planner

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// Verb is the kind of a modification.
type Verb uint8

// The kinds of modifications.
const (
	Insert Verb = iota
	Update
	Delete
)

// ModificationPlan is the body of INSERT, UPDATE and DELETE.
// Source: org.apache.cassandra.cql3.statements.ModificationStatement.
type ModificationPlan struct {
	Verb  Verb
	Table *schema.Table
	Where *Restrictions
	// Key and Row hold the partition key and the clustering key, with one term per column. They are set if WHERE gives each key column a
	// single value, as in most statements. Otherwise they are nil, and the field Where determines the partitions and rows.
	Key, Row []Term
	// Static and Regular hold the operations on static columns and on regular columns, each sorted by column id. A DELETE without
	// operations deletes whole rows.
	Static, Regular []Operation
	// Timestamp (in microseconds) and TTL (in seconds) come from the USING clause. Each is nil if the clause does not give it.
	Timestamp, TTL Term
	// UpdatesRows says that the statement writes rows, not only the static row.
	UpdatesRows bool
	// JSON is set for INSERT JSON. The terms in Key, Row, Static and Regular must then be evaluated in the Env that JSON.Bind returns.
	JSON *JSONInsert
	If   Conditions
	// Masks applies to the values that a conditional statement returns. It may be nil.
	Masks *Masks
	// Constraints is nil if the table has none.
	Constraints Constraints
	// Refusal is an error that is deferred until execution. If it is not nil, the statement can be prepared, but executing it returns this
	// error.
	Refusal error
	// Forgets is true if the statement modifies a virtual table that shows cached roles or permissions. Such a statement writes nothing,
	// but makes the node read the roles again.
	Forgets bool
}

func (*ModificationPlan) planBody() {}

// Rows reports whether the statement deletes whole rows, ranges or partitions.
func (m *ModificationPlan) Rows() bool {
	return m.Verb == Delete && len(m.Static) == 0 && len(m.Regular) == 0
}

// Serial reports whether the statement needs consensus among the replicas. It does if it has conditions, or if its table is transactional.
func (m *ModificationPlan) Serial() bool { return m.If.Any() || m.Table.Transactional() }

// NeedsRead reports whether an operation depends on stored data.
func (m *ModificationPlan) NeedsRead() bool {
	needs := func(o Operation) bool { return o.NeedsRead() }
	return slices.ContainsFunc(m.Static, needs) || slices.ContainsFunc(m.Regular, needs)
}

// AddsElements reports whether the statement may write to a list that is not frozen, whose new elements need paths.
func (m *ModificationPlan) AddsElements() bool {
	adds := func(o Operation) bool { return o.Column.Type.Kind == types.List && o.Column.Type.IsMultiCell() }
	return slices.ContainsFunc(m.Static, adds) || slices.ContainsFunc(m.Regular, adds)
}

// prepareModification plans INSERT, UPDATE, DELETE and BATCH.
func (s *scope) prepareModification(st ast.Statement) (*Plan, error) {
	if b, ok := st.(*ast.Batch); ok {
		return s.prepareBatch(b)
	}
	m, err := s.modification(st)
	if err != nil {
		return nil, err
	}
	return &Plan{Kind: KindModification, Body: m, Table: m.Table}, m.validate()
}

// modification plans one INSERT, UPDATE or DELETE. Its steps are in the order in which Cassandra detects errors.
func (s *scope) modification(st ast.Statement) (*ModificationPlan, error) {
	m := &ModificationPlan{}
	var using ast.Using
	var name ast.Name
	switch st := st.(type) {
	case *ast.Insert:
		m.Verb, name, using = Insert, st.Table, st.Using
	case *ast.Update:
		m.Verb, name, using = Update, st.Table, st.Using
	case *ast.Delete:
		m.Verb, name, using = Delete, st.Table, st.Using
	default:
		return nil, cql.Invalidf("Invalid statement in batch: only UPDATE, INSERT and DELETE statements are allowed.")
	}
	var err error
	if m.Table, err = s.tableOf(name); err != nil {
		return nil, err
	}
	if m.Table.View != nil {
		return nil, cql.Invalidf("Cannot directly modify a materialized view")
	}
	s.table = m.Table
	if err := s.using(m, using); err != nil {
		return nil, err
	}
	switch st := st.(type) {
	case *ast.Insert:
		m.If.NotExists = st.IfNotExists
		err = s.insert(m, st)
	case *ast.Update:
		m.If.Exists = st.IfExists
		if err = s.conditions(m, st.If); err == nil {
			err = s.update(m, st)
		}
	case *ast.Delete:
		m.If.Exists = st.IfExists
		if err = s.conditions(m, st.If); err == nil {
			err = s.delete(m, st)
		}
	}
	if err != nil {
		return nil, err
	}
	return m, s.finish(m)
}

// finish makes the checks that all modifications have in common, and determines how to execute the statement. Source:
// the constructor of ModificationStatement, and its validate.
func (s *scope) finish(m *ModificationPlan) error {
	if m.If.Any() {
		switch {
		case m.Table.Counter:
			return cql.Invalidf("Conditional updates are not supported on counter tables")
		case m.Timestamp != nil:
			return cql.Invalidf("Cannot provide custom timestamp for conditional updates")
		}
	}
	switch {
	case remembersRoles(m.Table) && m.Verb == Delete:
		m.Forgets = true
	case remembersRoles(m.Table):
		m.Refusal = cql.Invalidf("Column modification is not supported by table %s.%s", m.Table.Keyspace, m.Table.Name)
	case m.Table.Virtual:
		m.Refusal = cql.Invalidf("Modification is not supported by table %s.%s", m.Table.Keyspace, m.Table.Name)
	case m.Table.Keyspace == "system" || m.Table.Keyspace == "system_schema":
		// Deviation: Cassandra allows writing to its own tables, and then fails.
		m.Refusal = cql.Unauthorizedf("%s keyspace is not user-modifiable.", m.Table.Keyspace)
	}
	m.direct()
	m.compact()
	if err := m.constrain(); err != nil {
		return err
	}
	if m.If.Any() && s.env.Masking != MaskingOff {
		s.beginMasks()
		m.Masks = s.masks
		m.Masks.noteTested(func(c *schema.Column) bool {
			// A write such as c = c + 1 can overflow, which reveals something about the stored value as a condition does.
			computes := func(o Operation) bool { return o.Kind == OpCompute && o.Column == c }
			return m.Where.restricts(c) || slices.ContainsFunc(m.If.Columns, func(x Condition) bool { return x.Column == c }) ||
				slices.ContainsFunc(slices.Concat(m.Static, m.Regular), computes)
		})
	}
	byColumn := func(a, b Operation) int { return int(a.Column.ID) - int(b.Column.ID) }
	slices.SortStableFunc(m.Static, byColumn)
	slices.SortStableFunc(m.Regular, byColumn)
	m.UpdatesRows = len(m.Table.Clustering) == 0 || m.Where.HasClustering()
	if m.Where.token == nil {
		m.Key = oneEach(m.Where.partition)
	}
	m.Row = oneEach(m.Where.clustering)
	return nil
}

// This method completes a write to a dense COMPACT STORAGE table. Such a table has no row markers, so every row needs a cell in the
// table's one regular column. If that column is hidden, the method adds an empty cell. If the user has declared the column and the
// statement does not write it, the statement fails at execution.
func (m *ModificationPlan) compact() {
	if !m.Table.Compact.IsDense() || m.Verb == Delete || len(m.Regular) > 0 {
		return
	}
	if c := m.Table.Regular[0]; m.Table.Hidden(c) {
		m.put(setTo(c, emptyTerm{}))
	} else {
		m.Refusal = cql.Invalidf("Column %s is mandatory for this COMPACT STORAGE table", c.Name)
	}
}

// emptyTerm is the value of the hidden column of a dense table.
type emptyTerm struct{}

func (emptyTerm) Type() *types.Type               { return types.TEmpty }
func (emptyTerm) Eval(*Env) ([]byte, bool, error) { return []byte{}, false, nil }

// remembersRoles reports whether a virtual table shows cached roles or permissions.
func remembersRoles(t *schema.Table) bool {
	return t != nil && t.Virtual && strings.HasSuffix(t.Name, "_cache_keys")
}

// validate makes the checks that run only after the whole statement or batch is prepared. Source: ModificationStatement.validate.
func (m *ModificationPlan) validate() error {
	t := m.Table
	switch {
	case t.Counter && m.Timestamp != nil:
		return cql.Invalidf("Cannot provide custom timestamp for counter updates")
	case t.Counter && m.TTL != nil:
		return cql.Invalidf("Cannot provide custom TTL for counter updates")
	case t.Virtual && m.Timestamp != nil:
		return cql.Invalidf("Custom timestamp is not supported by virtual tables")
	case t.Virtual && m.TTL != nil:
		return cql.Invalidf("Expiring columns are not supported by virtual tables")
	case t.Virtual && m.If.Any():
		return cql.Invalidf("Conditional updates are not supported by virtual tables")
	}
	return nil
}

// oneEach returns the value of each restriction, if every restriction in the list is an equality on a single column. Otherwise it returns
// nil.
func oneEach(list []*restriction) []Term {
	terms := make([]Term, len(list))
	for i, x := range list {
		if x == nil || x.kind != isEQ || x.multi || len(x.values) != 1 || x.values[0].whole != nil {
			return nil
		}
		terms[i] = x.values[0].items[0]
	}
	return terms
}

// using prepares USING TIMESTAMP, TTL and TIMEOUT. Source: org.apache.cassandra.cql3.Attributes.Raw.
func (s *scope) using(m *ModificationPlan, u ast.Using) (err error) {
	if u.Timestamp != nil {
		if m.Timestamp, err = s.term(u.Timestamp, s.named("[timestamp]", types.TBigint)); err != nil {
			return err
		}
	}
	if u.TTL != nil {
		if m.TTL, err = s.term(u.TTL, s.named("[ttl]", types.TInt)); err != nil {
			return err
		}
	}
	return s.useTimeout(u.Timeout)
}

// insert prepares INSERT ... VALUES and INSERT JSON.
func (s *scope) insert(m *ModificationPlan, st *ast.Insert) error {
	if m.Table.Counter {
		return cql.Invalidf("INSERT statements are not allowed on counter tables, use UPDATE instead")
	}
	if st.JSON != nil {
		return s.insertJSON(m, st)
	}
	if len(st.Columns) != len(st.Values) {
		return cql.Invalidf("Unmatched column names/values")
	}
	for i, name := range st.Columns {
		if slices.Contains(st.Columns[:i], name) {
			return cql.Invalidf("The column names contains duplicates")
		}
	}
	var where []ast.Relation
	clustering := false
	for i, name := range st.Columns {
		c, err := s.column(name)
		if err != nil {
			return err
		}
		if r, ok := st.Values[i].(*ast.Reference); ok && c.IsPrimaryKey() {
			return cql.Invalidf("Value reference %s cannot be used to insert PRIMARY KEY column %s", termText(r), c.Name)
		}
		if c.IsPrimaryKey() {
			clustering = clustering || c.Kind == schema.Clustering
			where = append(where, ast.Relation{Columns: []string{name}, Op: ast.EQ, Value: st.Values[i]})
			continue
		}
		o, err := s.setColumn(st.Values[i], c)
		if err != nil {
			return err
		}
		m.put(o)
	}
	var err error
	m.Where, err = s.where(whereInsert, where, whereOptions{onlyStatics: !clustering && m.onlyStatics()})
	return err
}

// put adds an operation.
func (m *ModificationPlan) put(o Operation) {
	if o.Column.Kind == schema.Static {
		m.Static = append(m.Static, o)
	} else {
		m.Regular = append(m.Regular, o)
	}
}

// onlyStatics reports whether the statement only changes and tests static columns. Source:
// ModificationStatement.appliesOnlyToStaticColumns.
func (m *ModificationPlan) onlyStatics() bool {
	if m.Rows() {
		return false
	}
	statics := len(m.Static) > 0
	for i := range m.If.Columns {
		if m.If.Columns[i].Column.Kind != schema.Static {
			return false
		}
		statics = true
	}
	return statics && len(m.Regular) == 0
}

// update prepares UPDATE. Source: UpdateStatement.ParsedUpdate.
func (s *scope) update(m *ModificationPlan, st *ast.Update) error {
	for i, a := range st.Set {
		if slices.ContainsFunc(st.Set[:i], func(b ast.Assignment) bool { return a.Field != "" && a.Field == b.Field && a.Column == b.Column }) {
			return cql.Syntaxf("Multiple incompatible setting of column %s", a.Column)
		}
	}
	for i := range st.Set {
		a := &st.Set[i]
		c, err := s.column(a.Column)
		if err != nil {
			return err
		}
		if c.IsPrimaryKey() {
			return cql.Invalidf("PRIMARY KEY part %s found in SET part", c.Name)
		}
		o, err := s.assignment(a, c, m.If.Any() || s.transaction != nil)
		if err != nil {
			return err
		}
		m.put(o)
	}
	var err error
	m.Where, err = s.where(whereUpdate, st.Where, whereOptions{onlyStatics: m.onlyStatics()})
	return err
}

// delete prepares DELETE. Source: DeleteStatement.Parsed.
func (s *scope) delete(m *ModificationPlan, st *ast.Delete) error {
	for i := range st.Columns {
		a := &st.Columns[i]
		c, err := s.column(a.Column)
		if err != nil {
			return err
		}
		if c.IsPrimaryKey() {
			return cql.Invalidf("Invalid identifier %s for deletion (should not be a PRIMARY KEY part)", c.Name)
		}
		o, err := s.deletion(a, c)
		if err != nil {
			return err
		}
		m.put(o)
	}
	var err error
	if m.Where, err = s.where(whereDelete, st.Where, whereOptions{onlyStatics: m.onlyStatics()}); err != nil {
		return err
	}
	if m.If.Any() && !m.Where.FullClustering() {
		// A conditional delete must specify a single row, or only change and test static columns.
		const must = "DELETE statements must restrict all PRIMARY KEY columns with equality relations in order to "
		if len(m.Regular) > 0 || m.Rows() {
			return cql.Invalidf(must + "delete non static columns")
		}
		for i := range m.If.Columns {
			if m.If.Columns[i].Column.Kind != schema.Static {
				return cql.Invalidf(must + "use IF condition on non static columns")
			}
		}
	}
	return nil
}
