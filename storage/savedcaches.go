package storage

import (
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"path"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/cache"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/rowcache"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// SavedCaches configure how the caches' keys are saved for the next start. They are saved once per period and by Drain;
// a period of 0 disables it.
type SavedCaches struct {
	Dir string // saved_caches_directory; "" means saved_caches within the engine's folder
	// KeyPeriod and RowPeriod are key_cache_save_period and row_cache_save_period.
	KeyPeriod, RowPeriod time.Duration
}

// cacheSaver writes the keys of the caches to disk, and fills the caches from them at a start.
type cacheSaver struct {
	*environment
	cache     *cache.Cache
	rows      *rowCache // nil for none
	stores    *atomic.Pointer[storeMap]
	readStore func(context.Context, *request.Read, *store) row.Iterator
}

// A saved cache is a file of blocks, each with the keys of one table: uint32 length | uint32 crc32c of the body | body.
// Integers are little-endian. The body begins with the table's id, 16 bytes; in keys.cache the name of an SSTable with
// its length follows. Then come the keys. In keys.cache each is the two halves of its hash, 8 bytes each, and the three
// numbers of a cache.Entry as varints; in rows.cache it is the partition key with its length. Unreadable blocks are
// skipped, which only makes the first reads slower.
const (
	savedKeys  = "keys.cache"
	savedRows  = "rows.cache"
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

// add appends an item to the block with a number. head writes the start of a new block.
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
func (c *cacheSaver) save(name string, fill func(*savedWriter)) error {
	fsys, dir := c.opts.FS, c.savedDir()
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

func (c *cacheSaver) savedDir() string {
	if dir := c.opts.SavedCaches.Dir; dir != "" {
		return dir
	}
	return path.Join(c.dir, "saved_caches")
}

// saveKeys saves the key cache.
func (c *cacheSaver) saveKeys() error {
	numbers, tables := map[uint32]uint64{}, map[uint64]*File{}
	for st := range c.stores.Load().Values() {
		v := st.acquire()
		for _, f := range v.files() {
			id := f.reader.CacheID()
			numbers[uint32(id)], tables[id] = id, f
		}
		v.release() // only the names of the files are needed
	}
	left := atMost(c.opts.Tuning.Get(tuning.KeysToSave))
	return c.save(savedKeys, func(w *savedWriter) {
		c.cache.EachKey(numbers, func(file uint64, h1, h2 int64, x cache.Entry) bool {
			w.add(file, func(b []byte) []byte {
				f := tables[file]
				return appendText(append(b, f.store.id[:]...), f.Descriptor().String())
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
func (c *cacheSaver) saveRows() error {
	tables := map[uint64]schema.UUID{}
	for id, st := range c.stores.Load().All() {
		if v := st.state.Load(); v.rows != 0 {
			tables[v.rows] = id
		}
	}
	left := atMost(c.opts.Tuning.Get(tuning.RowsToSave))
	return c.save(savedRows, func(w *savedWriter) {
		c.rows.EachPage(func(number uint64, b []byte) bool {
			id, ok := tables[number]
			if !ok {
				return true
			}
			w.add(number, func(b []byte) []byte { return append(b, id[:]...) },
				func(to []byte) []byte { return appendText(to, string(rowcache.Entry(b).Key())) })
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

func (c *cacheSaver) savesKeys() bool { return c.cache != nil && c.opts.SavedCaches.KeyPeriod > 0 }

func (c *cacheSaver) savesRows() bool { return c.rows != nil && c.opts.SavedCaches.RowPeriod > 0 }

// saveAll saves the caches that are configured to be saved.
func (c *cacheSaver) saveAll() {
	if c.savesKeys() && c.cache.Stats().Keys > 0 {
		c.report(c.saveKeys(), "saving the key cache")
	}
	if c.savesRows() && c.rows.Stats().Pages > 0 {
		c.report(c.saveRows(), "saving the row cache")
	}
}

// run loads the saved caches, and then saves them periodically until the engine closes.
func (c *cacheSaver) run() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	c.kept.Go(func() {
		<-c.stop
		cancel()
	})
	o := &c.opts.SavedCaches
	var keys, rows <-chan time.Time
	if c.savesKeys() {
		c.report(c.loadSaved(savedKeys, c.loadKeys), "loading the key cache")
		t := time.NewTicker(o.KeyPeriod)
		defer t.Stop()
		keys = t.C
	}
	if c.savesRows() {
		c.report(c.loadSaved(savedRows, func(id schema.UUID, r *row.Reader) bool { return c.loadRows(ctx, id, r) }), "loading the row cache")
		t := time.NewTicker(o.RowPeriod)
		defer t.Stop()
		rows = t.C
	}
	for keys != nil || rows != nil {
		select {
		case <-c.stop:
			return
		case <-keys:
			c.report(c.saveKeys(), "saving the key cache")
		case <-rows:
			c.report(c.saveRows(), "saving the row cache")
		}
	}
}

// loadSaved calls take with the table id and the rest of each block in a saved cache, until it returns false.
func (c *cacheSaver) loadSaved(name string, take func(schema.UUID, *row.Reader) bool) error {
	f, err := c.opts.FS.Open(path.Join(c.savedDir(), name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // only read, so nothing can be lost
	var head [8]byte
	for at := int64(0); !c.stopped(); {
		if n, err := f.ReadAt(head[:], at); n < len(head) {
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		}
		size := binary.LittleEndian.Uint32(head[:])
		if size < 16 || size > maxSaved {
			return ErrCorrupt
		}
		b := make([]byte, size)
		if n, err := f.ReadAt(b, at+8); n < len(b) && !errors.Is(err, io.EOF) {
			return err
		}
		if crc32.Checksum(b, castagnoli) != binary.LittleEndian.Uint32(head[4:]) {
			return ErrCorrupt
		}
		if !take(schema.UUID(b[:16]), &row.Reader{B: b[16:]}) {
			return nil
		}
		at += 8 + int64(size)
	}
	return nil
}

// loadKeys loads a block of keys.cache.
func (c *cacheSaver) loadKeys(id schema.UUID, r *row.Reader) bool {
	name := string(r.Bytes())
	st := c.stores.Load().At(id)
	if st == nil || st.touched {
		return true
	}
	v := st.acquire()
	defer v.release()
	var reader *sstable.Reader
	for _, f := range v.files() {
		if f.Descriptor().String() == name {
			reader = f.reader
		}
	}
	for reader != nil && len(r.B) > 0 && !r.Bad {
		h1, h2 := r.Int64(), r.Int64()
		if x := (cache.Entry{Position: r.Varint(), Index: r.Varint(), Size: r.Varint()}); !r.Bad {
			reader.RememberKey(h1, h2, x)
		}
	}
	return true
}

// loadRows loads a block of rows.cache by reading the partitions, until the cache is full.
func (c *cacheSaver) loadRows(ctx context.Context, id schema.UUID, r *row.Reader) bool {
	st := c.stores.Load().At(id)
	if st == nil {
		return true
	}
	for len(r.B) > 0 {
		key := r.Bytes()
		if s := c.rows.Stats(); r.Bad || s.PageBytes > s.Budget/10*9 || ctx.Err() != nil {
			return false
		}
		read := request.Read{Table: st.table.Load(), Keys: [][]byte{key}, Now: time.Now().Unix()}
		it := c.readStore(ctx, &read, st)
		it.NextPartition()
		it.Close()
	}
	return true
}
