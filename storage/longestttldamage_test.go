package storage

import (
	"bytes"
	"errors"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDamagedLongestTTL overwrites a value of a long TTL by one of a short TTL, so that only longest-ttl.json knows of the
// first. Whatever happens to that file, no later start may believe in a shorter TTL.
func TestDamagedLongestTTL(t *testing.T) {
	const long, name = 90_000, "/d/longest-ttl.json"
	table := newTable("expiring", col{"k", schema.PartitionKey, types.TInt, false}, col{"c", schema.Clustering, types.TInt, false},
		col{"v", schema.Regular, types.TInt, false})
	disk := vfs.NewMem()
	e, _ := mustOpen(t, "/d", Options{FS: disk}, table)
	for i, ttl := range []int32{long, 10} {
		cell := row.Cell{Column: table.ByName["v"].ID, Timestamp: int64(i + 1), TTL: ttl, Local: 1<<31 - 100, Value: int32Value(i)}
		if _, err := e.Apply([]request.Mutation{put(table, int32Value(1), [][]byte{int32Value(1)}, cell)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(e.Drain(t.Context()), e.Close()); err != nil {
		t.Fatal(err)
	}
	sound, err := vfs.ReadFile(disk, name, 1000)
	if err != nil {
		t.Fatal(err)
	}
	text := bytes.TrimSpace(sound)
	for what, c := range map[string]struct {
		content []byte
		want    int32
	}{
		"sound":                 {sound, long},
		"of an earlier version": {text, long},
		"flipped":               {bytes.Replace(sound, []byte("90000"), []byte("10000"), 1), row.Forever},
		"zeroed":                {make([]byte, len(sound)), row.Forever},
		"cut":                   {text[:len(text)-2], row.Forever},
		"deleted":               {nil, row.Forever},
	} {
		harmed := disk.KillClone()
		if err = harmed.Remove(name); c.content != nil {
			err = vfs.WriteFile(harmed, name, c.content)
		}
		if err != nil {
			t.Fatal(err)
		}
		for start := range 2 {
			e, _ := mustOpen(t, "/d", Options{FS: harmed}, table)
			if got := e.tables.Get(table.ID).LongestTTL(); got != c.want {
				t.Errorf("%s, start %d: the longest TTL is %d, not %d", what, start, got, c.want)
			}
			e.Close()
		}
	}
}
