package hint

import (
	"cmp"
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Env gives a Keeper its clock and network. It never runs two callbacks at once.
type Env interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func()) (stop func())
	// Call gets the zero address for a hint whose node has left the cluster. It must then send the hint to a current replica.
	Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error))
}

// Options configure a Keeper. FS, Dir, Find and Log must be set; other zero values mean Cassandra's defaults.
type Options struct {
	FS  vfs.FS
	Dir string // hints_directory
	// Folder is the node's data folder. Its format version applies to hint files too.
	Folder *format.Folder
	// Find returns a node's address, whether it is up, and whether it is still in the cluster.
	Find func(id schema.UUID) (addr netip.AddrPort, up, known bool)
	// Space returns the free space and the size of a folder's volume; nil means FS.Space.
	Space func(dir string) (free, total int64, err error)
	// Owed, unless nil, returns how many bytes of the disk the node needs to flush its memtables.
	Owed func() int64
	// Window is the setting max_hint_window. Once the oldest hint for a node has this age, no more hints are stored for that node.
	Window time.Duration
	// MaxBytes is max_hints_size_per_host. 0 means no limit.
	MaxBytes int64
	// FlushPeriod is hints_flush_period, and FileBytes is max_hints_file_size.
	FlushPeriod time.Duration
	FileBytes   int64
	// Throttle is hinted_handoff_throttle in bytes per second, shared by all senders to one node. Negative means no
	// limit.
	Throttle int64
	// BufferBytes limits the total size of the hints that are not on disk yet, for all nodes together. Further hints are dropped. A flush
	// begins early when the buffered hints reach a quarter of this limit.
	BufferBytes int64
	Disabled    bool // hinted_handoff_enabled: false
	Log         *slog.Logger
}

func (o Options) withDefaults() Options {
	if o.Space == nil {
		o.Space = o.FS.Space
	}
	o.Window = cmp.Or(o.Window, time.Duration(tuning.HintWindow.Default))
	o.FlushPeriod = cmp.Or(o.FlushPeriod, 10*time.Second)
	o.FileBytes = cmp.Or(o.FileBytes, 128<<20)
	o.BufferBytes = cmp.Or(o.BufferBytes, 64<<20)
	o.Throttle = cmp.Or(o.Throttle, tuning.HintThrottle.Default)
	return o
}

const (
	// pageBytes is how many bytes of hints are sent to a node before the Keeper waits for their acknowledgements.
	pageBytes = 512 << 10
	// deliverEvery is how often the Keeper checks whether nodes have come back. It is also the longest wait after a failed read or write.
	deliverEvery = 5 * time.Second
	hintTimeout  = 10 * time.Second
	// maxFailedReads is how many deliveries in a row may fail to read a file before its hints are given up.
	maxFailedReads = 60
)

// Keeper stores and delivers hints. The method Keep and the methods that return counters are safe on any goroutine. The other methods must
// run on the Env's goroutine, unless their comments say otherwise.
type Keeper struct {
	env  Env
	opts Options

	// mu guards the fields below, down to and including the map named "bytes".
	mu      sync.Mutex
	buffers map[schema.UUID][]byte
	// This is the total size in bytes of the hints that are waiting in memory, including the hints that a flush is writing.
	buffered int64
	hurried  bool // an early flush is due, or the last flush has failed
	// This counts the hints that were dropped because the buffers were full. It is reset at each periodic flush.
	dropped int
	// allowed is how many more bytes of hints the disk has room for. crowdedOut counts the hints that were refused for lack of that room.
	allowed    int64
	crowdedOut atomic.Int64
	// lastCopy is set while a hint may be the only copy of a write.
	lastCopy bool
	oldest   map[schema.UUID]time.Time // the time of each node's oldest hint
	bytes    map[schema.UUID]int64     // the size of each node's hints, flushed or not
	paused   atomic.Bool
	enabled  atomic.Bool
	// window is the current value of max_hint_window, in nanoseconds.
	window atomic.Int64

	files   []*file
	nextSeq uint64
	marked  bool      // the file lastCopyName exists
	warned  time.Time // the time of the last warning about hints that were refused for lack of room
	sending map[schema.UUID]bool
	// The counter "sent" is the number of hints that were delivered. The counter "kept" is the number of hints that were stored.
	sent, kept atomic.Int64
}

// New returns a Keeper that has loaded the existing hint files.
func New(env Env, o Options) (*Keeper, error) {
	k := &Keeper{env: env, opts: o.withDefaults(), buffers: map[schema.UUID][]byte{}, oldest: map[schema.UUID]time.Time{},
		bytes: map[schema.UUID]int64{}, sending: map[schema.UUID]bool{}}
	k.enabled.Store(!o.Disabled)
	k.SetWindow(k.opts.Window)
	found, err := list(o.FS, o.Dir, false)
	if err != nil {
		return nil, err
	}
	_, err = o.FS.Stat(path.Join(o.Dir, lastCopyName))
	k.lastCopy, k.marked = err == nil, err == nil
	for _, f := range found {
		k.files = append(k.files, &f)
		k.nextSeq = max(k.nextSeq, f.seq+1)
		k.bytes[f.host] += f.size
		if at := time.UnixMilli(int64(f.seq)); k.oldest[f.host].IsZero() || at.Before(k.oldest[f.host]) {
			k.oldest[f.host] = at
		}
	}
	k.measureRoom()
	return k, nil
}

// Newest reads all stored hints, and returns the time at which the newest hint was made. Call it before Start.
func (k *Keeper) Newest() time.Time {
	var newest int64
	for _, stored := range k.files {
		// The delivery will report an error.
		_ = readFile(k.opts.FS, k.opts.Dir, new(*stored), func(h Body) error {
			made, _, _ := h.Created()
			newest = max(newest, made)
			return nil
		})
	}
	return time.UnixMilli(newest)
}

// Start begins the periodic flushing and delivery of hints.
func (k *Keeper) Start() {
	k.env.AfterFunc(k.opts.FlushPeriod, k.flushLater)
	k.env.AfterFunc(deliverEvery, k.deliverLater)
}

// Window returns the current max_hint_window.
func (k *Keeper) Window() time.Duration { return time.Duration(k.window.Load()) }

// SetWindow changes max_hint_window.
func (k *Keeper) SetWindow(d time.Duration) { k.window.Store(int64(d)) }

// Keep stores a hint for a node and reports whether it did.
func (k *Keeper) Keep(id schema.UUID, mutations []byte) bool {
	return k.KeepSince(id, mutations, k.env.Now())
}

// KeepSince stores a hint for a write that was made earlier, at the time "made". It reports whether the hint was stored. The hint's age is
// counted from the time of the write, and not from this call. The age later decides whether the hint is too old to be applied.
func (k *Keeper) KeepSince(id schema.UUID, mutations []byte, made time.Time) bool {
	now := k.env.Now()
	k.mu.Lock()
	defer k.mu.Unlock()
	size := int64(len(mutations) + recordHead + 8)
	old := k.oldest[id]
	switch {
	case !k.enabled.Load(), !old.IsZero() && now.Sub(old) > k.Window(), k.opts.MaxBytes > 0 && k.bytes[id]+size > k.opts.MaxBytes:
		return false
	// This check ignores the size of the new hint. Otherwise a hint that is larger than the limit could never be stored.
	case k.buffered >= k.opts.BufferBytes:
		k.dropped++
		return false
	case size > k.allowed && k.bytes[id]+size > sparedBytes:
		k.crowdedOut.Add(1)
		return false
	case old.IsZero():
		k.oldest[id] = now
	}
	k.allowed -= size
	k.buffers[id] = appendRecord(k.buffers[id], made.UnixMilli(), mutations)
	k.buffered += size
	k.bytes[id] += size
	k.kept.Add(1)
	k.hurryLocked()
	return true
}

// hurryLocked begins an early flush if the buffers are filling up.
func (k *Keeper) hurryLocked() {
	if !k.hurried && k.buffered >= k.opts.BufferBytes/4 {
		k.hurried = true
		k.env.AfterFunc(0, func() { k.Flush() })
	}
}

func (k *Keeper) flushLater() {
	k.mu.Lock()
	dropped := k.dropped
	k.dropped = 0
	k.mu.Unlock()
	if dropped > 0 {
		k.opts.Log.Warn("Hints came faster than the disk took them and were dropped, so their writes wait for a repair", slog.Int("hints", dropped))
	}
	wait := k.opts.FlushPeriod
	if !k.Flush() {
		wait = min(wait, deliverEvery)
	}
	k.env.AfterFunc(wait, k.flushLater)
}

// Save schedules a flush, and passes the result to the callback "done". Save may be called from any goroutine.
func (k *Keeper) Save(done func(ok bool)) { k.env.AfterFunc(0, func() { done(k.Flush()) }) }

// Flush writes the buffered hints and reports success. After a failure they stay buffered.
func (k *Keeper) Flush() (ok bool) {
	k.mu.Lock()
	buffers := k.buffers
	k.buffers = map[schema.UUID][]byte{}
	k.mu.Unlock()
	ok = true
	for _, id := range sortedIDs(buffers) {
		err := k.write(id, buffers[id])
		if err != nil {
			ok = false
			k.opts.Log.Error("Hints cannot be written", slog.String("for", id.String()), slog.Any("reason", err))
		}
		k.mu.Lock()
		if err != nil {
			k.buffers[id] = append(buffers[id], k.buffers[id]...)
		} else {
			k.buffered -= int64(len(buffers[id]))
		}
		k.mu.Unlock()
		delete(buffers, id)
	}
	k.markLastCopy()
	k.mu.Lock()
	defer k.mu.Unlock()
	k.hurried = !ok
	k.hurryLocked()
	return ok
}

func sortedIDs[V any](m map[schema.UUID]V) []schema.UUID {
	return slices.SortedFunc(maps.Keys(m), func(a, b schema.UUID) int { return slices.Compare(a[:], b[:]) })
}

// This method appends records to the newest hint file for the given node, or to a new file.
func (k *Keeper) write(id schema.UUID, records []byte) (err error) {
	var f *file
	files := 0
	for _, x := range k.files {
		if x.host == id {
			f, files = x, files+1
		}
	}
	version := k.opts.Folder.Version()
	// Do not append to a file that is being delivered. Delivery starts with the oldest file. So the newest file can be in delivery only if
	// the target node has no other file.
	delivering := k.sending[id] && files == 1
	fresh := f == nil || f.found || f.size >= k.opts.FileBytes || delivering || f.version < version
	if fresh {
		k.nextSeq = max(k.nextSeq, uint64(k.env.Now().UnixMilli()))
		f = &file{host: id, seq: k.nextSeq, version: version}
		k.nextSeq++
		if err := k.opts.FS.MkdirAll(k.opts.Dir); err != nil {
			return err
		}
	}
	name := path.Join(k.opts.Dir, f.name())
	var h vfs.File
	if fresh {
		records = append(appendHead(nil, version), records...)
		h, err = k.opts.FS.Create(name)
	} else {
		h, err = k.opts.FS.Open(name)
	}
	if err != nil {
		return err
	}
	_, err = h.WriteAt(records, f.size)
	if err == nil {
		err = h.Sync()
	}
	if err = errors.Join(err, h.Close()); err == nil && fresh {
		err = k.opts.FS.SyncDir(k.opts.Dir)
	}
	if err != nil {
		if fresh {
			// An error does not matter, because the next flush creates another file.
			_ = k.opts.FS.Remove(name)
		}
		return err
	}
	f.size, f.written = f.size+int64(len(records)), k.env.Now()
	if fresh {
		k.files = append(k.files, f)
	}
	return nil
}
