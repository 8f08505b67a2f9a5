package cqlsh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/client/script"
	"github.com/helenusdb/helenus/cql/portable"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// query sends a statement and prints its rows, warnings and traces.
func (sh *shell) query(ctx context.Context, st script.Statement) error {
	params := wire.QueryParams{Consistency: sh.level, Flags: wire.FlagSerial, SerialConsistency: sh.serial}
	if sh.paging {
		params.PageSize = int32(sh.pageSize)
	}
	var flags wire.Flags
	if sh.tracing {
		flags = wire.FlagTracing
	}
	// Only SELECT and LIST print the number of rows. The result of a conditional write does not.
	p := pages{shell: sh, counted: strings.EqualFold(st.First, "SELECT") || strings.EqualFold(st.First, "LIST")}
	var traces [][]byte
	for {
		res, err := sh.session.Execute(ctx, st.Text, params, flags)
		if ram.IsShortage(err) && p.counted && params.PageSize > 1 { // a small node cannot make a whole page of large rows
			params.PageSize = max(params.PageSize/4, 1)
			continue
		}
		if err != nil {
			return sh.explain(st, err)
		}
		if res.TraceID != nil && (res.Metadata == nil || res.Metadata.Keyspace != "system_traces") {
			traces = append(traces, res.TraceID)
		}
		if res.SchemaChanged && !sh.session.AwaitSchema(ctx) {
			sh.report(errors.New("Warning: schema version mismatch detected; check the schema versions of your nodes in system.local and system.peers."))
		}
		p.print(ctx, res)
		if params.PagingState = res.PagingState; res.PagingState == nil {
			p.finish()
			sh.printWarnings(res.Warnings)
			return sh.printTraces(ctx, traces)
		}
		if err := sh.out.flush(); err != nil {
			return err
		}
		if sh.prompts && sh.out.capture == nil {
			if _, err := sh.in.next(ctx, "---MORE---"); err != nil {
				fmt.Fprintln(sh.out)
				return nil //nolint:nilerr // Ctrl-C and Ctrl-D mean that it is enough
			}
		}
	}
}

// explain words the error of a statement. If the statement was written for another server, it adds how to convert the statement.
func (sh *shell) explain(st script.Statement, err error) error {
	defines := strings.EqualFold(st.First, "CREATE") || strings.EqualFold(st.First, "ALTER")
	if defines && (remote.Refused(err, cql.CodeSyntax) || remote.Refused(err, cql.CodeConfig)) && portable.IsForeign(st.Text) {
		return fmt.Errorf("%w\nThis statement was written for another server or an older Cassandra. helenus schema convert translates it.", sh.session.Explain(err))
	}
	return sh.session.Explain(err)
}

// pages prints the pages of one result. The column widths are computed separately for each page.
type pages struct {
	*shell
	counted bool
	names   []display.Cell // nil before the first page
	rows    int
}

func (p *pages) print(ctx context.Context, res client.Result) {
	first := p.names == nil
	if len(res.Rows) == 0 && (!first || !p.counted) {
		return
	}
	w, format := p.out.results(), p.resultFormat()
	if first {
		fmt.Fprintln(w)
		p.names = p.columnNames(ctx, res)
	}
	table := display.Table{Names: p.names}
	for _, row := range res.Rows {
		if res.Metadata == nil || len(row) != len(p.names) {
			p.report(errors.New("The columns of the result have changed between its pages"))
			return
		}
		cells := make([]display.Cell, len(row))
		for i, v := range row {
			cells[i] = format.Cell(res.Metadata.Columns[i].Type, v)
		}
		table.Rows = append(table.Rows, cells)
	}
	if p.expand && len(res.Rows) > 0 {
		table.WriteExpanded(w, p.rows)
	} else if table.Write(w, first || p.prompts); p.prompts || len(res.Rows) == 0 {
		fmt.Fprintln(w)
	}
	p.rows += len(res.Rows)
}

func (p *pages) finish() {
	if !p.counted {
		return
	}
	if !p.prompts {
		fmt.Fprintln(p.out.results())
	}
	fmt.Fprintf(p.out.results(), "(%d rows)\n", p.rows)
}

// columnNames returns the header cells of a result. Partition key, clustering and static columns each get their own colour.
func (sh *shell) columnNames(ctx context.Context, res client.Result) []display.Cell {
	format, names := sh.resultFormat(), res.Columns
	if res.Metadata == nil { // LIST PERMISSIONS has found none
		names = []string{"role", "resource", "permissions"}
	}
	colors := map[string]display.Color{}
	if format.Color && res.Metadata != nil {
		columns, _ := sh.session.Columns(ctx, res.Metadata.Keyspace, res.Metadata.Table) // an error only means that the result does not come from a table
		for _, c := range columns {
			colors[c.Name] = map[string]display.Color{remote.PartitionKey: display.Red, remote.Clustering: display.Cyan, remote.Static: display.White}[c.Kind]
		}
	}
	return sliceutil.Map(names, func(name string) display.Cell { return format.TextCell(cmp.Or(colors[name], display.Magenta), name) })
}

func (sh *shell) printWarnings(warnings []string) {
	if len(warnings) > 0 {
		fmt.Fprintf(sh.out.results(), "\nWarnings :\n%s\n\n", strings.Join(warnings, "\n\n"))
	}
}
