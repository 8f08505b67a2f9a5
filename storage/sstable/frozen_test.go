package sstable

import (
	"bytes"
	"encoding/binary"
	"os"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// frozenTable returns a table with a frozen and a non-frozen user type among other columns.
func frozenTable() *schema.Table {
	addr := func(frozen bool) *types.Type {
		return &types.Type{Kind: types.UDT, Keyspace: "u", Name: "addr", Fields: []string{"no"}, Elems: []*types.Type{types.TInt}, Frozen: frozen}
	}
	t := &schema.Table{Keyspace: "u", Name: "t", ByName: map[string]*schema.Column{}, ByID: map[schema.ColumnID]*schema.Column{}, Options: schema.DefaultOptions()}
	for i, c := range []*schema.Column{
		{Name: "k", Kind: schema.PartitionKey, Type: types.TInt},
		{Name: "a", Kind: schema.Regular, Type: addr(true)},
		{Name: "m", Kind: schema.Regular, Type: types.TText},
		{Name: "u", Kind: schema.Regular, Type: addr(false)},
		{Name: "z", Kind: schema.Regular, Type: addr(true)},
	} {
		c.ID, c.DroppedAt = schema.ColumnID(i+1), row.NoTimestamp
		t.ByName[c.Name], t.ByID[c.ID] = c, c
		if c.Kind == schema.Regular {
			t.Regular = append(t.Regular, c)
		} else {
			t.PartitionKey = append(t.PartitionKey, c)
		}
	}
	return t
}

// TestForgottenFrozen reads a table whose header lacks FrozenType, as in Cassandra 3.0. The schema must supply it, also
// for a column dropped since.
func TestForgottenFrozen(t *testing.T) {
	table := frozenTable()
	dir, d := t.TempDir(), Descriptor{"nb", "1", "big"}
	w, err := NewWriter(vfs.OS{}, dir, d, WriterOptions{Table: table, Partitioner: "org.apache.cassandra.dht.Murmur3Partitioner",
		Compression: NoCompression, Encoding: DefaultEncodingStats})
	if err != nil {
		t.Fatal(err)
	}
	no := []byte{0, 0, 0, 4, 0, 0, 0, 3}
	for _, k := range []uint32{5, 1, 7} { // in token order
		r := row.Row{Liveness: row.NoLiveness, Deletion: row.Live, Cells: []row.Cell{
			{Column: 2, Value: no, Timestamp: 1, Local: row.NoLocal}, {Column: 3, Value: []byte("text"), Timestamp: 1, Local: row.NoLocal},
			{Column: 4, Path: []byte{0, 0}, Value: no[4:], Timestamp: 1, Local: row.NoLocal}, {Column: 5, Value: no, Timestamp: 1, Local: row.NoLocal},
		}}
		key := binary.BigEndian.AppendUint32(nil, k)
		if err := w.Append(partitionOf(string(key), row.Unfiltered{Row: &r})); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Finish(); err != nil {
		t.Fatal(err)
	}
	dump := func(table *schema.Table) string {
		r, err := Open(vfs.OS{}, dir, d, OpenOptions{Table: table})
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		var b bytes.Buffer
		if err := r.Verify(); err != nil {
			return err.Error()
		}
		if err := r.Fits(table); err != nil {
			return err.Error()
		}
		if err := r.Dump(&b, DumpOptions{}); err != nil {
			return err.Error()
		}
		return b.String()
	}
	want := dump(table)
	if strings.Count(want, `{"no": 3}`) != 6 {
		t.Fatal(want)
	}
	file, err := readSmall(vfs.OS{}, dir, d.File(CompStatistics), maxStatistics)
	if err != nil {
		t.Fatal(err)
	}
	stats, err := parseStatistics(file, CompStatistics, d.Version)
	if err != nil {
		t.Fatal(err)
	}
	forgot := 0
	for i := range stats.Header.Regular {
		c := &stats.Header.Regular[i]
		if inner, ok := unwrap(c.Type, "FrozenType"); ok {
			c.Type = inner
			forgot++
		}
	}
	if err := os.WriteFile(dir+"/"+d.File(CompStatistics), appendStatistics(nil, stats, NB), 0o600); err != nil || forgot != 2 {
		t.Fatal(forgot, err)
	}
	if got := dump(table); got != want {
		t.Errorf("by the schema: %s", firstDifference([]byte(got), []byte(want)))
	}
	dropped := frozenTable()
	a := dropped.ByName["a"]
	delete(dropped.ByName, "a")
	delete(dropped.ByID, a.ID)
	dropped.Regular, dropped.Dropped = dropped.Regular[1:], map[string]schema.DroppedColumn{"a": {Column: a, At: 5}}
	if got := dump(dropped); got != want {
		t.Errorf("with the column dropped: %s", firstDifference([]byte(got), []byte(want)))
	}
}
