package impact

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
)

const ownTable = "Keep the rows in a table whose key has the filtered columns."

// Remedy returns the advice about indexes for the given schema. It proposes an index only if the planner uses that index for the statement,
// and if no known statement gets worse.
func (c *Checker) Remedy(snap *schema.Snapshot) statements.Remedy {
	return func(r *statements.Row) (fix, command string) {
		p, text, err := c.planOutline(snap, r.Keyspace, r.Text)
		switch filters := err == nil && selection(p) != nil && selection(p).Filtered() != nil; {
		case filters:
			s := search{Checker: c, snap: snap, row: r, text: text, plan: selection(p)}
			return s.run()
		case r.Discarded == 0:
			return "", ""
		case snap.Table(r.Keyspace, r.Table) == nil:
			return "Its table has been dropped since.", ""
		case err != nil:
			return "It cannot be planned with the present schema.", ""
		}
		return "Indexes serve all its filters now, so the figures may be older than those indexes.", ""
	}
}

// search looks for the indexes that help one statement.
type search struct {
	*Checker
	row  *statements.Row
	text string
	// snap is the schema after the commands so far, and "plan" is the statement's plan for that schema.
	snap     *schema.Snapshot
	plan     *planner.SelectPlan
	commands []string
	// notes holds sentences about the writes that the indexes would refuse, and about the indexes that would do harm.
	notes []string
}

func (s *search) run() (fix, command string) {
	for _, column := range slices.Compact(s.plan.Filtered()) {
		for _, target := range []string{"values(%s)", "keys(%s)", "entries(%s)", "full(%s)", "%s"} {
			if (target != "%s") == column.Type.IsCollection() {
				s.try(column, fmt.Sprintf(target, types.QuoteIdent(column.Name)))
			}
		}
	}
	notes := strings.Join(slices.Compact(s.notes), " ")
	switch classic := s.plan.Where.Index; {
	case s.commands != nil:
		fix = "An index would find those rows directly. " + notes + " " + s.Caveat()
	case notes != "":
		fix = notes + " " + ownTable
	case classic != nil:
		fix = "It uses the index " + classic.Name + ", which cannot be combined with another one. Storage-attached indexes in its place can."
	default:
		fix = "No further index can serve its filter. " + ownTable
	}
	return strings.Join(strings.Fields(fix), " "), strings.Join(s.commands, " ")
}

// try adds an index to the advice if the index can be created, helps, and does no harm.
func (s *search) try(column *schema.Column, target string) {
	command := fmt.Sprintf("CREATE INDEX ON %s.%s (%s) USING 'sai';", types.QuoteIdent(s.row.Keyspace), types.QuoteIdent(s.row.Table), target)
	change, after, err := s.apply(command)
	if err != nil {
		return
	}
	next, err := s.Checker.plan(after, s.row.Keyspace, s.text)
	if err != nil {
		s.notes = append(s.notes, fmt.Sprintf("An index on %s would make this statement fail (%v).", target, err))
		return
	}
	if len(selection(next).Filtered()) >= len(s.plan.Filtered()) {
		return
	}
	// A storage-attached index makes no write invalid, so a long batch that cannot be checked is no obstacle.
	for _, e := range s.Effects(s.snap, &change) {
		if e.Verdict != Unchecked || !e.writes {
			harm := map[Verdict]string{Fails: "would break", Slower: "would slow down", Unchecked: "might break"}[e.Verdict]
			s.notes = append(s.notes, fmt.Sprintf("An index on %s %s %s.", target, harm, cmp.Or(e.Statement, "a statement of another role")))
			return
		}
	}
	s.snap, s.plan, s.commands = after, selection(next), append(s.commands, command)
	if hasLongValues(column.Type) {
		s.notes = append(s.notes, fmt.Sprintf("With the index, the guardrails sai_*_term_size refuse writes of more than 8 KiB to a value of %s, by default.", column.Name))
	}
}

// apply computes a change of the schema without making it.
func (s *search) apply(command string) (change schema.Result, after *schema.Snapshot, err error) {
	p, err := s.Checker.plan(s.snap, "", command)
	if err == nil {
		change, err = p.Body.(*planner.SchemaPlan).Change(s.snap, &schema.Env{})
	}
	if err == nil {
		after, err = schema.Apply(s.snap, change.Change)
	}
	return change, after, err
}

// hasLongValues reports whether the values that an index holds for a column of this type can have any length.
func hasLongValues(t *types.Type) bool {
	if t.IsMultiCell() {
		return slices.ContainsFunc(t.Elems, hasLongValues)
	}
	return t.IsString() || len(t.Elems) > 0 || t.Kind == types.Blob || t.Kind == types.Varint || t.Kind == types.Decimal
}
