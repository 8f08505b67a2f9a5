package loader

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// maxTerms limits the assignments of one statement.
const maxTerms = 100

// stamp is the timestamp of a write and its remaining TTL. The TTL is 0 if the write does not expire.
type stamp struct {
	at  int64
	ttl int32
}

func stampOf(at, expiry, now int64) stamp {
	if expiry == row.NoLocal || expiry <= now {
		return stamp{at: at}
	}
	return stamp{at, int32(expiry - now)}
}

func cellStamp(c *row.Cell, now int64) stamp {
	if c.IsTombstone() {
		return stamp{at: c.Timestamp}
	}
	return stampOf(c.Timestamp, c.Local, now)
}

func (s stamp) values() [][]byte { return [][]byte{types.AppendInt32(nil, s.ttl)} }

func write(text string, values [][]byte, at int64, idempotent bool) step {
	return func(s *session) error {
		if s.caution.skipsOld(at) {
			return nil
		}
		_, err := s.run(text, values, at, idempotent)
		return err
	}
}

// deletion deletes rows, or one column of a row.
func (t *target) deletion(w clause, column string, d row.Deletion) []step {
	if d.IsLive() {
		return nil
	}
	return []step{write("DELETE "+column+" FROM "+t.name+w.asWhere(), w.values, d.Timestamp, true)}
}

func (t *target) update(w, set clause, s stamp, idempotent bool) step {
	text := "UPDATE " + t.name + " USING TTL ? SET " + strings.Join(set.terms, ", ") + w.asWhere()
	return write(text, slices.Concat(s.values(), set.values, w.values), s.at, idempotent)
}

// row returns the steps that write a row. An INSERT writes the row marker. The other cells are grouped by timestamp and TTL, and one
// UPDATE writes each group. The row may be nil. An expired cell becomes a tombstone.
func (t *target) row(key []byte, r *row.Row) []step {
	if r == nil {
		return nil
	}
	w, now := t.where(key, r.Clustering), time.Now().Unix()
	steps := t.deletion(w, "", r.Deletion)
	for _, d := range r.Complex {
		if name := t.names[d.Column]; name != "" {
			steps = append(steps, t.deletion(w, name, d.Deletion)...)
		}
	}
	marker, marked := stampOf(r.Liveness.Timestamp, r.Liveness.Expiry, now), r.Liveness.IsLive(now)
	insert, updates := clause{slices.Clip(t.keys[:len(w.values)]), slices.Clip(w.values)}, map[stamp]clause{}
	for i := range r.Cells {
		c := &r.Cells[i]
		name, typ, s := t.names[c.Column], t.table.ByID[c.Column].Type, cellStamp(c, now)
		switch {
		case name == "":
		// In a compact table, the cell of the hidden column takes the place of the row marker.
		case typ.Kind == types.Empty:
			if marker, marked = s, c.IsLive(now); !marked && len(w.terms) == len(t.keys) {
				steps = append(steps, t.deletion(w, "", row.Deletion{Timestamp: c.Timestamp, Local: now})...)
			}
		case typ.Kind == types.List && c.Path != nil:
			if i == 0 || r.Cells[i-1].Column != c.Column {
				steps = append(steps, t.list(w, name, r.CellsOf(c.Column), now))
			}
		case marked && s == marker && c.Path == nil && c.IsLive(now):
			insert = insert.with(name, c.Value)
		default:
			if updates[s] = updates[s].with(assignment(name, typ, c, c.IsLive(now))); len(updates[s].terms) == maxTerms {
				steps = append(steps, t.update(w, updates[s], s, true))
				delete(updates, s)
			}
		}
	}
	for s, set := range updates {
		steps = append(steps, t.update(w, set, s, true))
	}
	if marked {
		text := fmt.Sprintf("INSERT INTO %s (%s) VALUES (?%s) USING TTL ?", t.name, strings.Join(insert.terms, ", "), strings.Repeat(", ?", len(insert.terms)-1))
		steps = append(steps, write(text, slices.Concat(insert.values, marker.values()), marker.at, true))
	}
	return steps
}

// single returns a list or set of one element.
func single(element []byte) []byte { return types.AppendElement(types.AppendCount(nil, 1), element) }

// assignment returns the SET term that writes or deletes a cell. The cell must not be a list element.
func assignment(name string, typ *types.Type, c *row.Cell, live bool) (term string, value []byte) {
	if live {
		value = c.Value
	}
	switch {
	case c.Path == nil:
		return name + " = ?", value
	case typ.Kind == types.UDT:
		// If the field is not known, this placeholder makes the cluster refuse the statement.
		field := "unknown field"
		if len(c.Path) == 2 && int(binary.BigEndian.Uint16(c.Path)) < len(typ.Fields) {
			field = typ.Fields[binary.BigEndian.Uint16(c.Path)]
		}
		return name + "." + cql.QuoteIdent(field) + " = ?", value
	case !live:
		return name + " = " + name + " - ?", single(c.Path)
	case typ.Kind == types.Map:
		return name + " = " + name + " + ?", types.AppendElement(single(c.Path), value)
	}
	return name + " = " + name + " + ?", single(c.Path)
}

// This method reads the value that a column of a row has in the target cluster now.
func (t *target) current(s *session, w clause, name string) ([]byte, error) {
	res, err := s.run("SELECT "+name+" FROM "+t.name+w.asWhere()+" LIMIT 1", w.values, row.NoTimestamp, true)
	if err != nil || len(res.Rows) == 0 {
		return nil, err
	}
	return res.Rows[0][0], nil
}

// list returns a step that appends the given list elements, unless the cluster's list already has them. The step must compare values,
// because CQL cannot write a list element under its original cell path.
func (t *target) list(w clause, name string, cells []row.Cell, now int64) step {
	cells = slices.DeleteFunc(slices.Clone(cells), func(c row.Cell) bool { return !c.IsLive(now) })
	for i := range cells {
		cells[i].Value = bytes.Clone(cells[i].Value)
	}
	return atQuorum(func(s *session) error {
		list, err := t.current(s, w, name)
		present := map[string]int{}
		if len(list) > 0 {
			var elements []string
			elements, err = types.Texts(list)
			for _, e := range elements {
				present[e]++
			}
		}
		var missing [][]byte
		occupied := len(present) > 0
		for i := 0; i < len(cells) && err == nil; i++ {
			c := &cells[i]
			if present[string(c.Value)]--; present[string(c.Value)] < 0 {
				if occupied && s.caution.skipsDiffering() {
					return nil
				}
				missing = append(missing, c.Value)
			}
			if at := cellStamp(c, now); len(missing) == maxTerms || len(missing) > 0 && (i == len(cells)-1 || cellStamp(&cells[i+1], now) != at) {
				set := clause{}.with(name+" = "+name+" + ?", t.table.ByID[c.Column].Type.AppendCollection(nil, missing))
				err, missing = t.update(w, set, at, false)(s), nil
			}
		}
		return err
	})
}

// counterRow returns the steps that set the cluster's counters to their values in r. The row r is a live row from the SSTable, or nil.
func (t *target) counterRow(key []byte, r *row.Row) (steps []step) {
	for i := 0; r != nil && i < len(r.Cells); i++ {
		w, name, lacks := t.where(key, r.Clustering), t.names[r.Cells[i].Column], row.CounterTotal(r.Cells[i].Value)
		if name == "" {
			continue
		}
		at := r.Cells[i].Timestamp
		steps = append(steps, atQuorum(func(s *session) error {
			if s.caution.skipsOld(at) {
				return nil
			}
			have, err := t.current(s, w, name)
			if err != nil {
				return err
			}
			if len(have) == 8 {
				if lacks -= int64(binary.BigEndian.Uint64(have)); lacks == 0 || s.caution.skipsDiffering() {
					return nil
				}
			}
			values := append([][]byte{types.AppendInt64(nil, lacks)}, w.values...)
			return write("UPDATE "+t.name+" SET "+name+" = "+name+" + ?"+w.asWhere(), values, row.NoTimestamp, false)(s)
		}))
	}
	return steps
}
