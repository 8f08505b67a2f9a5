package display

import (
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Cell is a printed value or name.
type Cell struct {
	text  string
	width int
}

// Cell returns the cell for the value of a column.
func (f *Format) Cell(t *types.Type, v []byte) Cell {
	text := string(f.Append(nil, t, v))
	if len(t.Elems) == 0 || t.Validate(v) != nil {
		return Cell{text, width(text)}
	}
	return Cell{text, width(text) - 2*emptyCollections(t, v)}
}

// TextCell returns the cell for a text.
func (f *Format) TextCell(c Color, s string) Cell {
	text := f.Text(c, s)
	return Cell{text, width(text)}
}

// emptyCollections returns the number of empty collections in the valid value v, at any depth. cqlsh does not count their brackets in the
// width of a cell.
func emptyCollections(t *types.Type, v []byte) int {
	if len(t.Elems) == 0 || len(v) == 0 {
		return 0
	}
	list := parts(t, v)
	if len(list) == 0 {
		return 1
	}
	return sliceutil.Sum(list, func(p part) int {
		return emptyCollections(p.of, p.value) + emptyCollections(t.Elems[len(t.Elems)-1], p.mapped)
	})
}

func (c Cell) padding(to int) string { return strings.Repeat(" ", max(to-c.width, 0)) }

// Table is one page of a result.
type Table struct {
	Names []Cell
	Rows  [][]Cell
}

// Write prints the rows below each other, right-aligned.
func (t Table) Write(w io.Writer, header bool) {
	widths := make([]int, len(t.Names))
	for _, row := range append([][]Cell{t.Names}, t.Rows...) {
		for i, cell := range row {
			widths[i] = max(widths[i], cell.width)
		}
	}
	cells := make([]string, len(widths))
	if header {
		for i, name := range t.Names {
			cells[i] = name.text + name.padding(widths[i])
		}
		fmt.Fprintf(w, " %s\n%s\n", strings.TrimRight(strings.Join(cells, " | "), " "), rule(widths...))
	}
	for _, row := range t.Rows {
		for i, cell := range row {
			cells[i] = cell.padding(widths[i]) + cell.text
		}
		fmt.Fprintf(w, " %s\n", strings.Join(cells, " | "))
	}
}

// WriteExpanded prints a line for each cell. The parameter "before" is the number of rows on earlier pages, so that the row numbers
// continue.
func (t Table) WriteExpanded(w io.Writer, before int) {
	names, values := 0, 0
	for _, row := range t.Rows {
		for i, cell := range row {
			names, values = max(names, t.Names[i].width), max(values, cell.width)
		}
	}
	for n, row := range t.Rows {
		fmt.Fprintf(w, "@ Row %d\n%s\n", before+n+1, rule(names, values))
		for i, cell := range row {
			fmt.Fprintf(w, " %s%s | %s\n", t.Names[i].text, t.Names[i].padding(names), cell.text)
		}
		fmt.Fprintln(w)
	}
}

func rule(widths ...int) string {
	return strings.Join(sliceutil.Map(widths, func(n int) string { return strings.Repeat("-", n+2) }), "+")
}

// Columns prints names in columns, from top to bottom. It uses as few lines as fit into a width of 80 characters.
func Columns(w io.Writer, names []string) {
	if len(names) == 0 {
		fmt.Fprintln(w, "<empty>")
		return
	}
	lines, widths := len(names), []int{0}
	for n := 1; n < len(names); n++ {
		try, total := make([]int, (len(names)+n-1)/n), -2
		for i, name := range names {
			try[i/n] = max(try[i/n], utf8.RuneCountInString(name))
		}
		total += sliceutil.Sum(try, func(width int) int { return width + 2 })
		if total <= 80 {
			lines, widths = n, try
			break
		}
	}
	for line := range lines {
		var cells []string
		for i := line; i < len(names); i += lines {
			cells = append(cells, fmt.Sprintf("%-*s", widths[i/lines], names[i]))
		}
		fmt.Fprintln(w, strings.Join(cells, "  "))
	}
}
