package schema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
)

// functionText is a function or aggregate in the form that a row of system_schema has: its types and values are CQL text.
type functionText struct {
	keyspace, name                           string
	args, argNames                           []string
	returns, onNull, language, body          string
	stateFunc, stateType, finalFunc, initial string
}

func onNull(called bool) string {
	if called {
		return "CALLED ON NULL INPUT"
	}
	return "RETURNS NULL ON NULL INPUT"
}

func (f *Function) onNull() string { return onNull(f.CalledOnNull) }

func (a *Aggregate) initialText() []byte {
	if a.Initial == nil {
		return nil
	}
	return a.StateType.Freeze().AppendCQL(nil, a.Initial)
}

// createFunction returns the statement of DESCRIBE.
func createFunction(f *Function) string {
	t := functionText{
		keyspace: f.Keyspace, name: f.Name, args: printEach(f.Args, bareType), argNames: f.ArgNames, returns: bareType(f.Returns), onNull: f.onNull(),
		language: "java", body: f.Body,
	}
	if a := f.Aggregate; a != nil {
		t.stateFunc, t.stateType, t.finalFunc, t.initial = a.StateFunc, bareType(a.StateType), a.FinalFunc, string(a.initialText())
	}
	return t.statement("")
}

// This method returns the CREATE FUNCTION or CREATE AGGREGATE statement. The parameter "condition" is a text such as "IF NOT EXISTS ",
// which is put before the name. Source: UDFunction.toCqlString, UDAggregate.toCqlString.
func (t *functionText) statement(condition string) string {
	name := condition + types.QuoteIdent(t.keyspace) + "." + types.QuoteIdent(t.name)
	if t.stateFunc != "" {
		s := fmt.Sprintf("CREATE AGGREGATE %s(%s)\n    SFUNC %s\n    STYPE %s", name, join(t.args), types.QuoteIdent(t.stateFunc), t.stateType)
		if t.finalFunc != "" {
			s += "\n    FINALFUNC " + types.QuoteIdent(t.finalFunc)
		}
		if t.initial != "" {
			s += "\n    INITCOND " + t.initial
		}
		return s + ";"
	}
	args, body := slices.Clone(t.args), "$$"+t.body+"$$"
	for i, n := range t.argNames[:min(len(args), len(t.argNames))] {
		args[i] = types.QuoteIdent(n) + " " + args[i]
	}
	if strings.Contains(t.body+"$", "$$") { // quote the body as a string, because a $$ literal, which Cassandra prints, would end too early
		body = string(types.TText.AppendCQL(nil, []byte(t.body)))
	}
	return fmt.Sprintf("CREATE FUNCTION %s(%s)\n    %s\n    RETURNS %s\n    LANGUAGE %s\n    AS %s;", name, join(args), t.onNull, t.returns, t.language, body)
}

// FunctionStatement is a CQL statement that recreates a function or aggregate from the schema of a Cassandra cluster.
type FunctionStatement struct{ Name, Text string }

// FunctionsFromRecords reads the functions and aggregates from the rows of Cassandra's system_schema, and returns the statements that
// recreate them. The aggregates come last. It does not check that a body uses only the supported subset of Java. An unsupported body is
// detected when its statement is planned.
func FunctionsFromRecords(r Records) (all []FunctionStatement, err error) {
	for _, x := range slices.Concat(r["functions"], r["aggregates"]) {
		t := functionText{
			keyspace: x.text("keyspace_name"), name: x.text("function_name") + x.text("aggregate_name"), returns: unfrozen(x.text("return_type")),
			onNull: onNull(x.flag("called_on_null_input", false)), language: x.text("language"), body: x.text("body"), stateFunc: x.text("state_func"),
			stateType: unfrozen(x.text("state_type")), finalFunc: x.text("final_func"), initial: x.text("initcond"),
		}
		if t.args, err = x.list("argument_types"); err == nil {
			t.argNames, err = x.list("argument_names")
		}
		if err != nil {
			return nil, fmt.Errorf("function %s.%s: %w", t.keyspace, t.name, err)
		}
		if t.args = printEach(t.args, unfrozen); !IsSystem(t.keyspace) {
			all = append(all, FunctionStatement{t.keyspace + "." + t.name + "(" + join(t.args) + ")", t.statement("IF NOT EXISTS ")})
		}
	}
	return all, nil
}

func functionRows(k *Keyspace) (rows [][][]byte) {
	for _, f := range k.functionsOf("function") {
		rows = append(rows, [][]byte{
			[]byte(k.Name), []byte(f.Name), types.AppendTexts(nil, f.ArgTypes()), types.AppendTexts(nil, f.ArgNames), []byte(f.Body),
			boolValue(f.CalledOnNull), []byte("java"), []byte(f.Returns.String()),
		})
	}
	return rows
}

func aggregateRows(k *Keyspace) (rows [][][]byte) {
	for _, f := range k.functionsOf("aggregate") {
		a := f.Aggregate
		rows = append(rows, [][]byte{
			[]byte(k.Name), []byte(f.Name), types.AppendTexts(nil, f.ArgTypes()), append([]byte(nil), a.FinalFunc...), a.initialText(),
			[]byte(f.Returns.String()), []byte(a.StateFunc), []byte(a.StateType.String()),
		})
	}
	return rows
}

// This method adds a row for each of the given functions that has the wanted kind, "function" or "aggregate". It reports whether it added
// any row.
func (w *describer) functions(k *Keyspace, kind string, all []*Function) bool {
	all = slices.DeleteFunc(slices.Clone(all), func(f *Function) bool { return f.kind() != kind })
	slices.SortStableFunc(all, func(a, b *Function) int {
		return strings.Compare(strings.ToLower(a.Signature()), strings.ToLower(b.Signature()))
	})
	for _, f := range all {
		d := Description{types.QuoteIdent(k.Name), kind, types.QuoteIdent(f.Name) + f.Signature()[len(f.Name):], nil}
		if !w.d.Kind.IsListing() {
			d.create = func() string { return createFunction(f) }
		}
		w.rows = append(w.rows, d)
	}
	return len(all) > 0
}
