package vfs

import (
	"io"
	"io/fs"
	"maps"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// sector is the unit in which a power cut keeps or loses unsynced data, in bytes.
const sector = 512

// diskBlock is the unit that a disk with Mem.DestroysBlocks loses, in bytes.
const diskBlock = 4096

// Mem is a file system in memory. It tracks what was synced, so that CrashClone can return what a power cut could
// leave.
type Mem struct {
	// Now, unless nil, is the clock for the times of files. Set it before the first use.
	Now func() time.Time
	// DestroysBlocks makes the disk a faulty one: a power cut zeroes the whole block in which a file's first unsynced write begins, with
	// the synced bytes in it. Set it before the first use.
	DestroysBlocks bool

	mu    sync.Mutex // guards the rest
	dirs  map[string]bool
	files map[string]*memNode
	// The field "durable" holds the file names that SyncDir has made durable. The field "pending" lists the later changes of names, in
	// order.
	durable map[string]*memNode
	pending []nameChange
	locks   map[string]bool
	// capacity limits the total size of all files, in bytes. 0 means no limit.
	capacity int64
	// cuts counts the power cuts that have led to this file system.
	cuts int
	// counts is the number of calls of usedLocked.
	counts int
}

// memVolume is the size that Space reports without a capacity.
const memVolume = 1 << 50

// nameChange is a change of a folder entry. It makes a name refer to a file's content, or removes the name if the field "node" is nil.
type nameChange struct {
	name string
	node *memNode
}

// memNode is the content of a file.
type memNode struct {
	// counted is Mem.counts when the content was last counted, so that a file with several names counts once. Mem.mu guards it.
	counted int

	mu     sync.Mutex // guards the rest
	mod    time.Time
	named  time.Time // when the file got its latest name
	data   []byte
	room   int64         // reserved space, as the size to which the file can grow
	synced []byte        // content at the last Sync
	dirty  []memMutation // writes since then, in order
	// changes counts all writes and truncations.
	changes int
}

// memMutation is a write at the offset "off" of a file. If the field "data" is nil, it is a truncation to that offset instead.
type memMutation struct {
	off  int64
	data []byte
	// number is the value of memNode.changes before this change.
	number int
}

// NewMem returns an empty file system in memory.
func NewMem() *Mem {
	return &Mem{dirs: map[string]bool{}, files: map[string]*memNode{}, durable: map[string]*memNode{}, locks: map[string]bool{}}
}

// SetCapacity limits the total size of all files, in bytes. Writes beyond that limit fail with ENOSPC. 0 means no limit.
func (m *Mem) SetCapacity(bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.capacity = bytes
}

// usedLocked returns the total size in bytes of all files that have a name.
func (m *Mem) usedLocked() int64 {
	var n int64
	m.counts++
	for _, f := range m.files {
		if f.counted != m.counts {
			f.counted = m.counts
			f.mu.Lock()
			n += max(int64(len(f.data)), f.room)
			f.mu.Unlock()
		}
	}
	return n
}

// CrashClone returns a copy of the file system as a power cut could leave it. The copy has everything that was synced, and a random part
// of the rest. In each folder, the unsynced changes of names survive up to a random point. In each file, a random selection of the
// unsynced sectors survives.
func (m *Mem) CrashClone(r *rand.Rand) *Mem {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := NewMem()
	out.cuts = m.cuts + 1
	for d := range m.dirs {
		out.dirs[d] = true
	}
	names := make(map[string]*memNode, len(m.durable))
	maps.Copy(names, m.durable)
	lost := map[string]bool{} // folders whose later changes are lost
	for i := range m.pending {
		c := &m.pending[i]
		d := path.Dir(c.name)
		if !lost[d] && r.IntN(m.pendingLocked(d, i)+1) == 0 {
			lost[d] = true
		}
		if !lost[d] {
			apply(names, *c)
		}
	}
	clones := map[*memNode]*memNode{}
	for _, n := range slices.Sorted(maps.Keys(names)) {
		f := names[n]
		if clones[f] == nil {
			clones[f] = f.crash(r, m.DestroysBlocks)
		}
		out.files[n], out.durable[n] = clones[f], clones[f]
		out.makeDirs(path.Dir(n)) // a folder is never removed before its files
	}
	return out
}

// Shared implements FS.
func (m *Mem) Shared(string) bool { return false }

// Mount implements FS. The result changes with CrashClone.
func (m *Mem) Mount(string) string { return "memory " + strconv.Itoa(m.cuts) }

// KillClone returns a copy of the file system in the state in which a killed process leaves it. The copy has all writes, but a later power
// cut can still lose the unsynced ones.
func (m *Mem) KillClone() *Mem {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := NewMem()
	out.cuts = m.cuts
	maps.Copy(out.dirs, m.dirs)
	clones := map[*memNode]*memNode{nil: nil}
	clone := func(f *memNode) *memNode {
		if _, ok := clones[f]; !ok {
			f.mu.Lock()
			clones[f] = &memNode{mod: f.mod, named: f.named, data: slices.Clone(f.data), room: f.room, synced: slices.Clone(f.synced), dirty: slices.Clone(f.dirty), changes: f.changes}
			f.mu.Unlock()
		}
		return clones[f]
	}
	for n, f := range m.files {
		out.files[n] = clone(f)
	}
	for n, f := range m.durable {
		out.durable[n] = clone(f)
	}
	out.pending = sliceutil.Append(out.pending, m.pending, func(c nameChange) nameChange { return nameChange{c.name, clone(c.node)} })
	return out
}

// pendingLocked counts the name changes in m.pending[i:] that belong to the folder dir.
func (m *Mem) pendingLocked(dir string, i int) int {
	n := 0
	for ; i < len(m.pending); i++ {
		if path.Dir(m.pending[i].name) == dir {
			n++
		}
	}
	return n
}

func apply(names map[string]*memNode, c nameChange) {
	if c.node == nil {
		delete(names, c.name)
		return
	}
	names[c.name] = c.node
}

func (f *memNode) crash(r *rand.Rand, destroysBlock bool) *memNode {
	f.mu.Lock()
	defer f.mu.Unlock()
	data := append([]byte(nil), f.synced...)
	for _, w := range f.dirty {
		if w.data == nil {
			if r.IntN(2) == 0 {
				data = resize(data, w.off)
			}
			continue
		}
		for at := int64(0); at < int64(len(w.data)); {
			end := min((w.off+at)/sector*sector+sector-w.off, int64(len(w.data)))
			if r.IntN(2) == 0 {
				data = overwrite(data, w.off+at, w.data[at:end])
			}
			at = end
		}
	}
	if destroysBlock && len(f.dirty) > 0 {
		start := min(int(f.dirty[0].off)/diskBlock*diskBlock, len(data))
		clear(data[start:min(start+diskBlock, len(data))])
	}
	return &memNode{mod: f.mod, named: f.named, data: data, synced: append([]byte(nil), data...)}
}

func resize(data []byte, size int64) []byte {
	if size <= int64(len(data)) {
		return data[:size:size]
	}
	return append(data, make([]byte, size-int64(len(data)))...)
}

func overwrite(data []byte, off int64, p []byte) []byte {
	if end := off + int64(len(p)); end > int64(len(data)) {
		data = resize(data, end)
	}
	copy(data[off:], p)
	return data
}

func (m *Mem) change(name string, node *memNode) {
	if node != nil {
		node.mu.Lock()
		node.named = m.now()
		node.mu.Unlock()
	}
	c := nameChange{name, node}
	apply(m.files, c)
	m.pending = append(m.pending, c)
}

// Create implements FS.
func (m *Mem) Create(name string) (File, error) {
	name = path.Clean(name)
	m.mu.Lock()
	defer m.mu.Unlock()
	if d := path.Dir(name); d != "." && d != "/" && !m.dirs[d] {
		return nil, &fs.PathError{Op: "create", Path: name, Err: fs.ErrNotExist}
	}
	node := &memNode{mod: m.now()}
	m.change(name, node)
	return &memFile{mem: m, node: node}, nil
}

// Open implements FS.
func (m *Mem) Open(name string) (File, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	node := m.files[path.Clean(name)]
	if node == nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return &memFile{mem: m, node: node}, nil
}

// Remove implements FS.
func (m *Mem) Remove(name string) error {
	name = path.Clean(name)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.files[name] == nil {
		return &fs.PathError{Op: "remove", Path: name, Err: fs.ErrNotExist}
	}
	m.change(name, nil)
	return nil
}

// Rename implements FS.
func (m *Mem) Rename(from, to string) error {
	from, to = path.Clean(from), path.Clean(to)
	m.mu.Lock()
	defer m.mu.Unlock()
	node := m.files[from]
	if node == nil {
		return &fs.PathError{Op: "rename", Path: from, Err: fs.ErrNotExist}
	}
	m.change(to, node)
	m.change(from, nil)
	return nil
}

// MkdirAll implements FS. Folders are durable at once.
func (m *Mem) MkdirAll(dir string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.makeDirs(dir)
	return nil
}

func (m *Mem) makeDirs(dir string) {
	for d := path.Clean(dir); d != "." && d != "/"; d = path.Dir(d) {
		m.dirs[d] = true
	}
}

// RemoveDir implements FS. The removal is durable at once.
func (m *Mem) RemoveDir(dir string) error {
	dir = path.Clean(dir)
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.dirs[dir] {
		return &fs.PathError{Op: "rmdir", Path: dir, Err: fs.ErrNotExist}
	}
	for n := range m.files {
		if path.Dir(n) == dir {
			return &fs.PathError{Op: "rmdir", Path: dir, Err: syscall.ENOTEMPTY}
		}
	}
	for d := range m.dirs {
		if d != dir && path.Dir(d) == dir {
			return &fs.PathError{Op: "rmdir", Path: dir, Err: syscall.ENOTEMPTY}
		}
	}
	delete(m.dirs, dir)
	return nil
}

// Link implements FS.
func (m *Mem) Link(from, to string) error {
	from, to = path.Clean(from), path.Clean(to)
	m.mu.Lock()
	defer m.mu.Unlock()
	node := m.files[from]
	if d := path.Dir(to); node == nil || d != "." && d != "/" && !m.dirs[d] {
		return &fs.PathError{Op: "link", Path: from, Err: fs.ErrNotExist}
	}
	if m.files[to] != nil || m.dirs[to] {
		return &fs.PathError{Op: "link", Path: to, Err: fs.ErrExist}
	}
	m.change(to, node)
	return nil
}

// Stat implements FS.
func (m *Mem) Stat(name string) (Info, error) {
	name = path.Clean(name)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dirs[name] {
		return Info{Dir: true}, nil
	}
	node := m.files[name]
	if node == nil {
		return Info{}, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
	}
	node.mu.Lock()
	defer node.mu.Unlock()
	return Info{Size: int64(len(node.data)), ModTime: node.mod, Changed: slices.MaxFunc([]time.Time{node.mod, node.named}, time.Time.Compare)}, nil
}

// Space implements FS.
func (m *Mem) Space(string) (free, total int64, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.capacity == 0 {
		return memVolume, memVolume, nil
	}
	return max(m.capacity-m.usedLocked(), 0), m.capacity, nil
}

// reserve returns an error if a file cannot grow to the given size. Otherwise it takes the room at once, so that no other writer gets it too.
func (m *Mem) reserve(f *memNode, size int64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.capacity == 0 {
		return nil
	}
	f.mu.Lock()
	n := size - max(int64(len(f.data)), f.room)
	f.mu.Unlock()
	if n > 0 && m.usedLocked()+n > m.capacity {
		return syscall.ENOSPC
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.room = max(f.room, size)
	return nil
}

// List implements FS.
func (m *Mem) List(dir string) ([]string, error) {
	dir = path.Clean(dir)
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.dirs[dir] {
		return nil, &fs.PathError{Op: "list", Path: dir, Err: fs.ErrNotExist}
	}
	names := []string{}
	for n := range m.files {
		if mayBeIn(n, dir) && path.Dir(n) == dir {
			names = append(names, path.Base(n))
		}
	}
	for d := range m.dirs {
		if d != dir && mayBeIn(d, dir) && path.Dir(d) == dir {
			names = append(names, strings.TrimPrefix(d, dir+"/"))
		}
	}
	sort.Strings(names)
	return names, nil
}

// mayBeIn is a quick test of whether name may lie directly in dir. It saves List most calls of path.Dir, which is slow.
func mayBeIn(name, dir string) bool {
	return len(dir) == 1 || len(name) > len(dir) && name[:len(dir)] == dir && !strings.Contains(name[len(dir)+1:], "/")
}

// Together implements FS.
func (*Mem) Together(calls ...func() error) error { return InOrder(calls...) }

// SyncDir implements FS.
func (m *Mem) SyncDir(dir string) error {
	dir = path.Clean(dir)
	m.mu.Lock()
	defer m.mu.Unlock()
	rest := m.pending[:0]
	for _, c := range m.pending {
		if path.Dir(c.name) == dir || m.removedFromLocked(dir, c.name) {
			apply(m.durable, c)
		} else {
			rest = append(rest, c)
		}
	}
	clear(m.pending[len(rest):])
	m.pending = rest
	return nil
}

// removedFromLocked reports whether a file was below a subfolder of dir that has been removed. A sync of dir makes that removal durable.
func (m *Mem) removedFromLocked(dir, name string) bool {
	below, inside := strings.CutPrefix(name, dir+"/")
	end := strings.IndexByte(below, '/')
	return inside && end > 0 && !m.dirs[name[:len(dir)+1+end]]
}

// Lock implements FS. Locks do not survive a crash.
func (m *Mem) Lock(name string) (io.Closer, error) {
	name = path.Clean(name)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locks[name] {
		return nil, &fs.PathError{Op: "lock", Path: name, Err: ErrLocked}
	}
	m.locks[name] = true
	return &memLock{m, name}, nil
}

// memLock is a held lock of Mem.
type memLock struct {
	m    *Mem
	name string
}

// Close implements io.Closer.
func (l *memLock) Close() error {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	delete(l.m.locks, l.name)
	return nil
}

// memFile is an open file of Mem.
type memFile struct {
	NoAdvice
	mem  *Mem
	node *memNode
}

// ReadAt implements io.ReaderAt.
func (f *memFile) ReadAt(p []byte, off int64) (int, error) {
	f.node.mu.Lock()
	defer f.node.mu.Unlock()
	if off >= int64(len(f.node.data)) {
		return 0, io.EOF
	}
	n := copy(p, f.node.data[off:])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// WriteAt implements io.WriterAt.
func (f *memFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.mem.reserve(f.node, off+int64(len(p))); err != nil {
		return 0, err
	}
	f.node.mu.Lock()
	defer f.node.mu.Unlock()
	f.node.mod = f.mem.now()
	f.node.data = overwrite(f.node.data, off, p)
	f.node.noteLocked(off, append([]byte{}, p...))
	return len(p), nil
}

// Size implements File.
func (f *memFile) Size() (int64, error) {
	f.node.mu.Lock()
	defer f.node.mu.Unlock()
	return int64(len(f.node.data)), nil
}

// Truncate implements File.
func (f *memFile) Truncate(size int64) error {
	f.node.mu.Lock()
	defer f.node.mu.Unlock()
	f.node.data, f.node.room = resize(f.node.data, size), 0
	f.node.noteLocked(size, nil)
	return nil
}

// Reserve implements File.
func (f *memFile) Reserve(size int64) error {
	if err := f.mem.reserve(f.node, size); err != nil {
		return err
	}
	f.node.mu.Lock()
	defer f.node.mu.Unlock()
	f.node.room, f.node.mod = max(f.node.room, size), f.mem.now()
	return nil
}

// Sync implements File.
func (f *memFile) Sync() error {
	f.node.endSync(math.MaxInt)
	return nil
}

// Close implements io.Closer.
func (f *memFile) Close() error { return nil }

func (m *Mem) now() time.Time {
	if m.Now != nil {
		return m.Now()
	}
	return time.Now()
}

// HeapBytes returns the memory that the content of all files takes, so that a test can tell it from the memory of a node.
func (m *Mem) HeapBytes() (bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	seen := map[*memNode]bool{}
	for _, f := range m.files {
		if !seen[f] {
			f.mu.Lock()
			seen[f], bytes = true, bytes+int64(cap(f.data)+cap(f.synced))
			f.mu.Unlock()
		}
	}
	return bytes
}
