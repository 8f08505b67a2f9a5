// Package savedcache saves the keys of the key cache and the row cache, so that a restarted node can fill both caches again.
package savedcache

import (
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"path"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/internal/rowcache"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options configure how the caches' keys are saved for the next start. A cache's keys are saved periodically, and also when the engine is
// drained. If the cache's period is 0, they are never saved.
type Options struct {
	Dir string // saved_caches_directory; "" means saved_caches within the engine's folder
	// KeyPeriod and RowPeriod are key_cache_save_period and row_cache_save_period.
	KeyPeriod, RowPeriod time.Duration
}

// Saver writes the keys of the caches to disk, and fills the caches from them at a start.
type Saver struct {
	Options
	Root   *folder.Root
	Tables *table.Set
	Reader *reading.Reader
	Tuning *tuning.Store
	Keys   *cache.Cache
	Rows   *table.RowCache // nil for none
}

// A saved cache is a file of blocks, each with keys of one table. A block is: uint32 length | uint32 crc32c of the body | body. Integers
// are little-endian. The body begins with the table's id, in 16 bytes.
//
// In rows.cache, the partition keys follow, each after its length. In keys.cache, the name of an SSTable follows, after its length, and
// then the cached keys of that SSTable. Each key is stored as the two halves of its hash, 8 bytes each, and the three numbers of a
// cache.Entry as varints.
//
// Loading stops at the first unreadable block, which only makes the first reads slower.
const (
	savedBlock = 8 << 10 // size in bytes at which a block is written
	maxSaved   = 1 << 20 // maximum size of a block in bytes
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// savedWriter collects the blocks of a file.
type savedWriter struct {
	f      vfs.File
	end    int64
	blocks map[uint64][]byte
	err    error
}

// This method appends one item to the open block with the given number. The callback "item" encodes the item. The callback "head" encodes
// the block's header, and is called only if the block is still empty.
func (w *savedWriter) add(number uint64, head func(b []byte) []byte, item func(b []byte) []byte) {
	b := w.blocks[number]
	if len(b) == 0 {
		b = head(append(b, make([]byte, 8)...))
	}
	if b = item(b); len(b) >= savedBlock {
		b = w.write(b)
	}
	w.blocks[number] = b
}

func (w *savedWriter) write(b []byte) []byte {
	binary.LittleEndian.PutUint32(b, uint32(len(b)-8))
	binary.LittleEndian.PutUint32(b[4:], crc32.Checksum(b[8:], castagnoli))
	if w.err == nil && len(b) <= maxSaved {
		_, w.err = w.f.WriteAt(b, w.end)
		w.end += int64(len(b))
	}
	return b[:0]
}

// save writes a saved cache and replaces the previous file.
func (c *Saver) save(name string, fill func(*savedWriter)) error {
	fsys, dir := c.Root.FS, c.savedDir()
	if err := fsys.MkdirAll(dir); err != nil {
		return err
	}
	name = path.Join(dir, name)
	f, err := fsys.Create(name + ".new")
	if err != nil {
		return err
	}
	w := &savedWriter{f: f, blocks: map[uint64][]byte{}}
	fill(w)
	for _, b := range w.blocks {
		if len(b) > 0 {
			w.write(b)
		}
	}
	if w.err == nil {
		w.err = f.Sync()
	}
	if err := errors.Join(w.err, f.Close()); err != nil {
		return err
	}
	return errors.Join(fsys.Rename(name+".new", name), fsys.SyncDir(dir))
}

// DirIn returns the folder of the saved caches, given the engine's folder.
func (o Options) DirIn(dir string) string { return cmp.Or(o.Dir, path.Join(dir, "saved_caches")) }

func (c *Saver) savedDir() string { return c.DirIn(c.Root.Dir) }

// saveKeys saves the key cache.
func (c *Saver) saveKeys() error {
	numbers, tables := map[uint32]uint64{}, map[uint64]*table.File{}
	for st := range c.Tables.All().Values() {
		v := st.Acquire()
		for _, f := range v.Files() {
			id := f.Reader().CacheID()
			numbers[uint32(id)], tables[id] = id, f
		}
		v.Release() // only the names of the files are needed
	}
	left := atMost(c.Tuning.Get(tuning.KeysToSave))
	return c.save(smallfile.SavedKeys, func(w *savedWriter) {
		c.Keys.EachKey(numbers, func(file uint64, h1, h2 int64, x cache.Entry) bool {
			w.add(file, func(b []byte) []byte {
				f := tables[file]
				return manifest.AppendText(append(b, f.Store().ID[:]...), f.Descriptor().String())
			}, func(b []byte) []byte {
				b = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, uint64(h1)), uint64(h2))
				return binary.AppendVarint(binary.AppendVarint(binary.AppendVarint(b, x.Position), x.Index), x.Size)
			})
			left--
			return left > 0 && w.err == nil
		})
	})
}

// saveRows saves the partition keys in the row cache.
func (c *Saver) saveRows() error {
	tables := map[uint64]schema.UUID{}
	for id, st := range c.Tables.All().All() {
		if v := st.Current(); v.RowCacheID != 0 {
			tables[v.RowCacheID] = id
		}
	}
	left := atMost(c.Tuning.Get(tuning.RowsToSave))
	return c.save(smallfile.SavedRows, func(w *savedWriter) {
		c.Rows.EachPage(func(number uint64, b []byte) bool {
			id, ok := tables[number]
			if !ok {
				return true
			}
			w.add(number, func(b []byte) []byte { return append(b, id[:]...) },
				func(to []byte) []byte { return manifest.AppendText(to, string(rowcache.Entry(b).Key())) })
			left--
			return left > 0 && w.err == nil
		})
	})
}

func atMost(n int) int {
	if n <= 0 {
		return math.MaxInt
	}
	return n
}

func (c *Saver) savesKeys() bool { return c.Keys != nil && c.KeyPeriod > 0 }

func (c *Saver) savesRows() bool { return c.Rows != nil && c.RowPeriod > 0 }

// SaveAll saves the caches that are configured to be saved.
func (c *Saver) SaveAll() {
	if c.savesKeys() && c.Keys.Stats().Keys > 0 {
		c.Root.Background.Report(c.saveKeys(), "saving the key cache")
	}
	if c.savesRows() && c.Rows.Stats().Pages > 0 {
		c.Root.Background.Report(c.saveRows(), "saving the row cache")
	}
}

// Load fills the caches that are configured to be saved.
func (c *Saver) Load() {
	if c.savesKeys() {
		c.Root.Background.Report(c.loadSaved(smallfile.SavedKeys, (&keyLoader{c.Tables, map[schema.UUID]map[string]*sstable.Reader{}}).load), "loading the key cache")
	}
	if c.savesRows() {
		c.Root.Background.Report(c.loadSaved(smallfile.SavedRows, c.loadRows), "loading the row cache")
	}
}

// Run loads the saved caches, and then saves them periodically until the engine closes.
func (c *Saver) Run() {
	c.Load()
	keys, rows := time.Tick(c.KeyPeriod), time.Tick(c.RowPeriod) // nil without a period
	if !c.savesRows() {
		rows = nil
	}
	for bg := c.Root.Background; keys != nil || rows != nil; {
		select {
		case <-bg.Done():
			return
		case <-keys:
			bg.Report(c.saveKeys(), "saving the key cache")
		case <-rows:
			bg.Report(c.saveRows(), "saving the row cache")
		}
	}
}

// loadSaved reads a saved cache block by block. For each block, it calls the callback "take" with the table's id and a reader over the
// rest of the block. It stops when the callback returns false.
func (c *Saver) loadSaved(name string, take func(schema.UUID, *row.Reader) bool) error {
	f, err := c.Root.FS.Open(path.Join(c.savedDir(), name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // only read, so nothing can be lost
	var head [8]byte
	for at := int64(0); !c.Root.Background.Stopped(); {
		if n, err := f.ReadAt(head[:], at); n < len(head) {
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		}
		size := binary.LittleEndian.Uint32(head[:])
		if size < 16 || size > maxSaved {
			return commitlog.ErrCorrupt
		}
		b := make([]byte, size)
		if n, err := f.ReadAt(b, at+8); n < len(b) && !errors.Is(err, io.EOF) {
			return err
		}
		if crc32.Checksum(b, castagnoli) != binary.LittleEndian.Uint32(head[4:]) {
			return commitlog.ErrCorrupt
		}
		if !take(schema.UUID(b[:16]), &row.Reader{B: b[16:]}) {
			return nil
		}
		at += 8 + int64(size)
	}
	return nil
}

// keyLoader loads the saved key cache from the file keys.cache. That file may have blocks for thousands of SSTables. So for each table
// that it has seen, the loader keeps a map of the table's SSTables by name. The loader does not increase the reference counts of these
// SSTables. If an SSTable is closed meanwhile, the keys loaded for it are just never looked up.
type keyLoader struct {
	tables  *table.Set
	readers map[schema.UUID]map[string]*sstable.Reader
}

// load loads a block of keys.cache.
func (l *keyLoader) load(id schema.UUID, r *row.Reader) bool {
	if l.readers[id] == nil {
		l.readers[id] = map[string]*sstable.Reader{}
		if st := l.tables.Get(id); st != nil && !st.Touched {
			for _, f := range st.Current().Files() {
				l.readers[id][f.Descriptor().String()] = f.Reader()
			}
		}
	}
	reader := l.readers[id][string(r.Bytes())]
	for reader != nil && len(r.B) > 0 && !r.Bad {
		h1, h2 := r.Int64(), r.Int64()
		if x := (cache.Entry{Position: r.Varint(), Index: r.Varint(), Size: r.Varint()}); !r.Bad {
			reader.RememberKey(h1, h2, x)
		}
	}
	return true
}

// loadRows loads a block of rows.cache by reading the partitions, until the cache is full.
func (c *Saver) loadRows(id schema.UUID, r *row.Reader) bool {
	ctx, st := c.Root.Background.Context(), c.Tables.Get(id)
	if st == nil {
		return true
	}
	for len(r.B) > 0 {
		key := r.Bytes()
		if s := c.Rows.Stats(); r.Bad || s.PageBytes > s.Budget/10*9 || ctx.Err() != nil {
			return false
		}
		read := request.Read{Table: st.Schema(), Keys: [][]byte{key}, Now: time.Now().Unix()}
		it := c.Reader.ReadStore(ctx, &read, st)
		it.NextPartition()
		it.Close()
	}
	return true
}
