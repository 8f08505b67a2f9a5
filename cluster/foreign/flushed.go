package foreign

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/offline"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// fileClockLag is how far the time of a file may be behind the clock, because the kernel stamps files with a coarse clock.
	fileClockLag = 10 * time.Millisecond
	// flushTime is how long the first flush of a snapshot is expected to take at most.
	flushTime = 10 * time.Second
)

// Flushed returns the folders of the node's snapshot for which the memtables are known to have been flushed.
//
// Cassandra does not record whether nodetool snapshot had --skip-flush. But that option applies to all tables of a command, so evidence
// of a flush in one table holds for all tables whose manifests have the same time. Before version 4.1 manifests have no time, and all
// tables are taken to come from one command.
func (n *Node) Flushed(ctx context.Context, tag string) (out []folder.Listed, err error) {
	commands, flushed := map[int64][]folder.Listed{}, map[int64]bool{}
	for _, f := range n.Folders {
		b, err := os.ReadFile(path.Join(f.Dir, "manifest.json"))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		var m snapshot.Manifest
		// Only one of a table's data directories has its manifest.
		if path.Base(f.Dir) != tag || json.Unmarshal(b, &m) != nil {
			continue
		}
		command := cmp.Or(m.Created, new(time.Time)).UnixMilli()
		if commands[command] = append(commands[command], f); !flushed[command] {
			if flushed[command], err = n.showsFlush(ctx, f, &m); err != nil {
				return nil, err
			}
		}
	}
	for command, folders := range commands {
		if flushed[command] {
			out = append(out, folders...)
		}
	}
	return out, nil
}

// showsFlush reports whether the snapshot of one table has evidence of a flush. The folder f holds the manifest m. An SSTable that was
// written while the command ran is such evidence. So is the statement with the snapshot's tag, which the live migration has prepared.
func (n *Node) showsFlush(ctx context.Context, f folder.Listed, m *snapshot.Manifest) (bool, error) {
	if m.Flushed != nil {
		return *m.Flushed, nil
	}
	var dirs []string
	for _, x := range n.Folders {
		if x.Keyspace == f.Keyspace && x.Table == f.Table && path.Base(x.Dir) == path.Base(f.Dir) {
			dirs = append(dirs, x.Dir)
		}
	}
	if slices.ContainsFunc(dirs, func(dir string) bool { return hasNewSSTable(dir, m) }) {
		return true, nil
	}
	if f.Keyspace != "system" || f.Table != "prepared_statements" {
		return false, nil
	}
	found, tag := false, []byte(path.Base(f.Dir))
	err := offline.ReadFolders(ctx, vfs.OS{}, dirs, []string{"prepared_id"}, time.Now().Unix(), func(values map[string][]byte) error {
		found = found || bytes.Contains(values["query_string"], tag)
		return nil
	})
	return found, err
}

// hasNewSSTable reports whether a folder has an SSTable of the manifest m that was written after the snapshot's command began. A copy of a
// file has a new time too, so the time must be within flushTime of the command.
func hasNewSSTable(dir string, m *snapshot.Manifest) bool {
	return m.Created != nil && slices.ContainsFunc(m.Files, func(name string) bool {
		info, err := os.Stat(path.Join(dir, name))
		return err == nil && info.ModTime().After(m.Created.Add(-fileClockLag)) && info.ModTime().Before(m.Created.Add(flushTime))
	})
}
