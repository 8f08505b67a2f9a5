package cqlsh

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

// describedKind checks the arguments of DESCRIBE, and reports whether they are valid. If the statement asks for CLUSTER or for a list such
// as TABLES, the result "kind" is that keyword. Otherwise "kind" is empty.
func describedKind(c call) (kind string, ok bool) {
	ok = true
	switch kind = c.OneOf("KEYSPACES", "TABLES", "COLUMNFAMILIES", "TYPES", "FUNCTIONS", "AGGREGATES", "CLUSTER"); {
	case kind != "", c.Accept("SCHEMA"), c.Accept("FULL", "SCHEMA"):
	case c.Accept("KEYSPACE"), c.Accept("ONLY", "KEYSPACE"):
		c.Name()
	// If no name follows TYPE, FUNCTION, AGGREGATE or CHANGEFEED, that word is itself the name of the object to describe.
	case c.OneOf("TYPE", "FUNCTION", "AGGREGATE", "CHANGEFEED") != "":
		c.Qualified()
	default:
		if !c.Accept("MATERIALIZED", "VIEW") {
			c.OneOf("TABLE", "COLUMNFAMILY", "INDEX")
		}
		_, _, ok = c.Qualified()
	}
	c.Accept("WITH", "INTERNALS")
	return kind, ok && c.Done()
}

func (sh *shell) describe(ctx context.Context, c call) error {
	kind, ok := describedKind(c)
	if !ok {
		return errImproper
	}
	res, err := sh.session.Execute(ctx, c.Text, wire.QueryParams{Consistency: cql.LocalOne}, 0)
	if e, ok := errors.AsType[*cql.Error](err); ok {
		if release := sh.session.Server.Release; e.Code == cql.CodeSyntax && release < "4" {
			return fmt.Errorf("DESCRIBE needs a server that has it, as Cassandra does from 4.0 on. This one is %s.", release)
		}
		return errors.New(strings.Trim(e.Message, `"`))
	} else if err != nil {
		return sh.session.Explain(err)
	}
	switch kind {
	case "":
		for _, text := range column(res, "create_statement") {
			fmt.Fprintln(sh.out)
			fmt.Fprint(sh.out.results(), text)
			fmt.Fprintln(sh.out)
		}
	case "KEYSPACES":
		fmt.Fprintln(sh.out)
		display.Columns(sh.out, column(res, "name"))
		fmt.Fprintln(sh.out)
	case "CLUSTER":
		sh.describeCluster(res)
	default:
		sh.describeList(column(res, "keyspace_name"), column(res, "name"))
	}
	sh.printWarnings(res.Warnings)
	return nil
}

// column returns the named column's value in each row. All values are "" if the result has no such column.
func column(res client.Result, name string) []string {
	values := make([]string, len(res.Rows))
	if at := slices.Index(res.Columns, name); at >= 0 {
		for i, row := range res.Rows {
			values[i] = string(row[at])
		}
	}
	return values
}

func (sh *shell) describeList(keyspaces, names []string) {
	for from, to := 0, 0; from < len(names); from = to {
		for to < len(names) && keyspaces[to] == keyspaces[from] {
			to++
		}
		fmt.Fprintln(sh.out)
		if title := "Keyspace " + keyspaces[from]; sh.session.Keyspace() == "" {
			fmt.Fprintf(sh.out, "%s\n%s\n", title, strings.Repeat("-", len(title)))
		}
		display.Columns(sh.out, names[from:to])
	}
	if len(names) > 0 {
		fmt.Fprintln(sh.out)
	}
}

func (sh *shell) describeCluster(res client.Result) {
	for i := range res.Rows {
		fmt.Fprintf(sh.out, "\nCluster: %s\nPartitioner: %s\nSnitch: %s\n\n", column(res, "cluster")[i], column(res, "partitioner")[i], column(res, "snitch")[i])
	}
	if slices.Contains(res.Columns, "range_ownership") {
		fmt.Fprintln(sh.out, "Range ownership:")
		for _, r := range ownership(res) {
			fmt.Fprintf(sh.out, " %39s  [%s]\n", r.end, strings.Join(r.replicas, ", "))
		}
		fmt.Fprintln(sh.out)
	}
}

// ownedRange is a token range with its replicas, as DESCRIBE CLUSTER reports it for the keyspace in use.
type ownedRange struct {
	end      string
	replicas []string
}

func ownership(res client.Result) (ranges []ownedRange) {
	for _, v := range column(res, "range_ownership") {
		// If the map is damaged, use the entries before the damage.
		elems, _ := types.AllElements([]byte(v), 2)
		for i := 0; i+1 < len(elems); i += 2 {
			if replicas, err := types.Texts(elems[i+1]); err == nil {
				ranges = append(ranges, ownedRange{string(elems[i]), replicas})
			}
		}
	}
	return ranges
}
