package origin

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// selection describes one of the SELECT statements that together answer a read.
type selection struct {
	// The fields "key", "tokens" and "rows" say what to read. If the partition key is nil, the statement reads the token range instead.
	key    []byte
	tokens request.KeyRange
	rows   []request.Filter
	// If this clustering key is set, the reader skips that row and all rows that come before it in the read's order.
	after [][]byte
	// sifted is set if the statement returns more rows than the read's slices select, so the reader must filter them.
	sifted bool
	// splits counts how often a larger token range was split to make this selection's range.
	splits int
}

// staticOnly reports whether a read selects only the static row of each partition.
func staticOnly(rd *request.Read) bool { return rd.Slices != nil && len(rd.Slices) == 0 }

// selectionsOf returns the statements that read one partition, in the order of the read. If key is nil, the statements read a token range
// instead.
func (r *reader) selectionsOf(key []byte, after [][]byte) (out []selection) {
	rd, t := r.rd, r.rd.Table
	wanted := rd.Slices
	if len(wanted) == 0 || len(t.Clustering) == 0 {
		wanted = []row.Slice{row.All}
	}
	for _, s := range wanted {
		start, end := row.StartCut(s.Start), row.EndCut(s.End)
		if cut := (row.Cut{Values: after, After: !rd.Reversed}); after != nil && rd.Reversed && row.CompareCuts(t, cut, end) < 0 {
			end = cut
		} else if after != nil && !rd.Reversed && row.CompareCuts(t, cut, start) > 0 {
			start = cut
		}
		if row.CompareCuts(t, start, end) < 0 {
			out = sliceutil.Append(out, request.Relations(t, start, end), func(rows []request.Filter) selection { return selection{key: key, rows: rows} })
		}
	}
	// A range read needs a single statement to keep its rows in order, and a SERIAL read needs a single statement to be atomic.
	if len(out) > 1 && (key == nil || r.level.IsSerial()) {
		return []selection{{key: key, after: after, sifted: true}}
	}
	if rd.Reversed {
		slices.Reverse(out)
	}
	return out
}

// This method reports whether a row belongs to the read. It is used for a selection that returns more rows than the read asks for.
func (r *reader) wants(s *selection, clustering [][]byte) bool {
	t := r.rd.Table
	if s.after != nil {
		if c := row.CompareClustering(t, clustering, s.after); c == 0 || (c < 0) != r.rd.Reversed {
			return false
		}
	}
	return r.rd.Slices == nil || slices.ContainsFunc(r.rd.Slices, func(s row.Slice) bool {
		return row.StartCut(s.Start).CompareRow(t, clustering) > 0 && row.EndCut(s.End).CompareRow(t, clustering) < 0
	})
}

// plan sets r.queue and r.keys to the statements and partitions that the read has to go through, starting after r.rd.After.
func (r *reader) plan() error {
	rd, after := r.rd, r.rd.After
	if after != nil && after.Clustering != nil {
		r.queue = r.selectionsOf(after.Key, after.Clustering)
	}
	if rd.Keys != nil {
		r.keys = rd.Keys
		if after != nil {
			r.keys = rd.Keys[slices.IndexFunc(rd.Keys, func(k []byte) bool { return bytes.Equal(k, after.Key) })+1:]
		}
		return nil
	}
	tokens := rd.Range
	if after != nil {
		tokens.Start = request.KeyBound{Token: r.c.o.Partitioner.Token(after.Key)}
		if err := r.planTwins(after.Key, tokens.Start.Token); err != nil {
			return err
		}
	}
	if a, b := tokens.Start, tokens.End; !b.Open && (b.Token == r.c.o.Partitioner.Min() || !a.Open && !a.Token.Less(b.Token) && !(a.Inclusive && b.Inclusive)) {
		// The range is empty. It is not sent, because Cassandra could take it for the whole ring.
		return nil
	}
	for _, s := range r.selectionsOf(nil, nil) {
		s.tokens = tokens
		r.queue = append(r.queue, s)
	}
	return nil
}

// planTwins queues statements for the partitions that share the given key's token and sort after that key. These partitions need
// statements of their own, because a token range cannot begin between two partitions with the same token.
func (r *reader) planTwins(key []byte, at token.Token) error {
	t := r.rd.Table
	x := new(text).add("SELECT DISTINCT ", keyNames(t), " FROM ", tableName(t), " WHERE token(", keyNames(t), ") = ").value(nil, r.c.o.Partitioner.Append(nil, at))
	p, err := r.fetch(x, 0, nil)
	for i := 0; err == nil && i < len(p.rows); i++ {
		if twin := request.JoinKey(p.rows[i]); bytes.Compare(twin, key) > 0 {
			r.queue = append(r.queue, r.selectionsOf(twin, nil)...)
		}
	}
	// The origin may fail this query because of too many tombstones. A scan then goes on without the result, and is very unlikely to miss
	// rows. Two keys with the same token are extremely rare, and the tombstones lie in a part of the partition that was already read.
	if r.pace != nil && overwhelms(err) {
		return nil
	}
	return clientError(err, r.level, "")
}

func keyNames(t *schema.Table) string {
	return strings.Join(sliceutil.Map(t.PartitionKey, nameOf), ", ")
}

// textOf returns the CQL of a selection.
func (r *reader) textOf(s *selection) *text {
	rd, t := r.rd, r.rd.Table
	x := (&text{b: make([]byte, 0, 512)}).add("SELECT ", keyNames(t))
	for _, c := range t.Clustering {
		x.add(", ", nameOf(c))
	}
	for _, c := range r.columns {
		name := nameOf(c)
		if x.add(", ", name); !r.shape.unstamped[c.ID] {
			x.add(", writetime(", name, "), ttl(", name, ")")
		}
	}
	x.add(" FROM ", tableName(t)).where(t, s.key, s.rows)
	for i, b := range []request.KeyBound{s.tokens.Start, s.tokens.End} {
		if s.key != nil || b.Open {
			continue
		}
		if x.term(" AND ", "token(", keyNames(t), ") ", "><"[i:i+1]); b.Inclusive {
			x.add("=")
		}
		x.value(nil, r.c.o.Partitioner.Append([]byte{}, b.Token))
	}
	filters := sliceutil.Filter(r.filters, func(f request.Filter) bool { return !rd.Reversed && s.takes(f) })
	for _, f := range filters {
		x.relation(f)
	}
	number := func(n int) []byte { return types.AppendInt32(nil, int32(min(n, math.MaxInt32))) }
	if rd.Reversed && len(t.Clustering) > 0 {
		x.add(" ORDER BY ", nameOf(t.Clustering[0]), map[bool]string{false: " DESC", true: " ASC"}[t.Clustering[0].Desc])
	}
	switch n := rd.Nearest; {
	case n != nil:
		x.add(" ORDER BY ", nameOf(n.Column), " ANN OF ").value(nil, n.Query).add(" LIMIT ").value(nil, number(n.Limit))
	case len(r.filters) > 0 || s.sifted || len(t.Clustering) == 0:
	case rd.Distinct || staticOnly(rd):
		x.add(" PER PARTITION LIMIT 1")
	case rd.PartitionLimit > 0:
		x.add(" PER PARTITION LIMIT ").value(nil, number(rd.PartitionLimit))
	}
	if (len(filters) > 0 || s.key == nil && len(s.rows) > 0) && !r.c.rails.noFiltering.Load() {
		x.add(allowFiltering)
	}
	return x
}

// This method reports whether a filter can be added to this selection's SELECT in a form that every Cassandra version accepts. This node
// also applies all filters itself, so leaving a filter out of the statement only costs time.
func (s *selection) takes(f request.Filter) bool {
	switch {
	case f.Op > request.OpTerm || f.Op == request.OpNEQ || f.Op == request.OpIN:
		return false
	case f.Column.Type.Kind == types.Counter: // Cassandra's replicas would test their own sums, and so miss rows
		return false
	case f.Column.Kind == schema.PartitionKey:
		return s.key == nil && s.tokens.Start.Open && s.tokens.End.Open
	}
	return f.Column.Kind != schema.Clustering || len(s.rows) == 0
}
