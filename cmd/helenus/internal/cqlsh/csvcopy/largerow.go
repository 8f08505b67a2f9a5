package csvcopy

import (
	"bufio"
	"encoding/hex"
	"io"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

// largeRow is a row whose CSV text is written in pieces, because the whole text would take several times the row's memory.
type largeRow struct {
	columns []wire.ColumnSpec
	values  [][]byte
	endTurn func()
}

// release frees the row, and lets a reader fetch another large one. It does nothing for nil.
func (r *largeRow) release() {
	if r != nil {
		r.columns, r.values = nil, nil
		r.endTurn()
	}
}

// writeLarge writes the text that Dialect.AppendRow would make of the row.
func (o *options) writeLarge(to io.Writer, r *largeRow) error {
	w := bufio.NewWriterSize(to, 64<<10) // keeps the first error
	plainHex := !strings.ContainsAny(o.Delimiter+o.Quote+o.Escape, "x0123456789abcdef")
	for i, v := range r.values {
		if i > 0 {
			w.WriteString(o.Delimiter)
		}
		switch t := r.columns[i].Type; {
		case o.looksLikeNull(t, v):
			w.WriteString(o.Quote + o.Quote)
		case v != nil && t.Kind == types.Blob && plainHex:
			w.WriteString("0x")
			hex.NewEncoder(w).Write(v)
		case v != nil && t.IsString() && t.Validate(v) == nil:
			o.WriteProtected(w, v)
		default:
			o.WriteProtected(w, o.format.Append(nil, t, v))
		}
	}
	w.WriteString("\r\n")
	return w.Flush()
}
