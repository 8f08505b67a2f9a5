package display

import (
	"encoding/hex"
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
	// print replaces the text of a large value. The texts of a whole page would take several times the memory of its values.
	print func(io.Writer)
}

// largeValue is the size in bytes above which a cell keeps its value instead of its text.
const largeValue = 4 << 10

// Cell returns the cell for the value of a column. Neither v nor f may change until the cell is printed.
func (f *Format) Cell(t *types.Type, v []byte) Cell {
	if len(v) > largeValue && t.Kind == types.Blob {
		return Cell{width: len("0x") + 2*len(v), print: func(w io.Writer) {
			w.Write(append(f.begin(nil, darkMagenta), "0x"...))
			hex.NewEncoder(w).Write(v)
			w.Write(f.reset(nil))
		}}
	}
	c := Cell{text: string(f.Append(nil, t, v))}
	if c.width = width(c.text); len(t.Elems) > 0 && t.Validate(v) == nil {
		c.width -= 2 * emptyCollections(t, v)
	}
	if len(v) > largeValue {
		c.text, c.print = "", func(w io.Writer) { w.Write(f.Append(nil, t, v)) }
	}
	return c
}

func (c Cell) write(w io.Writer) {
	if c.print != nil {
		c.print(w)
	} else {
		io.WriteString(w, c.text)
	}
}

// TextCell returns the cell for a text.
func (f *Format) TextCell(c Color, s string) Cell {
	text := f.Text(c, s)
	return Cell{text: text, width: width(text)}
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
	if header {
		io.WriteString(w, " ")
		for i, name := range t.Names {
			if i > 0 {
				repeat(w, " ", widths[i-1]-t.Names[i-1].width)
				name.text = " | " + name.text
			}
			if i == len(t.Names)-1 {
				name.text = strings.TrimRight(name.text, " ")
			}
			name.write(w)
		}
		writeRule(w, widths...)
	}
	for _, row := range t.Rows {
		io.WriteString(w, " ")
		for i, cell := range row {
			if i > 0 {
				io.WriteString(w, " | ")
			}
			repeat(w, " ", widths[i]-cell.width)
			cell.write(w)
		}
		io.WriteString(w, "\n")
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
		fmt.Fprintf(w, "@ Row %d", before+n+1)
		writeRule(w, names, values)
		for i, cell := range row {
			fmt.Fprintf(w, " %s%s | ", t.Names[i].text, t.Names[i].padding(names))
			cell.write(w)
			fmt.Fprintln(w)
		}
		fmt.Fprintln(w)
	}
}

// writeRule ends the line of a heading, and prints the line below it for columns of the given widths.
func writeRule(w io.Writer, widths ...int) {
	fmt.Fprintln(w)
	for i, n := range widths {
		if i > 0 {
			io.WriteString(w, "+")
		}
		repeat(w, "-", n+2)
	}
	fmt.Fprintln(w)
}

// repeat prints a character n times. It does so in pieces, because a column may be megabytes wide.
func repeat(w io.Writer, character string, n int) {
	const piece = 128
	for ; n > 0; n -= piece {
		io.WriteString(w, strings.Repeat(character, min(n, piece)))
	}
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
