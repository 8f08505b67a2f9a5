package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser/ast"
)

// TransactionPlan is the body of BEGIN TRANSACTION. Source: org.apache.cassandra.cql3.statements.TransactionStatement of
// 6.0.
type TransactionPlan struct {
	Lets []Let
	// Sources lists the values that the transaction takes from its LET statements. Each is a column of the row that a LET has read.
	Sources []Source
	// The fields Select and Returns determine the transaction's result. With Select, the result is the rows of that SELECT. With Returns,
	// it is one row with the listed values. If neither is set, there are no result rows. The field Result describes the result's columns.
	Select  *Plan
	Returns []*Reference
	Result  []Spec
	If      []Test
	Writes  []*ModificationPlan
	// Tables lists each table of the transaction once. Masks has one entry for each of these tables that has masked columns.
	Tables []*schema.Table
	Masks  []*Masks
}

func (*TransactionPlan) planBody() {}

// Let is a read of at most one row.
type Let struct {
	*Plan
	// ManyRows is nil if the WHERE clause selects a single row. Otherwise the LET must have LIMIT 1, and ManyRows is the error for any
	// other limit.
	ManyRows error
}

// Test is a condition of a transaction. The field Of is the value that it tests. If Condition.Value is nil, the operator OpEQ means IS
// NULL, and OpNEQ means IS NOT NULL.
type Test struct {
	Of *Reference
	Condition
}

// transactionScope holds the state of preparing a transaction.
type transactionScope struct {
	*TransactionPlan
	lets    map[string]int // indexes in Lets
	sources map[Source]int // indexes in Sources
}

// prepareTransaction plans a transaction.
func (s *scope) prepareTransaction(st *ast.Transaction) (*Plan, error) {
	t := &TransactionPlan{}
	s.transaction = &transactionScope{t, map[string]int{}, map[Source]int{}}
	for _, step := range []func(*ast.Transaction) error{s.lets, s.returned, s.tests, s.writes} {
		if err := step(st); err != nil {
			return nil, err
		}
	}
	switch {
	case t.Result == nil && len(t.Writes) == 0:
		return nil, cql.Invalidf("Transaction contains no reads or writes")
	case len(t.If) > 0 && len(t.Writes) == 0:
		return nil, cql.Invalidf("No condition should exist without updates present")
	case s.timeout != nil:
		return nil, cql.Invalidf("USING TIMEOUT must follow BEGIN TRANSACTION. It cannot be set on the statements of a transaction")
	}
	s.table, s.masks = t.Tables[0], nil
	if err := s.useTimeout(st.Timeout); err != nil {
		return nil, err
	}
	return &Plan{Kind: KindOther, Body: t, Result: t.Result, PKIndexes: s.routing(), CallsUsers: slices.ContainsFunc(t.Masks, (*Masks).callsUsers)}, nil
}

// enter switches the scope to the named table and its masks, before the next statement of a transaction is planned. The parameter "what"
// describes that statement and its position, for an error message.
func (s *scope) enter(name ast.Name, what string) (err error) {
	if s.table, err = s.tableOf(name); err != nil {
		return err
	}
	if !s.table.Transactional() {
		return cql.Invalidf("Accord transactions are disabled on table (See transactional_mode in table options); %s", what)
	}
	t := s.transaction
	if !slices.Contains(t.Tables, s.table) {
		t.Tables, s.masks = append(t.Tables, s.table), nil
		if s.beginMasks(); s.masks != nil {
			t.Masks = append(t.Masks, s.masks)
		}
	}
	s.masks = nil
	if i := slices.IndexFunc(t.Masks, func(m *Masks) bool { return m.Table == s.table }); i >= 0 {
		s.masks = t.Masks[i]
	}
	return nil
}

// read plans a SELECT of a transaction.
func (s *scope) read(st ast.Placed[*ast.Select]) (*Plan, *SelectPlan, error) {
	what := "SELECT statement " + st.At()
	if err := s.enter(st.Statement.Table, what); err != nil {
		return nil, nil, err
	}
	p, err := s.prepareSelect(st.Statement)
	if err != nil {
		return nil, nil, err
	}
	p.Masks = s.masks
	body := p.Body.(*SelectPlan)
	switch {
	case len(body.Aggregates) > 0:
		err = cql.Invalidf("No aggregation functions allowed within a transaction; %s", what)
	case len(st.Statement.OrderBy) > 0:
		err = cql.Invalidf("No ORDER BY clause allowed within a transaction; %s", what)
	case body.Group != nil:
		err = cql.Invalidf("No GROUP BY clause allowed within a transaction; %s", what)
	case body.Where.KeyIN() && body.Limit != nil:
		err = cql.Invalidf("Partition key is present in IN clause and there is a LIMIT... this is currently not supported; %s", what)
	case len(st.Statement.Included) > 0:
		err = errIncluded
	}
	return p, body, err
}

func (s *scope) lets(st *ast.Transaction) error {
	t := s.transaction
	for _, l := range st.Lets {
		if _, taken := t.lets[l.Name]; taken {
			return cql.Invalidf("The name '%s' has already been used by a LET assignment.", l.Name)
		}
		p, body, err := s.read(l.Placed)
		if err != nil {
			return err
		}
		let, what := Let{Plan: p}, "LET assignment "+l.Name+" "+l.At()
		if body.Where.KeyRange || body.Where.usesIndex {
			return cql.Invalidf("Range queries are not allowed for reads within a transaction; %s", what)
		}
		if !body.Where.FullClustering() {
			if _, bound := l.Statement.Limit.(*ast.Marker); bound {
				what = "LET assignment " + l.At()
			}
			let.ManyRows = cql.Invalidf("SELECT must specify either all primary key elements or all partition key elements and LIMIT 1. "+
				"In both cases partition key elements must be always specified with equality operators; %s", what)
			if limit, given := body.Limit.(*literalTerm); body.Limit == nil || given && string(limit.value) != "\x00\x00\x00\x01" {
				return let.ManyRows
			}
		}
		t.lets[l.Name], t.Lets = len(t.Lets), append(t.Lets, let)
	}
	return nil
}

// This method plans the SELECT that produces the transaction's result.
func (s *scope) returned(st *ast.Transaction) error {
	t := s.transaction
	for _, e := range st.Returns {
		r, err := s.reference(e)
		switch {
		case err != nil:
			return err
		case r.Column == nil:
			return cql.Invalidf("SELECT references must specify a column.")
		}
		spec := r.spec
		if spec.Name, err = s.resultName(e, r); err != nil {
			return err
		}
		t.Returns, t.Result = append(t.Returns, r), append(t.Result, spec)
	}
	if st.Select == nil {
		return nil
	}
	p, body, err := s.read(*st.Select)
	switch {
	case err != nil:
		return err
	case body.Where.KeyRange:
		return cql.Invalidf("SELECT must specify either all partition key elements. Partition key elements must be always specified "+
			"with equality operators; returning select %s", st.Select.At())
	}
	t.Select, t.Result = p, p.Result
	return nil
}

func (s *scope) tests(st *ast.Transaction) error {
	for _, x := range st.If {
		r, err := s.reference(x.Of)
		if err != nil {
			return err
		}
		r.Masks.noteTested(func(c *schema.Column) bool { return c == r.Column && r.Masks.covers(c) })
		test := Test{r, Condition{Column: r.Column, Access: r.access, Type: r.spec.Type, Op: conditionOps[x.Op]}}
		switch {
		case x.Op == ast.IsNull:
			test.Op = conditionOps[ast.EQ]
		case x.Op == ast.IsNotNull:
			test.Op = conditionOps[ast.NEQ]
		case r.Column == nil:
			return cql.Invalidf("Row reference (%s) can only be used with IS NULL/IS NOT NULL conditions", x.Of.Row)
		case r.ofSet():
			return cql.Invalidf("Element selection not supported for column %s of type set", r.Column.Name)
		default:
			if test.Value, err = s.term(x.Value, r.spec); err != nil {
				return err
			}
		}
		s.transaction.If = append(s.transaction.If, test)
	}
	return nil
}

func (s *scope) writes(st *ast.Transaction) error {
	for _, w := range st.Writes {
		verb, table := verbAndTable(w.Statement)
		what := verb + " statement " + w.At()
		if err := s.enter(table, what); err != nil {
			return err
		}
		m, err := s.modification(w.Statement)
		switch {
		case err != nil:
			return err
		case m.If.Any():
			return cql.Invalidf("Updates within transactions may not specify their own conditions; %s", what)
		case m.Timestamp != nil:
			return cql.Invalidf("Updates within transactions may not specify custom timestamps; %s", what)
		case m.TTL != nil:
			return cql.Invalidf("Updates within transactions may not specify custom ttls; %s", what)
		case m.Refusal != nil:
			return m.Refusal
		}
		computed := map[*schema.Column]bool{}
		for _, o := range slices.Concat(m.Static, m.Regular) {
			if computed[o.Column] {
				return ErrWrittenTwice
			}
			computed[o.Column] = o.Kind == OpCompute
		}
		// A computed write such as c = c + 1 can overflow or violate a constraint, and the error then reveals something about the stored
		// value. So if the column is masked, the write needs the same permission as a comparison with that column.
		s.masks.noteTested(func(c *schema.Column) bool { return computed[c] && s.masks.covers(c) })
		s.transaction.Writes = append(s.transaction.Writes, m)
	}
	return nil
}

// ErrWrittenTwice refuses a transaction in which one write to a column would hide another.
var ErrWrittenTwice = cql.Invalidf("Transaction contains multiple updates to the same key and fields")

func verbAndTable(st ast.Statement) (string, ast.Name) {
	switch st := st.(type) {
	case *ast.Insert:
		return "INSERT", st.Table
	case *ast.Update:
		return "UPDATE", st.Table
	}
	return "DELETE", st.(*ast.Delete).Table
}

// routing returns the indexes of the bind markers by which drivers can route the transaction to a replica. It looks for a partition key
// that consists only of bind markers, and takes the first one. The key of the SELECT is tried first, and then the keys of the writes. Like
// Cassandra, routing returns nil if the transaction's markers belong to several tables.
func (s *scope) routing() []uint16 {
	if slices.ContainsFunc(s.markers, func(m Spec) bool { return m.Keyspace != s.markers[0].Keyspace || m.Table != s.markers[0].Table }) {
		return nil
	}
	var keys [][]Term
	if p := s.transaction.Select; p != nil {
		keys = append(keys, oneEach(p.Body.(*SelectPlan).Where.partition))
	}
	for _, m := range s.transaction.Writes {
		keys = append(keys, m.Key)
	}
	for _, key := range keys {
		var indexes []uint16
		for _, term := range key {
			if m, ok := term.(*markerTerm); ok {
				indexes = append(indexes, uint16(m.index))
			}
		}
		if len(key) > 0 && len(indexes) == len(key) {
			return indexes
		}
	}
	return nil
}

// needs returns the permissions that the transaction's reads and writes require. The operators += and -= on numbers and texts count as
// reads.
func (t *TransactionPlan) needs() (out []auth.Need) {
	read := func(table *schema.Table) {
		out = append(out, auth.Need{Permission: auth.Select, On: readResource(table)})
	}
	for _, l := range t.Lets {
		read(l.Table)
	}
	if t.Select != nil {
		read(t.Select.Table)
	}
	for _, m := range t.Writes {
		if out = m.needs(out); slices.ContainsFunc(slices.Concat(m.Static, m.Regular), func(o Operation) bool { return o.Kind == OpCompute }) {
			read(m.Table)
		}
	}
	return slices.Compact(out)
}
