// Package counterid keeps the ids under which a node leads counter increments.
//
// A leader adds an increment to its own shard of the counter, and the result replaces that shard on all replicas. A leader that has lost
// its newest shard would thus erase counts everywhere. So an id is used only while the node is known to have all that it wrote under the
// id. After that, the node draws a new id. The old shards then never change again, and repair spreads them like any other data.
//
// Each table has its own id, because every id adds a shard to the counters that it increments. Forgetting an id is always safe, so any
// doubt ends that way.
package counterid

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// entry is the counter id of one table.
type entry struct {
	ID schema.UUID `json:"id"`
	// Removed has the ranges in which a cleanup may have removed shards with this id.
	Removed token.Ranges `json:"removed,omitempty"`
}

// entries holds the counter ids by the ids of their tables.
type entries map[schema.UUID]entry

// record is the content of the file smallfile.CounterIDs. It has either Mount or LogEnd, by which a start checks that the commit log is whole.
type record struct {
	// Mount is set while the node runs. It is the result of vfs.FS.Mount for the commit log.
	Mount string `json:"mount,omitempty"`
	// LogEnd is set by an orderly stop. It is the sequence number of the commit log's last record.
	LogEnd uint64  `json:"log_end,omitempty"`
	Tables entries `json:"tables"`
}

// Options configure a Keeper.
type Options struct {
	FS vfs.FS
	// Dir is the engine's folder, or "" for an engine in memory. LogDir is the folder of its commit log.
	Dir, LogDir string
	Partitioner token.Partitioner
	Log         *slog.Logger
	// Random, unless nil, replaces the generator from which new ids are drawn.
	Random func() uint64
}

// Keeper holds the counter ids of one node. It is safe for concurrent use, and each change is durable when its method returns.
type Keeper struct {
	opts Options
	// current is saved.Tables, for readers that take no lock. The map is replaced, and never changed.
	current atomic.Pointer[entries]

	mu      longlock.Disk // guards the rest
	saved   record
	running bool // from Start on
}

// Open loads the ids of the previous run. Call Start before Of.
func Open(o Options) *Keeper {
	if o.Random == nil {
		o.Random = rand.Uint64
	}
	k := &Keeper{opts: o}
	if o.Dir != "" {
		if err := smallfile.CounterIDs.LoadJSON(o.FS, o.Dir, &k.saved); err != nil && !errors.Is(err, fs.ErrNotExist) {
			o.Log.Warn("The counter ids are lost, so this node counts on under new ones", slog.Any("reason", err))
			k.saved = record{}
		}
	}
	k.current.Store(new(k.saved.Tables))
	return k
}

// Start keeps the ids of the previous run if the commit log still has all records of that run. The parameter logEnd is the sequence number
// of the last replayed record, and "exists" reports whether the node still has a table.
//
// A log that has lost its unsynced end looks like a whole one. But the operating system loses unsynced writes only together with the mount.
func (k *Keeper) Start(logEnd uint64, exists func(table schema.UUID) bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	was, next := k.saved, record{Mount: k.opts.FS.Mount(k.opts.LogDir)}
	if was.Mount != "" && was.Mount == next.Mount || was.LogEnd != 0 && was.LogEnd == logEnd {
		next.Tables = maps.Clone(was.Tables)
		maps.DeleteFunc(next.Tables, func(table schema.UUID, _ entry) bool { return !exists(table) })
	} else if len(was.Tables) > 0 {
		k.opts.Log.Info("The commit log may have lost its last writes, as in a power cut, so this node counts on under new counter ids")
	}
	k.running = true
	k.saveLocked(next)
}

// Stop records that the commit log ends with the given sequence number, so that the ids outlive the mount. No increment may follow.
func (k *Keeper) Stop(logEnd uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.running && k.saved.LogEnd != logEnd {
		k.saveLocked(record{LogEnd: logEnd, Tables: k.saved.Tables})
	}
}

// Of returns the id under which the node increments the counters of a partition. The caller must first acquire the data from which it
// reads its shards. Then a loss that those data show has been reported already.
func (k *Keeper) Of(table schema.UUID, at token.Token) schema.UUID {
	if x, ok := (*k.current.Load())[table]; ok && !x.Removed.Contains(at) {
		return x.ID
	}
	var id schema.UUID
	k.change(func(all entries) bool {
		if x, ok := all[table]; ok && !x.Removed.Contains(at) {
			id = x.ID
			return false
		}
		// The id is random, because an older copy of the folder would repeat a number that counts up.
		binary.BigEndian.PutUint64(id[:], k.opts.Random())
		binary.BigEndian.PutUint64(id[8:], k.opts.Random())
		id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80 // version 4, like a host id
		all[table] = entry{ID: id}
		return true
	})
	return id
}

// Forget ends the use of a table's id. Call it before the table loses rows.
func (k *Keeper) Forget(table schema.UUID) {
	k.changeEntry(table, func(all entries, _ entry) { delete(all, table) })
}

// ForgetAll ends the use of all ids.
func (k *Keeper) ForgetAll() {
	k.change(func(all entries) bool {
		had := len(all) > 0
		clear(all)
		return had
	})
}

// KeepOnly is called before a cleanup removes a table's rows outside some ranges. The id stays until an increment falls outside those
// ranges, so a cluster that only grows needs no new id.
func (k *Keeper) KeepOnly(table schema.UUID, kept []token.Range) {
	p := k.opts.Partitioner
	removed := token.Union(p, token.Range{}).Without(token.Union(p, kept...))
	k.changeEntry(table, func(all entries, x entry) {
		all[table] = entry{x.ID, token.Union(p, slices.Concat(x.Removed, removed)...)}
	})
}

// Regain is called when the node has copied some ranges of a table from all who can have their rows, and so has its newest shards back.
func (k *Keeper) Regain(table schema.UUID, ranges []token.Range) {
	k.changeEntry(table, func(all entries, x entry) {
		all[table] = entry{x.ID, x.Removed.Without(token.Union(k.opts.Partitioner, ranges...))}
	})
}

// changeEntry lets a callback change the entry of a table, if the table has one.
func (k *Keeper) changeEntry(table schema.UUID, edit func(entries, entry)) {
	k.change(func(all entries) bool {
		before, ok := all[table]
		if !ok {
			return false
		}
		edit(all, before)
		after, ok := all[table]
		return !ok || !slices.Equal(before.Removed, after.Removed)
	})
}

// change passes a copy of the entries to a callback, and saves the copy if the callback returns true.
func (k *Keeper) change(edit func(entries) bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	next := k.saved
	next.Tables = entries{}
	if maps.Copy(next.Tables, k.saved.Tables); edit(next.Tables) {
		k.saveLocked(next)
	}
}

// saveLocked puts a record in force. If the record cannot be written, the outdated file is deleted, which works on a full disk too.
func (k *Keeper) saveLocked(r record) {
	o, file := &k.opts, smallfile.CounterIDs
	unused := len(r.Tables)+len(k.saved.Tables) == 0
	if o.Dir != "" && !unused && (len(r.Tables) == 0 || file.SaveJSON(o.FS, o.Dir, r) != nil) {
		err := o.FS.Remove(file.Path(o.Dir))
		if err == nil {
			err = o.FS.SyncDir(o.Dir)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			o.Log.Warn("Cannot replace the file of counter ids. Delete it before the next start", slog.Any("reason", err))
		}
	}
	k.saved = r
	k.current.Store(&r.Tables)
}
