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

// Evidence says how well the files of a snapshot show that the memtables were flushed for it.
type Evidence int

const (
	// NoFlush means that there is no sign of a flush.
	NoFlush Evidence = iota
	// SomeFlush means that there is a sign, which a compaction or one of Cassandra's own flushes could also have left.
	SomeFlush
	// OwnFlush means that the live migration's witness, a prepared statement with the snapshot's tag, was flushed while the snapshot was
	// taken. Cassandra flushes that small table by itself only once an hour.
	OwnFlush
)

// Flushed returns the folders of the node's snapshot, grouped by their evidence of a flush.
//
// Cassandra does not record whether nodetool snapshot had --skip-flush. But that option applies to all tables of a command, so evidence
// of a flush in one table holds for all tables whose manifests have the same time. Before version 4.1 manifests have no time, and all
// tables are taken to come from one command.
func (n *Node) Flushed(ctx context.Context, tag string) (map[Evidence][]folder.Listed, error) {
	commands, evidence := map[int64][]folder.Listed{}, map[int64]Evidence{}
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
		found, err := n.evidenceIn(ctx, f, &m)
		if err != nil {
			return nil, err
		}
		command := cmp.Or(m.Created, new(time.Time)).UnixMilli()
		commands[command], evidence[command] = append(commands[command], f), max(evidence[command], found)
	}
	out := map[Evidence][]folder.Listed{}
	for command, folders := range commands {
		out[evidence[command]] = append(out[evidence[command]], folders...)
	}
	return out, nil
}

// evidenceIn judges the snapshot of one table. The folder f holds the manifest m.
func (n *Node) evidenceIn(ctx context.Context, f folder.Listed, m *snapshot.Manifest) (Evidence, error) {
	if m.Flushed != nil { // Helenus records the option
		if *m.Flushed {
			return OwnFlush, nil
		}
		return NoFlush, nil
	}
	var dirs []string
	for _, x := range n.Folders {
		if x.Keyspace == f.Keyspace && x.Table == f.Table && path.Base(x.Dir) == path.Base(f.Dir) {
			dirs = append(dirs, x.Dir)
		}
	}
	witnessed, tag := false, []byte(path.Base(f.Dir))
	if f.Keyspace == "system" && f.Table == "prepared_statements" {
		err := offline.ReadFolders(ctx, vfs.OS{}, dirs, []string{"prepared_id"}, time.Now().Unix(), func(values map[string][]byte) error {
			witnessed = witnessed || bytes.Contains(values["query_string"], tag)
			return nil
		})
		if err != nil {
			return NoFlush, err
		}
	}
	switch fresh := slices.ContainsFunc(dirs, func(dir string) bool { return hasNewSSTable(dir, m) }); {
	case fresh && witnessed:
		return OwnFlush, nil
	case fresh || witnessed:
		return SomeFlush, nil
	}
	return NoFlush, nil
}

// hasNewSSTable reports whether a folder has an SSTable of the manifest m that was written after the snapshot's command began. A copy of a
// file has a new time too, so the time must be within flushTime of the command.
func hasNewSSTable(dir string, m *snapshot.Manifest) bool {
	return m.Created != nil && slices.ContainsFunc(m.Files, func(name string) bool {
		info, err := os.Stat(path.Join(dir, name))
		return err == nil && info.ModTime().After(m.Created.Add(-fileClockLag)) && info.ModTime().Before(m.Created.Add(flushTime))
	})
}
