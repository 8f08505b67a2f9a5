// Package impact finds out what a change of the schema would do to the statements that clients run. It plans each statement for the schema
// before and after the change, so it repeats no rule of the planner. Warnings, EXPLAIN and the advice about indexes all use that step.
//
// The statements come as outlines (see parser.Outline), which hold no values. So nodes can exchange them, and no error here quotes a value.
package impact

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
)

// Known holds the statements that clients have run lately in a keyspace, on any node.
type Known struct {
	Statements []statements.Info
	// Silent has the addresses of the nodes that have not told their statements.
	Silent []string
}

// Verdict says what a change does to a statement.
type Verdict string

// These are the verdicts. A statement is Unchecked if its outline was cut, so that it cannot be planned.
const (
	Fails     Verdict = "fails"
	Slower    Verdict = "slower"
	Unchecked Verdict = "unchecked"
)

// Effect describes a statement that a change makes worse, or may make worse.
type Effect struct {
	Verdict Verdict
	// Statement and Reason are empty if the viewer may not see the statement.
	Statement, Reason string
	writes            bool
}

// Checker plans outlines for one viewer. It is not safe for concurrent use, and lives for one request.
type Checker struct {
	env    planner.PrepareEnv
	viewer statements.Viewer
	ask    func(keyspace string) Known
	known  map[string]Known
	parsed map[string]*parser.Parsed
}

// NewChecker returns a Checker that calls "ask" at most once for each keyspace.
func NewChecker(env planner.PrepareEnv, v statements.Viewer, ask func(keyspace string) Known) *Checker {
	return &Checker{env: env, viewer: v, ask: ask, known: map[string]Known{}, parsed: map[string]*parser.Parsed{}}
}

// Caveat returns a sentence about the nodes whose statements were needed but not told, or "".
func (c *Checker) Caveat() string {
	var silent []string
	for _, k := range c.known {
		silent = append(silent, k.Silent...)
	}
	if slices.Sort(silent); silent == nil {
		return ""
	}
	return "The statements of these nodes are unknown, and were not checked: " + strings.Join(slices.Compact(silent), ", ") + "."
}

// Effects returns the statements that a change of the given schema makes worse, the failing ones first.
func (c *Checker) Effects(before *schema.Snapshot, change *schema.Result) (effects []Effect) {
	touched := c.touched(change.Events)
	if len(touched) == 0 {
		return nil
	}
	after, err := schema.Apply(before, change.Change)
	if err != nil { // the change itself will fail
		return nil
	}
	for in, visible := range touched {
		e := c.compare(before, after, &in)
		if e.Statement, e.writes = in.Short(), in.Kind == statements.Write; !visible {
			e.Statement, e.Reason = "", ""
		}
		if e.Verdict != "" {
			effects = append(effects, e)
		}
	}
	slices.SortFunc(effects, func(a, b Effect) int {
		return cmp.Or(cmp.Compare(a.Verdict, b.Verdict), cmp.Compare(a.Statement, b.Statement))
	})
	return effects
}

// touched returns the statements that may use what a change alters, each with whether the viewer may see it.
func (c *Checker) touched(events []schema.Event) map[statements.Info]bool {
	all := map[statements.Info]bool{}
	for _, e := range events {
		if e.Change == "CREATED" || e.Change == "UPDATED" && e.Target == "KEYSPACE" {
			continue
		}
		if _, asked := c.known[e.Keyspace]; !asked {
			c.known[e.Keyspace] = c.ask(e.Keyspace)
		}
		for _, in := range c.known[e.Keyspace].Statements {
			if e.Target != "TABLE" || in.Table == e.Name || in.Kind == statements.Write && strings.Contains(in.Text, e.Name) {
				key := statements.Info{Text: in.Text, Keyspace: in.Keyspace, Kind: in.Kind}
				all[key] = all[key] || c.viewer.Sees(in.Role)
			}
		}
	}
	return all
}

// compare plans a statement for both schemas. A statement that fails already cannot get worse.
func (c *Checker) compare(before, after *schema.Snapshot, in *statements.Info) (e Effect) {
	for _, outline := range parts(in.Text) {
		old, text, err := c.planOutline(before, in.Keyspace, outline)
		if err != nil {
			if c.parsed[text] == nil {
				e = Effect{Verdict: Unchecked, Reason: "Its recorded text is not complete"}
			}
			continue
		}
		next, err := c.plan(after, in.Keyspace, text)
		if err != nil {
			return Effect{Verdict: Fails, Reason: err.Error()}
		}
		if was, is := selection(old), selection(next); was != nil && is != nil && losesIndex(was, is) {
			e = Effect{Verdict: Slower, Reason: fmt.Sprintf("Its plan changes from (%s) to (%s)", was.Explain(), is.Explain())}
		}
	}
	return e
}

// losesIndex reports whether the second plan filters by a column for which the first plan needs no filter.
func losesIndex(was, is *planner.SelectPlan) bool {
	return slices.ContainsFunc(is.Filtered(), func(c *schema.Column) bool {
		return !slices.ContainsFunc(was.Filtered(), func(old *schema.Column) bool { return old.Name == c.Name })
	})
}

// selection returns the body of a SELECT from a table, or nil.
func selection(p *planner.Plan) *planner.SelectPlan {
	if s, ok := p.Body.(*planner.SelectPlan); ok && s.Where != nil {
		return s
	}
	return nil
}

// Explain says in a few words how a statement is carried out with the given schema, or why it cannot be.
func (c *Checker) Explain(snap *schema.Snapshot, in *statements.Info) (plan string, _ error) {
	var steps []string
	for _, outline := range parts(in.Text) {
		p, _, err := c.planOutline(snap, in.Keyspace, outline)
		if err != nil {
			return "", err
		}
		step := "write by key"
		switch body := p.Body.(type) {
		case *planner.SelectPlan:
			if step = "no table"; body.Where != nil {
				step = body.Explain()
			}
		case *planner.ModificationPlan:
			if body.Serial() {
				step += ", through Paxos"
			}
		case *planner.BatchPlan:
			step = "batch of writes by key"
		case *planner.TransactionPlan:
			step = "transaction"
		}
		steps = append(steps, step)
	}
	return strings.Join(steps, "; "), nil
}
