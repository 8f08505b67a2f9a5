// Package stray finds the files in a node's folder that a start has neither put to use, nor set aside, nor removed. Such a file wastes
// space for good, or a later start mistakes it for something else.
//
// The package shares no logic with the node's own cleaning. It compares the names of the files with the manifest and with a list of its own.
// It judges only the files from before the start, because newer ones belong to work that is still running.
package stray

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

var (
	// inTable splits a path into a table's folder, the table's id, and the rest.
	inTable = regexp.MustCompile(`^([^/]+/[^/]+-([0-9a-f]{32}))/(.+)$`)
	// component splits the path of an SSTable's file, below its table's folder, into the folder of an index and the SSTable's name.
	component = regexp.MustCompile(`^(\.[^/]+/)?([a-z]{2}-[^-/]+-(?:big|bti))-[^/]+$`)
	temporary = regexp.MustCompile(`\.(tmp|new|copy)$|\.helenus-rewrite$|^snapshot-.*\.pending$`)
	// kept matches the files in a table's folder that wait for the operator.
	kept = regexp.MustCompile(`^(\.[^/]+/)?((unused|doubtful|damaged|invalid|backups)/|dropped\.)`)
)

// nodeFiles has patterns for the names of the files outside of the tables' folders, apart from those of package smallfile.
var nodeFiles = []string{
	"*.lock", "room.reserve", "metadata.log", "node.heartbeat", "repairs-paused", "reencrypt.pending", "disk.away", "standin.*", "lost-rows.*",
	"commitlog-*.log", "changes-*.log", "*.hints", "keys.cache", "rows.cache", manifest.Name, manifest.RunName, "archived.journal",
	"restored.journal", "compactions.journal", "checkpoint.journal", "queues.journal", "notices-*.journal", "waiting-*.journal", "history-*.journal",
	"metadata.log.*", "init.pending", "init.progress", "decommission.done", "audit-*.log", "audit-*.jsonl", "queries-*.fql",
	"last-copy.mark", "undelivered-*", "viewwrite-*.journal", "marks-*.journal",
}

// Folder is the content of a node's data directories before a start.
type Folder struct {
	fs    vfs.FS
	dirs  []string
	files []file
	// leftovers has the SSTables that the manifest has listed as unfinished or removed.
	leftovers map[listed]bool
}

// file is a file in a data directory. Its name is relative to that directory.
type file struct {
	dir, name string
	modified  time.Time
}

// listed names an SSTable in the manifest. The table's id is in hexadecimal digits.
type listed struct{ table, sstable string }

// Before notes the files of a node that is about to start. The first data directory has the manifest, which fsys must be able to decrypt.
func Before(fsys vfs.FS, dataDirs ...string) *Folder {
	f := &Folder{fs: fsys, dirs: dataDirs, leftovers: map[listed]bool{}}
	for _, dir := range dataDirs {
		f.walk(dir, "")
	}
	sstables, _ := f.readManifest() // a start may rebuild a damaged manifest
	for s, live := range sstables {
		f.leftovers[s] = !live
	}
	return f
}

func (f *Folder) walk(dir, below string) {
	names, _ := f.fs.List(path.Join(dir, below)) // a new node has no folder
	for _, name := range names {
		name = path.Join(below, name)
		if info, err := f.fs.Stat(path.Join(dir, name)); err == nil && info.Dir {
			f.walk(dir, name)
		} else if err == nil && !vfs.IsClutter(path.Base(name)) {
			f.files = append(f.files, file{dir, name, info.ModTime})
		}
	}
}

// readManifest returns the SSTables that the manifest lists, and for each whether it is live.
func (f *Folder) readManifest() (map[listed]bool, error) {
	m, err := manifest.Read(f.fs, path.Join(f.dirs[0], manifest.Name))
	if err != nil {
		return nil, err
	}
	all := map[listed]bool{}
	for _, id := range m.Tables() {
		table, entry := fmt.Sprintf("%x", id[:]), m.Entry(id)
		for d := range entry.Begun {
			all[listed{table, d.String()}] = false
		}
		for d := range entry.Dead {
			all[listed{table, d.String()}] = false
		}
		for d := range entry.Live {
			all[listed{table, d.String()}] = true
		}
	}
	return all, nil
}

// Check returns an error that names the stray files of the node, which must have started. A start leaves some cleaning to the background,
// so Check waits while it finds any. It returns nil as soon as the callback excuses the node, for example because it was killed.
func (f *Folder) Check(excused func() bool) error {
	// The wait is shorter than that of a test for the start, so that the test's failure names the files.
	for began := time.Now(); !excused(); <-time.After(10*time.Millisecond + time.Since(began)/4) {
		if err := f.Look(); err == nil || time.Since(began) > harness.Patience/2 {
			return err
		}
	}
	return nil
}

// Look is Check without the wait.
func (f *Folder) Look() error {
	if len(f.files) == 0 {
		return nil
	}
	sstables, err := f.readManifest()
	if err != nil {
		return err
	}
	var found []string
	for _, x := range f.files {
		name, why := path.Join(x.dir, x.name), f.objection(x.name, sstables)
		if why == "" {
			continue
		}
		if info, err := f.fs.Stat(name); err == nil && info.ModTime.Equal(x.modified) {
			found = append(found, name+" "+why)
		}
	}
	if len(found) == 0 {
		return nil
	}
	return fmt.Errorf("the start has left %d stray files: %s", len(found), strings.Join(found[:min(len(found), 3)], "; "))
}

// objection says why a file should not exist. It returns "" for a file that the node can account for.
func (f *Folder) objection(name string, sstables map[listed]bool) string {
	parts := inTable.FindStringSubmatch(name)
	if temporary.MatchString(name) && (parts == nil || !kept.MatchString(parts[3])) {
		return "is temporary"
	}
	if parts == nil {
		if isNodeFile(name) {
			return ""
		}
		return "is of no known kind"
	}
	tableDir, table, rest := parts[1], parts[2], parts[3]
	switch folders := strings.Split(rest, "/"); {
	case kept.MatchString(rest), folders[0] == "staging": // a restore can be resumed from its staged files
		return ""
	case folders[0] == "undo": // the undo window deletes its files only after the start
		return ""
	case folders[0] == "snapshots" && len(folders) > 2:
		if f.exists(smallfile.SnapshotManifest.Path(path.Join(tableDir, folders[0], folders[1]))) {
			return ""
		}
		return "is in half a snapshot"
	}
	if parts = component.FindStringSubmatch(rest); parts == nil {
		return "does not belong in a table's folder"
	}
	if f.isInUse(listed{table, parts[2]}, parts[1] != "", sstables) {
		return ""
	}
	return "is of an SSTable that is not live"
}

// isInUse reports whether an SSTable is live, or was retired only after the start. The folder of an index does not show the id under which
// the manifest lists the index, so any id other than the table's counts for it.
func (f *Folder) isInUse(s listed, ofIndex bool, sstables map[listed]bool) bool {
	for x, live := range sstables {
		if x.sstable == s.sstable && (x.table != s.table) == ofIndex && (live || !f.leftovers[x]) {
			return true
		}
	}
	return false
}

// exists reports whether any data directory has a file.
func (f *Folder) exists(name string) bool {
	return slices.ContainsFunc(f.dirs, func(dir string) bool {
		_, err := f.fs.Stat(path.Join(dir, name))
		return err == nil
	})
}

func isNodeFile(name string) bool {
	matches := func(pattern string) bool {
		ok, _ := path.Match(pattern, path.Base(name)) // the patterns are well-formed
		return ok
	}
	return path.Base(path.Dir(name)) == "streamed.tmp" || // these receipts let a move resume
		slices.ContainsFunc(nodeFiles, matches) || slices.ContainsFunc(smallfile.All, func(f smallfile.File) bool { return matches(f.Name) })
}
