package schema

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// Check is a constraint on the values that statements write to a column. Source:
// org.apache.cassandra.cql3.constraints of 6.0.
type Check struct {
	// Rule says what the constraint tests, such as the value itself or its length.
	Rule Rule
	// Op is one of =, !=, <, <=, > and >=. Term is the constant as it was written. Both are empty for RuleJSON and RuleNotNull.
	Op, Term string
}

// Rule is the name of a constraint.
type Rule string

// The rules. RuleValue compares the value itself.
const (
	RuleValue       Rule = "scalar"
	RuleLength      Rule = "LENGTH"
	RuleOctetLength Rule = "OCTET_LENGTH"
	RuleRegexp      Rule = "REGEXP"
	RuleJSON        Rule = "JSON"
	RuleNotNull     Rule = "NOT_NULL"
)

var (
	textTypes = []*types.Type{types.TText, types.TAscii}
	// checkedTypes lists the types that each rule takes. RuleNotNull takes all.
	checkedTypes = map[Rule][]*types.Type{
		RuleValue: {
			types.TTinyint, types.TCounter, types.TDecimal, types.TDouble, types.TFloat, types.TInt, types.TVarint, types.TBigint, types.TSmallint,
			types.TTime, types.TDate, types.TTimestamp,
		},
		RuleLength: {types.TBlob, types.TText, types.TAscii}, RuleOctetLength: {types.TBlob, types.TText, types.TAscii},
		RuleRegexp: textTypes, RuleJSON: textTypes, RuleNotNull: nil,
	}
)

// Text returns the constraint as DESCRIBE shows it for a column.
func (x Check) Text(column string) string {
	switch x.Rule {
	case RuleValue:
		return column + " " + x.Op + " " + x.Term
	case RuleNotNull:
		return "NOT NULL"
	case RuleJSON:
		return "JSON"
	}
	return string(x.Rule) + "() " + x.Op + " " + x.Term
}

// Unquoted returns Term without the quotes of a string.
func (x Check) Unquoted() string {
	if len(x.Term) >= 2 && x.Term[0] == '\'' {
		return strings.ReplaceAll(x.Term[1:len(x.Term)-1], "''", "'")
	}
	return x.Term
}

// Bound returns the constant that the constraint compares with, and the constant's type. The type is that of the column c, or int if a
// length is compared.
func (x Check) Bound(c *Column) (t *types.Type, v []byte, err error) {
	if t = c.Type; x.Rule != RuleValue {
		t = types.TInt
	}
	if v, err = t.FromString(x.Unquoted()); err != nil || len(v) == 0 {
		err = cql.Invalidf("Cannot parse constraint value from %s for column '%s'", x.Term, c.Name)
	}
	return t, v, err
}

// Holds reports whether a value satisfies Op. The parameter "order" is the result of comparing the value with the constraint's Bound.
func (x Check) Holds(order int) bool {
	switch {
	case order < 0:
		return x.Op == "!=" || strings.HasPrefix(x.Op, "<")
	case order > 0:
		return x.Op == "!=" || strings.HasPrefix(x.Op, ">")
	}
	return x.Op != "!=" && strings.HasSuffix(x.Op, "=")
}

// name returns the text of the constraint without its constant, such as "c >".
func (x Check) name(column string) string {
	if x.Rule == RuleValue {
		return column + " " + x.Op
	}
	return strings.TrimSpace(string(x.Rule) + " " + x.Op)
}

// validateChecks refuses constraints that do not fit their column, or contradict each other.
func validateChecks(c *Column) error {
	if t := c.Type; len(c.Checks) > 0 && (t.IsMultiCell() || t.Kind == types.UDT || t.Kind == types.Tuple || t.Kind == types.Counter) {
		advice := ""
		if t.IsCollection() {
			advice = " When using collections, constraints can be used only of frozen collections."
		}
		return cql.Invalidf("Constraint cannot be defined on the column %s of type %s for the table %s.%s.%s", c.Name, t, c.Keyspace, c.Table, advice)
	}
	var twice []string
	seen := map[string]bool{}
	for _, x := range c.Checks {
		if name := x.name(c.Name); seen[name] && x.Op != "!=" {
			twice = append(twice, name)
		} else {
			seen[name] = true
		}
	}
	if twice != nil {
		return cql.Invalidf("There are duplicate constraint definitions on column '%s': %s", c.Name, list(twice))
	}
	for _, rule := range []Rule{RuleLength, RuleOctetLength, RuleRegexp, RuleValue} {
		if err := validateRule(c, slices.DeleteFunc(slices.Clone(c.Checks), func(x Check) bool { return x.Rule != rule })); err != nil {
			return err
		}
	}
	for _, x := range c.Checks {
		if err := x.validate(c); err != nil {
			return err
		}
	}
	return nil
}

// validateRule checks the comparisons of one rule against each other.
func validateRule(c *Column, all []Check) error {
	unequal := map[string]bool{}
	for _, x := range all {
		switch {
		case x.Rule == RuleRegexp && x.Op != "=" && x.Op != "!=":
			return cql.Invalidf("REGEXP constraint of relation '%s' is not supported. Only these are: [=, !=]", x.Op)
		case x.Op == "!=" && unequal[x.Term]:
			return cql.Invalidf("There are duplicate constraint definitions on column '%s': %s", c.Name, x.Text(c.Name))
		case x.Op == "!=":
			unequal[x.Term] = true
		}
	}
	if len(all)-len(unequal) > 2 {
		return cql.Invalidf("There can not be more than 2 constraints (not including non-equal relations) on a column '%s' but you have specified %d",
			c.Name, len(all))
	}
	if len(all) != 2 || len(unequal) == 2 {
		return nil
	}
	a, b := all[0], all[1]
	both := join([]string{c.Name + " " + a.Op + " " + a.Term, c.Name + " " + b.Op + " " + b.Term})
	if a.Op[0] == b.Op[0] || a.Op == "=" || b.Op == "=" {
		return cql.Invalidf("Constraints combination of %s is not supported: %s", a.Rule, both)
	}
	t, x, errA := a.Bound(c)
	_, y, errB := b.Bound(c)
	if errA == nil && errB == nil && len(unequal) == 0 && (!a.Holds(t.Compare(y, x)) || !b.Holds(t.Compare(x, y))) {
		return cql.Invalidf("Constraints of %s are not satisfiable: %s", a.Rule, both)
	}
	return nil
}

func (x Check) validate(c *Column) error {
	switch takes := checkedTypes[x.Rule]; {
	case x.Rule == RuleNotNull && c.IsPrimaryKey():
		return cql.Invalidf("NOT_NULL constraint can not be specified on a %s key column '%s'", strings.TrimSuffix(c.Kind.String(), "_key"), c.Name)
	case takes != nil && !slices.ContainsFunc(takes, c.Type.Equal):
		name := string(x.Rule)
		if x.Rule == RuleValue {
			name = x.name(c.Name)
		}
		class, _, _ := strings.Cut(c.Type.JavaName(), "(")
		return cql.Invalidf("Constraint '%s' can be used only for columns of type %s but it was class %s", name, list(printEach(takes, (*types.Type).JavaName)), class)
	case x.Op == "" || x.Rule == RuleRegexp:
		return nil
	}
	_, _, err := x.Bound(c)
	return err
}

// maxChecks limits the number of constraints, because every write has to evaluate them.
const maxChecks = 256

// setChecks sets the constraints of c and validates them. It changes c in place, so c must not be in a Snapshot yet.
func setChecks(c *Column, checks []Check) error {
	if c.Checks = checks; len(checks) > maxChecks {
		return cql.Invalidf("Column '%s' cannot have more than %d constraints", c.Name, maxChecks)
	}
	return validateChecks(c)
}

// This method executes the forms of ALTER TABLE that set or drop a column's constraints (CHECK and DROP CHECK). It does not validate the
// values that are already stored.
func (a *alteration) checks() error {
	c := a.old.Visible(a.d.Column)
	if c == nil {
		_, err := missing(a.d.ColumnIf, "Column '%s' doesn't exist", a.d.Column)
		return err
	}
	n := *c
	err := setChecks(&n, a.d.Checks)
	if err == nil && !slices.Equal(n.Checks, c.Checks) {
		a.replace(&n)
	}
	return err
}
