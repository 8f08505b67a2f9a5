package storage

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestManifestLosesTruncation cuts a truncation off the manifest. The rows are still in the commit log, or in an SSTable
// that a reader has kept. The start must refuse, also after a restart in between, and its advice must work.
func TestManifestLosesTruncation(t *testing.T) {
	const name = "/d/" + manifest.Name
	for _, v := range []struct{ flushed, restarted bool }{{false, false}, {true, false}, {false, true}} {
		table, mem := kvTable("a"), vfs.NewMem()
		o := Options{FS: mem, Sync: SyncBatch}
		e, _ := mustOpen(t, "/d", o, table)
		kill := func(release func()) {
			mem = mem.KillClone()
			release()
			errorsOf(t, e.Close())
			o.FS = mem
		}
		mustApply(t, e, kv(table, 1, 1, 1, 1))
		if v.flushed {
			mustFlush(t, e)
		}
		mustApply(t, e, kv(table, 1, 2, 1, 1))
		reader, err := e.Live(table.ID)
		errorsOf(t, err)
		before, err := vfs.ReadFile(mem, name, 1<<20)
		errorsOf(t, errors.Join(err, e.Truncate(table.ID, nil)))
		if kill(reader.Release); v.restarted {
			e, _ = mustOpen(t, "/d", o, table)
			kill(func() {})
		}
		errorsOf(t, vfs.WriteFile(mem, name, before))
		e, err = Open("/d", o)
		errorsOf(t, err)
		if _, err = e.Replay(snapshotOf(table)); err == nil {
			t.Errorf("%+v: the engine starts, with the rows %q", v, values(t, e, table))
		} else if !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), name) {
			t.Errorf("%+v: %v", v, err)
		}
		if kill(func() {}); v.flushed {
			continue
		}
		errorsOf(t, errors.Join(mem.Remove(name), vfs.RemoveAll(mem, "/d/commitlog")))
		for range 2 {
			e, _ = mustOpen(t, "/d", o, table)
			mustApply(t, e, kv(table, 1, 3, 1, 1))
			if got := values(t, e, table); got != "1/3=1" {
				t.Errorf("%+v: rows %q after the advice", v, got)
			}
			kill(func() {})
		}
	}
}

// TestDiskThatDestroysBlocks has the disk that the manual rules out. It loses acknowledged writes, and the warning must not deny that.
func TestDiskThatDestroysBlocks(t *testing.T) {
	const acknowledged = 100
	table, mem := kvTable("a"), vfs.NewMem()
	mem.DestroysBlocks = true
	e, _ := mustOpen(t, "/d", Options{FS: mem, Sync: SyncBatch}, table)
	for k := range acknowledged {
		mustApply(t, e, kv(table, k, 1, 1, 1))
	}
	_, err := e.Apply([]request.Mutation{kv(table, acknowledged, 1, 1, 1)})
	errorsOf(t, errors.Join(err, e.FlushLog()))
	left := mem.CrashClone(harness.Rand(1))
	var log bytes.Buffer
	e, stats := mustOpen(t, "/d", Options{FS: left, Log: slog.New(slog.NewTextHandler(&log, nil))}, table)
	errorsOf(t, e.Close())
	if stats.Mutations >= acknowledged || !strings.Contains(log.String(), "Their number is unknown") {
		t.Errorf("%d writes are left, and the log says: %s", stats.Mutations, &log)
	}
}
