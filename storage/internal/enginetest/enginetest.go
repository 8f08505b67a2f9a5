// Package enginetest lets the tests of a part of storage run a whole engine, through its exported methods alone.
package enginetest

import (
	"encoding/binary"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Open returns an engine that has replayed its log, and has the given tables. It keeps its data in memory if dir is empty.
func Open(t testing.TB, dir string, opts storage.Options, tables ...*schema.Table) *storage.Engine {
	t.Helper()
	e, err := storage.Open(dir, opts)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := e.Replay(schema.SnapshotOf(tables...)); err != nil {
		t.Fatal(err)
	}
	return e
}

// Put returns a mutation that writes one cell of a row.
func Put(t *schema.Table, key []byte, clustering [][]byte, c row.Cell) request.Mutation {
	var b request.Builder
	b.Reset(t, key, token.Murmur3{}.Token(key))
	b.Row(clustering)
	b.Cell(c)
	return b.Mutation()
}

// Int32 returns a value of the type int.
func Int32(v int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(v)) }

// CountRows runs a read to its end.
func CountRows(t testing.TB, e *storage.Engine, rd *request.Read) (n int) {
	it, err := e.Read(t.Context(), rd)
	if err != nil {
		t.Fatal(err)
	}
	defer it.Close()
	for it.NextPartition() {
		for it.NextRow() != nil {
			n++
		}
	}
	if err := it.Err(); err != nil {
		t.Fatal(err)
	}
	return n
}
