package storage

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// threeBytes is too short for an int.
var threeBytes = []byte{1, 2, 3}

// badWrites returns writes to partition 1 of a kvTable that no SSTable can hold, with the rows that must remain of each. The table has
// the row 1/1=7 before. Each write also has the good row 1/2=8, unless it cannot be decoded at all.
func badWrites(t *schema.Table) map[string]badWrite {
	with := func(add func(b *request.Builder)) request.Mutation {
		var b request.Builder
		b.Reset(t, int32Value(1), token.Murmur3{}.Token(int32Value(1)))
		add(&b)
		b.Row([][]byte{int32Value(2)})
		b.Cell(number(3, 8, 5))
		return b.Mutation()
	}
	return map[string]badWrite{
		"cell": {with(func(b *request.Builder) {
			b.Row([][]byte{int32Value(1)})
			b.Cell(row.Cell{Column: 3, Value: threeBytes, Timestamp: 5, Local: row.NoLocal})
			b.Cell(number(4, 9, 5))
		}), "1/1=9 1/2=8"}, // the function "values" prints a row's first cell, which is then that of the column w
		"clustering": {with(func(b *request.Builder) {
			b.Row([][]byte{threeBytes})
			b.Cell(number(3, 9, 5))
		}), "1/1=7 1/2=8"},
		"bound": {with(func(b *request.Builder) {
			bound := row.Bound{Values: [][]byte{threeBytes}, Inclusive: true}
			b.DeleteRange(row.Slice{Start: bound, End: bound}, row.Deletion{Timestamp: 4, Local: 100})
		}), "1/1=7 1/2=8"},
	}
}

type badWrite struct {
	mutation request.Mutation
	rows     string
}

// asideFiles returns the content of the files that an engine lists as invalid writes.
func asideFiles(t *testing.T, e *Engine) (contents [][]byte) {
	t.Helper()
	found, err := e.Transfers().Leftovers()
	errorsOf(t, err)
	for _, x := range found {
		names, err := e.opts.FS.List(x.Dir)
		if err != nil || x.Kind != folder.LeftInvalid {
			t.Fatalf("%+v: %v", x, err)
		}
		for _, name := range names {
			content, err := vfs.ReadFile(e.opts.FS, path.Join(x.Dir, name), 1<<20)
			errorsOf(t, err)
			contents = append(contents, content)
		}
	}
	return contents
}

// TestInvalidWriteIsSetAside brings a write that no SSTable can hold to a flush, to a replay, and from a peer. The other rows and tables
// must go on working, also after another restart, and the bytes of the write must be kept once.
func TestInvalidWriteIsSetAside(t *testing.T) {
	table, other := withIndex(kvTable("a")), kvTable("b")
	writes := badWrites(table)
	garbled := kv(table, 1, 2, 8, 5)
	garbled.Data = garbled.Data[:len(garbled.Data)-1]
	writes["garbled"] = badWrite{garbled, "1/1=7"}
	for name, w := range writes {
		for _, way := range []string{"replay", "flush", "peer"} {
			if name == "garbled" && way != "replay" {
				break // only a log can hold it, because a peer's message would be refused
			}
			t.Run(name+"/"+way, func(t *testing.T) {
				var log bytes.Buffer
				fs := vfs.NewMem()
				opts := Options{FS: fs, Sync: SyncBatch, Log: slog.New(slog.NewTextHandler(&log, nil))}
				e, _ := mustOpen(t, "/d", opts, table, other)
				restart := func() {
					killed := opts.FS.(*vfs.Mem).KillClone()
					errorsOf(t, e.Close())
					opts.FS = killed
					e, _ = mustOpen(t, "/d", opts, table, other)
				}
				mustApply(t, e, kv(table, 1, 1, 7, 1))
				mustFlush(t, e)
				record := request.EncodeMutations(nil, []request.Mutation{w.mutation})
				switch way {
				case "flush":
					mustApply(t, e, w.mutation)
				case "peer":
					ms, err := request.DecodeMutations(record, func(schema.UUID) *schema.Table { return table })
					errorsOf(t, err)
					_, err = e.Apply(ms)
					wantInvalid(t, err)
					_, err = e.ApplyDecided(ms)
					errorsOf(t, err)
				case "replay":
					_, _, err := e.append([]request.Mutation{w.mutation}, &scratch{})
					errorsOf(t, err)
				}
				mustApply(t, e, kv(other, 3, 3, 3, 1))
				if way == "replay" {
					restart()
					restart()
				}
				mustFlush(t, e)
				restart()
				if got := values(t, e, table) + ", " + values(t, e, other); got != w.rows+", 3/3=3" {
					t.Errorf("the tables have %s, want %s", got, w.rows)
				}
				kept := asideFiles(t, e)
				if len(kept) != 1 || (way != "flush" && !bytes.Equal(kept[0], record)) || (name != "garbled" && !bytes.Contains(kept[0], threeBytes)) {
					t.Errorf("%x is set aside, want %x", kept, record)
				}
				errorsOf(t, e.Close())
				if !strings.Contains(log.String(), "A write is set aside") {
					t.Errorf("the log has only:\n%s", &log)
				}
			})
		}
	}
}

func wantInvalid(t *testing.T, err error) {
	t.Helper()
	if refusal, ok := errors.AsType[*cql.Error](err); !ok || refusal.Code != cql.CodeInvalid {
		t.Errorf("the error is %v, want an InvalidRequest", err)
	}
}

// TestStatementValuesAreValidated puts an invalid value into each place of a statement's mutation. A valid and an empty one must pass.
func TestStatementValuesAreValidated(t *testing.T) {
	pair := types.TupleOf(types.TInt)
	table := newTable("a", col{"p", schema.PartitionKey, pair, false}, col{"c", schema.Clustering, pair, false},
		col{"v", schema.Regular, pair, false}, col{"m", schema.Regular, types.MapOf(pair, pair, false), false})
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, table)
	defer e.Close()
	good := types.AppendField(nil, int32Value(1))
	for place := range 6 {
		for _, field := range [][]byte{int32Value(2), {}, threeBytes} {
			t.Run(fmt.Sprintf("%d/%x", place, field), func(t *testing.T) {
				v := slices.Repeat([][]byte{good}, 6)
				v[place] = types.AppendField(nil, field)
				var b request.Builder
				b.ResetValidating(table, v[0], token.Murmur3{}.Token(v[0]))
				b.DeleteRange(row.Slice{Start: row.All.Start, End: row.Bound{Values: v[1:2]}}, row.Deletion{Timestamp: 1, Local: 100})
				b.Row(v[2:3])
				b.Cell(row.Cell{Column: 3, Value: v[3], Timestamp: 2, Local: row.NoLocal})
				b.Cell(row.Cell{Column: 4, Path: v[4], Value: v[5], Timestamp: 2, Local: row.NoLocal})
				ms, before := []request.Mutation{b.Mutation()}, e.Writes()
				_, err := e.Apply(ms)
				if len(field) != len(threeBytes) {
					errorsOf(t, errors.Join(err, e.Check(ms)))
					return
				}
				wantInvalid(t, err)
				wantInvalid(t, e.Check(ms))
				if e.Writes() != before {
					t.Error("the write has reached the log")
				}
			})
		}
	}
	if kept := asideFiles(t, e); kept != nil {
		t.Errorf("%x is set aside", kept)
	}
}
