// Package notice keeps, for each change feed, a queue of the keys that this replica has changed. A notice only says where to look: the
// feed's runner reads the present state of the row. So a notice may be repeated, but it must not be lost unseen. Whatever loses notices
// leaves an Order for a scan instead. cluster/feed/DESIGN.md has the reasons.
//
// A queue lies in memory, and a start makes its notices again from the commit log. A checkpoint saves the notices that no runner has
// acknowledged yet, so that the commit log can be released. A feed that keeps up therefore writes almost nothing.
package notice

import (
	"encoding/binary"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Kind says which part of a partition has changed. The numbers are stored and sent to other nodes.
type Kind byte

// These are the kinds of notices.
const (
	Row Kind = iota
	Static
	// Range is a deletion of several rows. Each row that the deletion has hidden on this replica has a notice of its own.
	Range
	// UnlistedRange is a deletion of several rows whose keys are not known.
	UnlistedRange
)

// Notice names a part of a partition that has changed.
type Notice struct {
	// Table is an index into Feed.Tables.
	Table int
	Kind  Kind
	Key   []byte
	// Part is the clustering of a Row, as row.AppendValues encodes it, or the slice of a range, as row.AppendSlice encodes it.
	Part []byte
}

func (n *Notice) appendTo(dst []byte) []byte {
	dst = append(binary.AppendUvarint(dst, uint64(n.Table)), byte(n.Kind))
	return appendBytes(appendBytes(dst, n.Key), n.Part)
}

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

// Each decodes the notices of a Batch, and calls f for each of them. The notices share the memory of b.
func Each(b []byte, f func(*Notice) error) error {
	var n Notice
	for r := (row.Reader{B: b}); len(r.B) > 0; {
		if n = decode(&r); r.Bad || n.Kind > UnlistedRange {
			return row.ErrEncoding
		}
		if err := f(&n); err != nil {
			return err
		}
	}
	return nil
}

// Skip returns what follows the notices that begin within the first so many bytes.
func Skip(b []byte, bytes int) []byte {
	r := row.Reader{B: b}
	for len(r.B) > 0 && len(b)-len(r.B) < bytes {
		decode(&r)
	}
	return r.B
}

func decode(r *row.Reader) Notice {
	return Notice{Table: int(min(r.Uvarint(), maxTables)), Kind: Kind(r.Byte()), Key: r.Bytes(), Part: r.Bytes()}
}

// maxTables is more than the number of tables that a feed can have.
const maxTables = 1 << 20

// emit calls f for each notice that a mutation causes. The parameter "hidden" lists the rows that the mutation's deletions hide, or is nil if
// they are not known.
func emit(m *request.Mutation, table int, hidden *hiddenRows, f func(Notice)) {
	t, ranges := m.Table, UnlistedRange
	if hidden != nil {
		ranges = Range
	}
	var values [4][]byte
	for c := m.Changes(); c.Next(); {
		switch {
		case c.Row:
			r := row.Reader{B: c.Encoded}
			r.Values(values[:0], len(t.Clustering))
			f(Notice{table, Row, m.Key, c.Encoded[:len(c.Encoded)-len(r.B)]})
		case c.Static:
			f(Notice{table, Static, m.Key, nil})
		case len(t.Clustering) == 0:
			f(Notice{table, Row, m.Key, row.AppendValues(nil, nil)})
		case c.Range:
			f(Notice{table, ranges, m.Key, row.AppendSlice(nil, c.Slice)})
		default:
			if f(Notice{table, ranges, m.Key, row.AppendSlice(nil, row.All)}); len(t.Static) > 0 {
				f(Notice{table, Static, m.Key, nil})
			}
		}
	}
	if hidden != nil {
		for r := (row.Reader{B: hidden.clusterings}); len(r.B) > 0; {
			f(Notice{table, Row, m.Key, r.Bytes()})
		}
	}
}

// Cause says why the notices do not cover all changes of a table. The values are stored and sent to other nodes.
type Cause string

// These are the causes of an Order.
const (
	// Missed means that rows have changed without notices, or that notices were lost.
	Missed Cause = "missed"
	// Lost means that this replica has lost rows, and has no tombstones for them.
	Lost      Cause = "lost"
	Truncated Cause = "truncated"
	// Restored means that the node has been set back to a snapshot.
	Restored Cause = "restored"
)

// Order asks for a scan of a table.
type Order struct {
	Table schema.UUID `json:"table"`
	Cause Cause       `json:"cause"`
}
