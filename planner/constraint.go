package planner

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner/function"
)

// Constraints maps a column to the tests that a value must pass before a statement may write it to that column.
type Constraints map[schema.ColumnID][]valueTest

type valueTest func(v []byte, env *Env) error

const violated = "Column value does not satisfy value constraint for column '%s'"

// Test returns an error if the value v violates a constraint of column c. A nil v means null.
func (all Constraints) Test(c *schema.Column, v []byte, env *Env) error {
	tests := all[c.ID]
	switch {
	case tests == nil:
	case v == nil:
		return cql.Invalidf(violated+" as it is null.", c.Name)
	case len(v) == 0 && c.Type.EmptyIsNull():
		return cql.Invalidf(violated+" as it is empty.", c.Name)
	}
	for _, test := range tests {
		if err := test(v, env); err != nil {
			return err
		}
	}
	return nil
}

// constrain prepares the constraints that an INSERT or UPDATE must check. It refuses a statement that could leave a NOT NULL column
// without a value.
func (m *ModificationPlan) constrain() error {
	for _, c := range m.Table.AllColumns() {
		written := func(o Operation) bool { return o.Column == c }
		for _, x := range c.Checks {
			named := slices.ContainsFunc(m.Static, written) || slices.ContainsFunc(m.Regular, written)
			switch required := x.Rule == schema.RuleNotNull; {
			case required && m.Verb == Delete && named:
				return cql.Invalidf("Column '%s' can not be set to null.", c.Name)
			case m.Verb == Delete:
				continue
			case required && !named:
				return cql.Invalidf("Column '%s' has to be specified as part of this query.", c.Name)
			case m.Constraints == nil:
				m.Constraints = Constraints{}
			}
			m.Constraints[c.ID] = append(m.Constraints[c.ID], testOf(c, x))
		}
	}
	return nil
}

// Requires reports whether column c has the constraint NOT NULL. A statement must not leave the value of such a column unset.
func (all Constraints) Requires(c *schema.Column) bool {
	return all != nil && slices.Contains(c.Checks, schema.Check{Rule: schema.RuleNotNull})
}

func testOf(c *schema.Column, x schema.Check) valueTest {
	switch x.Rule {
	case schema.RuleNotNull:
		return func([]byte, *Env) error { return nil }
	case schema.RuleJSON:
		return func(v []byte, env *Env) error { return testJSON(c, v, env) }
	case schema.RuleRegexp:
		pattern := []byte(x.Unquoted())
		return func(v []byte, env *Env) error {
			found, err := function.Matches(v, pattern, env.Memory, env.Overdue)
			if err != nil || found == (x.Op == "=") {
				return err
			}
			return cql.Invalidf("Value does %smatch regular expression %s", map[bool]string{false: "not "}[found], x.Term)
		}
	}
	t, bound, err := x.Bound(c)
	return func(v []byte, _ *Env) error {
		if err != nil {
			return err
		}
		if x.Rule == schema.RuleValue {
			if !x.Holds(t.Compare(v, bound)) {
				return cql.Invalidf(violated+". It should be %s", c.Name, x.Text(c.Name))
			}
			return nil
		}
		// "should be should be" is not a typo here: Cassandra's message has the doubled words too.
		n, should := len(v), "should be should be"
		if x.Rule == schema.RuleLength {
			if should = "should be"; c.Type.IsString() {
				n = function.Length(v)
			}
		}
		if !x.Holds(n - int(types.Int32(bound))) {
			return cql.Invalidf(violated+". It has a length of %d and it %s %s %s", c.Name, n, should, x.Op, x.Term)
		}
		return nil
	}
}

func testJSON(c *schema.Column, v []byte, env *Env) error {
	defer env.Memory.Rewind(env.Memory.Mark())
	if err := env.Memory.Take(function.DecodedSize(v, 0)); err != nil {
		return err
	}
	if _, err := types.DecodeJSON(string(v)); err != nil || !utf8.Valid(v) {
		return cql.Invalidf("Value for column '%s' violated JSON constraint as it is not a valid JSON.", c.Name)
	}
	return nil
}

// checkDefs converts the constraints of a column for package schema.
func checkDefs(column string, list []ast.Check) (all []schema.Check, err error) {
	for _, x := range list {
		def := schema.Check{Rule: schema.Rule(x.Func), Term: x.Term}
		if x.Term != "" {
			def.Op = x.Op.String()
		}
		switch compares := []schema.Rule{schema.RuleLength, schema.RuleOctetLength, schema.RuleRegexp}; {
		case x.Func == "":
			if def.Rule = schema.RuleValue; x.Column != column {
				return nil, cql.Invalidf("Constraint %s was not specified on a column it operates on: %s but on: %s", def.Text(x.Column), types.QuoteIdent(column), x.Column)
			}
		case x.Term != "" && !slices.Contains(compares, def.Rule), x.Term == "" && def.Rule != schema.RuleJSON && def.Rule != schema.RuleNotNull:
			return nil, cql.Invalidf("Unrecognized constraint function: %s", strings.ToLower(x.Func))
		case def.Rule == schema.RuleRegexp:
			if _, err := function.Matches([]byte{}, []byte(def.Unquoted()), nil, nil); err != nil {
				return nil, cql.Invalidf("String '%s' is not a valid regular expression", def.Unquoted())
			}
		}
		all = append(all, def)
	}
	return all, nil
}
