package answer

import (
	"math"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// table returns a table with two clustering columns, the second descending.
func table() *schema.Table {
	t := &schema.Table{Keyspace: "ks", Name: "t", ByID: map[schema.ColumnID]*schema.Column{}}
	add := func(kind schema.ColumnKind, desc bool) *schema.Column {
		c := &schema.Column{ID: schema.ColumnID(len(t.ByID) + 1), Kind: kind, Type: types.TInt, Desc: desc, DroppedAt: math.MinInt64}
		t.ByID[c.ID] = c
		return c
	}
	t.PartitionKey = []*schema.Column{add(schema.PartitionKey, false)}
	t.Clustering = []*schema.Column{add(schema.Clustering, false), add(schema.Clustering, true)}
	t.Clustering[1].Position = 1
	t.Regular = []*schema.Column{add(schema.Regular, false)}
	return t
}

func ints(v ...byte) (out [][]byte) {
	for _, n := range v {
		out = append(out, []byte{0, 0, 0, n})
	}
	return out
}

// listed is a source of given partitions.
type listed = source

func sample() []Partition {
	d := row.Deletion{Timestamp: 5, Local: 50}
	marker := func(c row.Cut, closed, opened row.Deletion) row.Unfiltered {
		return row.Unfiltered{Marker: row.Marker{Cut: c, Closed: closed, Opened: opened}}
	}
	at := func(v int64, c ...byte) row.Unfiltered {
		return row.Unfiltered{Row: &row.Row{Clustering: ints(c...), Liveness: row.NoLiveness, Deletion: row.Live,
			Cells: []row.Cell{{Column: 4, Value: ints(1)[0], Timestamp: v, Local: row.NoLocal}}}}
	}
	return []Partition{
		{Key: ints(1)[0], Deletion: d, Items: []row.Unfiltered{at(9, 1, 2)}},
		{Key: ints(2)[0], Deletion: row.Live, Items: []row.Unfiltered{
			marker(row.Cut{}, row.Live, d), at(7, 1, 2), marker(row.Cut{Values: ints(3), After: true}, d, row.Live), at(8, 4, 1),
		}},
	}
}

// FuzzDecode checks that no input makes the decoder panic, and that everything it accepts can be merged and compared.
func FuzzDecode(f *testing.F) {
	t := table()
	l := row.NewLayout(t)
	for _, limit := range []int{0, 1, 2} {
		b, err := Append(nil, l, &request.Read{Table: t, RowLimit: limit}, &listed{left: sample()}, merge.Purger{}, 0)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Fuzz(func(_ *testing.T, b []byte) {
		a, err := Decode(b, t)
		if err != nil {
			return
		}
		good := &Answer{Partitions: sample()}
		if m, err := Merge(l, []*Answer{good, a}, false); err == nil {
			Diff(l, m, good, nil, false)
			Diff(l, m, a, nil, false)
		}
	})
}

// TestLimits checks that an answer ends after the last requested row, and closes an open range deletion there.
func TestLimits(t *testing.T) {
	tb := table()
	l := row.NewLayout(tb)
	for _, v := range []struct {
		rows, inPartition int
		partitions, items int
		more, whole       bool
	}{{0, 0, 2, 4, false, true}, {1, 0, 1, 1, true, false}, {2, 0, 2, 3, true, false}, {0, 1, 2, 3, false, false}} {
		b, err := Append(nil, l, &request.Read{Table: tb, RowLimit: v.rows, PartitionLimit: v.inPartition}, &listed{left: sample()}, merge.Purger{}, 0)
		if err != nil {
			t.Fatal(err)
		}
		a, err := Decode(b, tb)
		if err != nil {
			t.Fatal(err)
		}
		last := &a.Partitions[len(a.Partitions)-1]
		if len(a.Partitions) != v.partitions || len(last.Items) != v.items || a.More != v.more || last.Whole != v.whole {
			t.Errorf("%+v: %+v", v, a)
		}
		if n := len(last.Items); v.items == 3 && (last.Items[n-1].Row != nil || !last.Items[n-1].Marker.Opened.IsLive()) {
			t.Errorf("%+v: the deletion is open", v)
		}
	}
}
