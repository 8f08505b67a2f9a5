// Package undo keeps what a node needs to rebuild a table as it was at an earlier time (undo_window).
//
// Twice a second, the Keeper takes a mark: the time, and the sequence number of the last commit log record. A mark also has a new base
// for each table whose rows or definition have changed outside the log since the mark before. A base names the table's live SSTables, and
// the first log record that they lack. So a table's state at a mark is its last base, plus its log records up to the mark.
//
// Marks are saved in chapters, which are journals that begin with a base of every table. The engine offers each SSTable and log segment
// to the Keeper before it deletes them, and the Keeper links those that a chapter needs into a subfolder. A write only notes its number in its table.
// A crash loses only the end of a chapter, and a missing file only makes some times unavailable.
package undo

import (
	"errors"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// markEvery is the time between two marks. The marks are saved after every marksPerSave of them.
	markEvery, marksPerSave = pulse.Rest, 4
	// Slack is how long a mark stands for the tables' state. So a copy may lack the writes of the last second before its time.
	Slack = time.Second
)

// Options are the choices of the engine's user.
type Options struct {
	// Window is how long the history is kept. 0 keeps none.
	Window time.Duration
	// MaxBytes, unless 0, limits the kept files. Free space says nothing about a volume whose files count as the node's memory.
	MaxBytes int64
	// Expiry is the clock by which history expires. It must not jump ahead. The engine fills it in if it is nil.
	Expiry func() time.Time
	// Now is the clock of the marks; nil means the system clock.
	Now func() time.Time
	// Shares, unless nil, says which rows the node serves. Its keys are keyspaces, and "keyspace.table" for a table that differs from its
	// keyspace. It must be quick, and must not change a result that it has returned.
	Shares func() map[string]*Share
}

// Share is a node's part in the replication of a table.
type Share struct {
	// Ranges are the token ranges in which the node serves reads.
	Ranges token.Ranges `json:"ranges"`
	// Replicas is the number of replicas of a row in each group of nodes that has quorums of its own. Group is this node's group.
	Replicas map[string]int `json:"replicas"`
	Group    string         `json:"group"`
}

// Host is what a Keeper needs of its engine.
type Host struct {
	Root        *folder.Root
	Tables      *table.Set
	Log         *commitlog.Log
	LogDir      string
	Partitioner token.Partitioner
	// Spare returns how many bytes a copy may write without making the node refuse writes.
	Spare func() (int64, error)
	// CopyMemory is the size, in bytes, at which a copy writes the rows that it has replayed to an SSTable.
	CopyMemory int64
}

// Keeper owns the history of one engine. It is safe for concurrent use. Call Open and then Start.
type Keeper struct {
	opts Options
	host Host
	fs   vfs.FS
	// dir holds the chapters and the kept segments.
	dir string
	// schema is the schema that the engine has, or is about to take.
	schema atomic.Pointer[schema.Snapshot]
	// tableBytes and logBytes are the sizes of the kept SSTables and segments. dataTotal and logTotal are those of their volumes.
	tableBytes, logBytes atomic.Int64
	dataTotal, logTotal  atomic.Int64

	marker   marker
	saver    saver
	trimming longlock.Disk // held by Trim
	trimDue  chan struct{} // capacity 1: asks for a call of Trim
	copying  chan struct{} // a semaphore of capacity 1 that Copy holds
	// lateOnData and lateOnLog belong to Trim.
	lateOnData, lateOnLog lateSpace

	mu sync.Mutex // guards the rest, and the chapters' fields; never held while waiting for the disk
	// chapters holds the chapters, oldest first. open is the last of them, or nil if the next mark begins a new one.
	chapters []*chapter
	open     *chapter
	numbered uint64 // the highest number that a chapter has had
	// sstables holds the size of each kept SSTable, and segments the kept segments in the order of their records.
	sstables map[sstableAt]int64
	segments []segment
	// unswept says that some kept files may no longer be needed.
	unswept bool
	// paused is set while the disk has no room for any history. gaveWay is when history was last deleted for lack of room.
	paused  bool
	gaveWay time.Time
}

// New returns a Keeper. It touches no file.
func New(o Options, h Host) *Keeper {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Shares == nil {
		o.Shares = func() map[string]*Share { return nil }
	}
	return &Keeper{
		opts: o, host: h, fs: h.Root.FS, dir: path.Join(h.LogDir, folder.UndoDir), sstables: map[sstableAt]int64{},
		trimDue: make(chan struct{}, 1), copying: make(chan struct{}, 1),
	}
}

// Exists reports whether an engine with the given folder of the commit log has left a history.
func Exists(fsys vfs.FS, logDir string) bool {
	return folder.IsDir(fsys, path.Join(logDir, folder.UndoDir))
}

// Open reads the history of earlier runs. The engine must call it before it deletes any file. What cannot be read is given up.
func (k *Keeper) Open() {
	names, err := k.fs.List(k.dir)
	if !errors.Is(err, fs.ErrNotExist) {
		k.report(err)
	}
	for _, name := range names {
		if number, ok := parseChapterName(name); ok {
			k.openChapter(number)
		}
	}
	k.findSegments(names)
	k.report(k.findSSTables())
	k.unswept = true
}

func (k *Keeper) openChapter(number uint64) {
	c := newChapter(number)
	k.numbered = max(k.numbered, number)
	records, err := k.read(number)
	for _, r := range records {
		for i := range r.Marks {
			c.note(&r.Marks[i])
		}
		c.until, c.saved = r.Until, r.Until
	}
	if err != nil {
		k.host.Root.Background.Log.Warn("A part of the undo window cannot be read, and is given up", slog.Any("reason", err))
	}
	if c.from == 0 {
		k.report(k.removeChapters([]*chapter{c}))
		return
	}
	k.chapters = append(k.chapters, c)
}

// Start is called after the replay, and before the first write. It gives up the earlier history if "foreign" says that an operator has
// replaced files, or if the log has lost records, whose numbers other writes will now get.
func (k *Keeper) Start(foreign bool) error {
	end := k.host.Log.LastSequence()
	k.mu.Lock()
	old := k.chapters
	lostRecords := slices.ContainsFunc(old, func(c *chapter) bool { return c.last > end }) ||
		slices.ContainsFunc(k.segments, func(s segment) bool { return s.last > end })
	k.mu.Unlock()
	if !foreign && !lostRecords {
		return nil
	}
	if len(old) > 0 {
		k.host.Root.Background.Log.Warn("The undo window begins anew, because the node's files were replaced or its commit log has lost records")
	}
	return k.Clear()
}

// Clear durably deletes the whole history. No other method may run meanwhile.
func (k *Keeper) Clear() error {
	k.drop(len(k.chapters))
	k.segments = nil
	k.logBytes.Store(0)
	k.report(k.sweep())
	if err := vfs.RemoveAll(k.fs, k.dir); err != nil {
		return err
	}
	return k.fs.SyncDir(k.host.LogDir)
}

// Run starts the work that goes on until the engine stops. Each kind of work has a goroutine of its own, because a slow sync must delay
// neither a mark nor the deletion of history on a filling disk.
func (k *Keeper) Run() {
	bg := k.host.Root.Background
	whenDue := func(due chan struct{}, work func() error) {
		for {
			select {
			case <-due:
				k.report(work())
			case <-bg.Done():
				return
			}
		}
	}
	saveDue := make(chan struct{}, 1)
	bg.Go(func() { whenDue(saveDue, k.Save) })
	bg.Go(func() { whenDue(k.trimDue, k.Trim) })
	k.Mark()
	bg.Go(func() {
		for n := 0; pulse.Sleep(bg.Context(), markEvery) == nil; n++ {
			k.Mark()
			wake.Up(k.trimDue)
			if n%marksPerSave == 0 {
				wake.Up(saveDue)
			}
		}
	})
}

// Close takes and saves a last mark. The commit log must still be open.
func (k *Keeper) Close() {
	k.Mark()
	k.report(k.save(0))
	k.saver.close()
}

// Status says how far back a node's history reaches.
type Status struct {
	Window, Reach time.Duration
	// Bytes is the disk space of the kept files.
	Bytes int64
	// Crowded says that a lack of disk space has cut the reach to less than half of the window.
	Crowded bool
}

// Status returns the present state. It does not wait for the disk.
func (k *Keeper) Status() Status {
	s := Status{Window: k.opts.Window, Bytes: k.tableBytes.Load() + k.logBytes.Load()}
	now := k.opts.Now()
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.chapters) > 0 {
		s.Reach = max(now.Sub(time.UnixMicro(k.chapters[0].from)), 0)
	}
	s.Crowded = k.paused || (!k.gaveWay.IsZero() && s.Reach < s.Window/2)
	return s
}

func (k *Keeper) report(err error) { k.host.Root.Background.Report(err, "undo window") }
