package node

import (
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/logfolder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/offline"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// maxStoppedHints limits the bytes of hints that ReadStoppedNode keeps in memory. Unlike the commit log, hints can be far larger than the
// node's memory.
const maxStoppedHints = 512 << 20

// StoppedNode holds the rows that a stopped node has left in its SSTables, its commit log and its hints. The node need not be a member of
// its cluster any more.
type StoppedNode struct {
	*offline.Contents
	// State is the last metadata that the node knew.
	State *metadata.State
	// Unread has an error for each part of the node's files that may hold rows, and could not be read.
	Unread []error

	// inTouch is the last time at which the node is known to have got the cluster's writes.
	inTouch time.Time
	// oldestHint holds the time at which the oldest hint of each table was made.
	oldestHint map[schema.UUID]time.Time
	lock       io.Closer // nil if the folder cannot be locked
}

// IsNodeFolder reports whether dir is the data folder of a node.
func IsNodeFolder(fsys vfs.FS, dir string) bool {
	return vfs.Exists(fsys, path.Join(dir, metadataName))
}

// ReadStoppedNode reads the data folder dir without changing it. The list "others" names the node's directories outside that folder: for
// its commit log, its hints or more SSTables. The node cannot start until Close.
func ReadStoppedNode(fsys vfs.FS, dir string, others []string) (*StoppedNode, error) {
	n := &StoppedNode{oldestHint: map[schema.UUID]time.Time{}}
	if name := path.Join(dir, LockName); vfs.Exists(fsys, name) {
		// Any other error is ignored, because a disk that is mounted read-only cannot be locked.
		if lock, err := fsys.Lock(name); err == nil {
			n.lock = lock
		} else if errors.Is(err, vfs.ErrLocked) {
			return nil, fmt.Errorf("the node in %s is running, or another tool has its folder open: stop it first", dir)
		}
	}
	if err := n.read(fsys, dir, others); err != nil {
		if errors.Is(err, storage.ErrCorrupt) {
			err = fmt.Errorf("%w. The flushed rows can still be loaded table by table, from the folders %s/KEYSPACE/TABLE-ID", err, dir)
		}
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// CurrentUntil returns a time up to which the rows of a table in the folder have seen the cluster's deletions. A hint has seen none since
// it was made.
func (n *StoppedNode) CurrentUntil(t *schema.Table) time.Time {
	if made, ok := n.oldestHint[t.ID]; ok && made.Before(n.inTouch) {
		return made
	}
	return n.inTouch
}

// lastInTouch returns the last time at which a stopped node has heard of a peer. For a node without peers, it is the last time at which the
// node has used its clock. Without either record, it is the year 1970.
func lastInTouch(fsys vfs.FS, dir string) time.Time {
	if at, ok := metadata.LastHeard(fsys, dir); ok {
		return at
	}
	var past clock.Past
	if smallfile.Clock.LoadJSON(fsys, dir, &past) != nil {
		return time.Unix(0, 0)
	}
	return time.UnixMicro(past.Own)
}

// Close lets the node be started again.
func (n *StoppedNode) Close() error {
	if n.lock == nil {
		return nil
	}
	return n.lock.Close()
}

// ReadMetadata reads the metadata log of a data folder without changing or locking it.
func ReadMetadata(fsys vfs.FS, dir string) (*metadata.Log, error) {
	if _, err := format.ReadMark(fsys, dir); err != nil {
		return nil, err
	}
	log, err := metadata.ReadLog(fsys, path.Join(dir, metadataName), schema.NewSnapshot(system.Keyspaces()...))
	if err == nil && log == nil {
		err = fmt.Errorf("%s has no schema: its node has never been part of a cluster, or its %s is empty", dir, metadataName)
	}
	return log, err
}

// read fills n from the node's files.
func (n *StoppedNode) read(fsys vfs.FS, dir string, others []string) error {
	log, err := ReadMetadata(fsys, dir)
	if err != nil {
		return err
	}
	for _, given := range others {
		if logfolder.HasForeignWrites(fsys, dir, given) {
			n.note(fmt.Errorf("the commit log in %s, because the last start of this data folder has not had its segments", given))
		}
	}
	if others, err = directoriesOf(fsys, log.Host, dir, others); err != nil {
		return err
	}
	n.State, n.inTouch = log.State, lastInTouch(fsys, dir)
	if n.Contents, err = offline.ReadContents(disks.New(fsys, append([]string{dir}, others...)...), dir, n.State.Schema); err != nil {
		return err
	}
	last, err := manifest.LastRun(fsys, dir)
	n.note(err)
	n.readLog(fsys, dir, others, last)
	n.readHints(fsys, append([]string{path.Join(dir, "hints")}, others...))
	n.noteStrays(fsys, dir, last)
	return nil
}

// note adds an error to n.Unread, unless it is nil.
func (n *StoppedNode) note(err error) {
	if err != nil {
		n.Unread = append(n.Unread, err)
	}
}

// directoriesOf returns a node's directories outside its data folder: the given ones, and those that it finds in their usual places. It
// checks the owner of each, because a successor of the node may use the same paths by now.
func directoriesOf(fsys vfs.FS, host schema.UUID, dir string, given []string) (own []string, err error) {
	listed, err := disks.Listed(fsys, dir)
	for i, other := range slices.Concat(given, listed, []string{path.Join(dir, "../commitlog"), path.Join(dir, "../hints")}) {
		mark, _ := format.ReadMark(fsys, other) // without a readable mark, the owner is unknown
		owned := mark != nil && mark.Node == host.String()
		if names, _ := fsys.List(other); mark == nil && i < len(given) { // a folder that cannot be listed is refused
			// Only a log that a setting has named has such a mark.
			owned = slices.ContainsFunc(names, logfolder.IsLogFile) && !logfolder.IsForeign(fsys, dir, other)
		}
		switch {
		case !owned && i < len(given):
			return nil, fmt.Errorf("%s is not a directory of the node in %s: load one node at a time", other, dir)
		case owned && !slices.ContainsFunc(own, func(known string) bool { return vfs.Same(fsys, known, other) }):
			own = append(own, other)
		}
	}
	return own, err
}

// readLog finds and reads the commit log. The parameter "last" describes the node's last run, or is nil.
func (n *StoppedNode) readLog(fsys vfs.FS, dir string, others []string, last *manifest.Run) {
	// The setting commitlog_directory may name any subfolder of the data folder. A log that a restore has replaced does not count.
	names, err := fsys.List(dir)
	n.note(err)
	places := append(slices.Clone(others), path.Join(dir, logfolder.Name))
	for _, name := range names {
		if info, err := fsys.Stat(path.Join(dir, name)); err == nil && info.Dir && !isFresh(name) && !strings.Contains(name, ".replaced") {
			places = append(places, path.Join(dir, name))
		}
	}
	places = slices.DeleteFunc(places, func(place string) bool { return logfolder.IsForeign(fsys, dir, place) })
	if own := logfolder.Find(fsys, dir); own != "" {
		places = slices.Insert(places, 0, own)
	}
	for _, place := range places {
		found, err := n.ReadLog(place)
		if err != nil {
			n.note(fmt.Errorf("a part of the commit log in %s: %w", place, err))
		}
		if found || err != nil {
			return
		}
	}
	if last != nil && !last.Flushed {
		n.note(errors.New("the writes that were not flushed, because the commit log was not found: name its directory after the data folder"))
	}
}

// readHints adds the hints in some directories to the unflushed writes. A hint is the only copy of a write at the level ANY. Hints of
// counters are skipped: they hold only a part of a counter's sum, and a replica has applied them.
func (n *StoppedNode) readHints(fsys vfs.FS, dirs []string) {
	size := 0
	for _, dir := range dirs {
		n.note(hint.ReadAll(fsys, dir, func(h hint.Body) error {
			if size += len(h); size > maxStoppedHints {
				return fmt.Errorf("one load reads only %d MiB of hints: move the other files of hints aside, and load again", maxStoppedHints>>20)
			}
			millis, mutations, _ := h.Created() // Add refuses the empty record of a malformed hint
			return n.Add(mutations, func(id schema.UUID) bool {
				if t := n.State.Schema.ByID.At(id); t == nil || t.Counter {
					return false
				}
				if oldest, ok := n.oldestHint[id]; !ok || millis < oldest.UnixMilli() {
					n.oldestHint[id] = time.UnixMilli(millis)
				}
				return true
			})
		}))
	}
}

// noteStrays reports the data of tables that the node's own schema lacks, unless the node has seen their DROP.
func (n *StoppedNode) noteStrays(fsys vfs.FS, dir string, last *manifest.Run) {
	ids, err := n.Strays()
	n.note(err)
	for _, id := range ids {
		if last == nil || !last.IsDropped(id, n.State.Generation, n.State.Schema.Epoch) {
			n.note(fmt.Errorf("the table with the id %x, which the node's schema lacks: load its folder by itself", id[:]))
		}
	}
	names, _ := fsys.List(dir) // readLog has reported the error
	for _, name := range names {
		if strings.HasPrefix(name, "waiting-") && strings.HasSuffix(name, ".journal") {
			n.note(fmt.Errorf("the writes in %s, whose table the node's schema lacks", path.Join(dir, name)))
		}
	}
}
