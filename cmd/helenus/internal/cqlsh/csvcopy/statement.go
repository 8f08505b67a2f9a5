package csvcopy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql/client/remote"
)

// statement is the prepared statement with which COPY FROM writes one row.
type statement struct {
	tableio.Statement
	// The field "listed" names the columns in the order of the COPY job.
	listed []string
	// The field "markers" holds the same columns as "listed", but in the order of the statement's bind markers. The key columns come last.
	markers []remote.Column
}

func (p *plan) newStatement() (*statement, error) {
	st := &statement{listed: slices.DeleteFunc(slices.Clone(p.columns), func(c string) bool { return slices.Contains(p.skipColumns, c) })}
	var names, additions, conditions []string
	for _, name := range st.listed {
		if c := p.column(name); !c.IsKey() {
			st.markers, names = append(st.markers, c), append(names, name)
			st.Sets(c)
			additions = append(additions, fmt.Sprintf("%s = %[1]s + ?", tableio.Quoted(name)))
		}
	}
	for _, c := range p.schema {
		if c.IsKey() && !slices.Contains(st.listed, c.Name) {
			return nil, fmt.Errorf("Primary key column '%s' missing or skipped", c.Name)
		} else if c.IsKey() {
			st.markers, names = append(st.markers, c), append(names, c.Name)
			conditions = append(conditions, tableio.Quoted(c.Name)+" = ?")
		}
	}
	using := ""
	if p.ttl >= 0 {
		using = fmt.Sprint(" USING TTL ", p.ttl)
	}
	st.Text = fmt.Sprintf("INSERT INTO %s (%s) VALUES (?%s)%s", p.quotedTable(), tableio.Quoted(names...), strings.Repeat(", ?", len(names)-1), using)
	if st.Counts {
		st.Text = fmt.Sprintf("UPDATE %s%s SET %s WHERE %s", p.quotedTable(), using, strings.Join(additions, ", "), strings.Join(conditions, " AND "))
	}
	return st, nil
}
