package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// prefix begins the name of each package of Cassandra.
const prefix = "org.apache.cassandra."

// The packages in "answering" decide what a client is answered, and count towards the total. Those in "storing" decide what is stored.
var (
	answering = []string{
		"cql3", "cql3.statements", "cql3.statements.schema", "cql3.restrictions", "cql3.selection", "cql3.conditions", "cql3.functions",
		"db.marshal", "db.filter", "db.aggregation", "service.pager", "serializers", "transport.messages",
	}
	storing = []string{"db.rows", "db.partitions", "db.view"}
)

func measured() []string { return slices.Concat(answering, storing) }

// total names the row of the table that adds up the packages in "answering".
const total = "all above"

// goals has the least share of reached branches, in percent of those without a reason.
var goals = map[string]float64{total: 75, "cql3.statements": 90, "cql3.conditions": 90, "cql3.restrictions": 90}

// tally counts the branches of a package.
type tally struct{ all, reached, excused int }

func (t tally) plus(l *line) tally {
	return tally{t.all + l.reached + l.missed, t.reached + l.reached, t.excused + l.excused}
}

// printTable prints the reached branches of each package. The error lists the goals that are missed.
func printTable(w io.Writer, lines []*line) error {
	tallies := map[string]tally{}
	for _, l := range lines {
		tallies[l.pkg] = tallies[l.pkg].plus(l)
		if slices.Contains(answering, l.pkg) {
			tallies[total] = tallies[total].plus(l)
		}
	}
	var missed []error
	fmt.Fprintf(w, "%-24s %8s %8s %9s %13s %13s\n", "package", "branches", "reached", "% of all", "with a reason", "% of the rest")
	for _, name := range slices.Concat(answering, []string{total}, storing) {
		t := tallies[name]
		raw := 100 * float64(t.reached) / float64(t.all)
		rest := 100 * float64(t.reached) / float64(t.all-t.excused)
		fmt.Fprintf(w, "%-24s %8d %8d %9.1f %13d %13.1f\n", name, t.all, t.reached, raw, t.excused, rest)
		if goal, ok := goals[name]; ok && (t.reached == 0 || rest < goal) {
			missed = append(missed, fmt.Errorf("%s: %.1f %% is below the goal of %.0f %%", name, rest, goal))
		}
	}
	return errors.Join(missed...)
}

// listOpen returns the lines that have an unreached branch without a reason, one a row.
func listOpen(lines []*line) string {
	var list strings.Builder
	for _, l := range lines {
		if open := l.missed - l.excused; open > 0 {
			methods := strings.Join(l.methods, ",")
			fmt.Fprintf(&list, "%s\t%s:%d\t%s\t%d of %d\t%s\n", l.pkg, l.file, l.number, methods, open, l.missed+l.reached, l.text)
		}
	}
	return list.String()
}
