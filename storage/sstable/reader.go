package sstable

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/cache"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Reader is an open SSTable. It is safe for concurrent use. It keeps the Bloom filter, the summary and, if there are
// not too many, the chunk offsets in memory.
type Reader struct {
	fs     vfs.FS
	dir    string
	desc   Descriptor
	stats  *Statistics
	data   *dataFile
	filter *filter
	order  partitioned
	table  *schema.Table // schema according to the header
	self   *Projection
	index  partitionIndex
	cache  *cache.Cache
	waits  *DiskWaits
	id     uint64 // identifies the table's keys in the cache
	murmur bool   // tokens are hashes of the keys (Murmur3)
	// first and last are the lowest and highest key, nil if the table is empty.
	first, last           []byte
	firstToken, lastToken token.Token
	// refs counts the users, including the opener. The last one closes the files.
	refs    atomic.Int64
	held    bool // resident memory is reserved in the cache
	closed  atomic.Bool
	suspect atomic.Bool
	damaged func(error)
	spoilt  error      // see Spoilt
	sums    *checksums // nil without Checksums.db
	// flaw is damage that Open has found and got around. It makes the table suspect, so that it is written again.
	flaw error
}

// partitionIndex finds partitions by key. Its entries contain the position of a partition and that of its block index.
type partitionIndex interface {
	// find returns the entry of a key; ok is false if the table does not have it. A trie may return the entry of
	// another key.
	find(f *Finder, k *sought) (e cache.Entry, ok bool, err error)
	// blocks returns the block index of a partition, or nil if it has none. It is valid until f is used again.
	blocks(f *Finder, v *Projection, e *cache.Entry) (blockIndex, error)
	// seek returns the position in the data of the first partition that is not before the range; ok is false if there
	// is none.
	seek(rg *Range) (pos int64, ok bool, err error)
	// ends returns the first and the last key, nil for an empty table.
	ends() (first, last []byte)
	// memory returns the bytes that stay in memory.
	memory() int64
	close()
}

// Resident is the memory that an open table needs, in bytes: for the Bloom filter, the index summary, and chunk offsets
// or checksums.
type Resident struct{ Filter, Summary, Chunks int64 }

// Bytes returns the sum.
func (r Resident) Bytes() int64 { return r.Filter + r.Summary + r.Chunks }

// Resident returns the table's memory use.
func (r *Reader) Resident() Resident {
	m := Resident{Summary: r.index.memory(), Chunks: int64(len(r.data.table.memory))}
	if r.filter != nil {
		m.Filter = int64(len(r.filter.bits))
	}
	return m
}

// OpenOptions are the options of Open.
type OpenOptions struct {
	// Cache caches pages and keys for lookups and scans; with nil every read goes to the file.
	Cache *cache.Cache
	// Waits, unless nil, learns how long the pages take that Cache lacks.
	Waits *DiskWaits
	// Table, unless nil, is the table's schema. It supplies what headers of Cassandra 3.0 omit. Without it, Open
	// guesses that from the data.
	Table *schema.Table
	// Damaged, unless nil, is called when the table becomes suspect.
	Damaged func(error)
}

// Open opens an SSTable with all its components, and reads and verifies Statistics.db. The caller closes the Reader.
// Only the first of options is used.
func Open(fsys vfs.FS, dir string, desc Descriptor, options ...OpenOptions) (*Reader, error) {
	if len(desc.Version) != 2 {
		return nil, ErrVersion
	}
	if err := desc.check(); err != nil {
		return nil, err
	}
	r := &Reader{fs: fsys, dir: dir, desc: desc}
	var t *schema.Table
	if len(options) > 0 {
		r.cache, r.waits, r.damaged, t = options[0].Cache, options[0].Waits, options[0].Damaged, options[0].Table
	}
	r.id = r.cache.NewFile()
	r.refs.Store(1)
	err := r.open(t)
	if err == nil && t == nil {
		err = r.guessFrozen()
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	_ = r.note(r.flaw)
	return r, nil
}

func (r *Reader) open(t *schema.Table) error {
	var err error
	if r.stats, err = readStatistics(r.fs, r.dir, r.desc); err != nil {
		return err
	}
	if t != nil {
		r.stats.Header = r.stats.Header.freezeAs(t)
	}
	name := r.desc.File(CompStatistics)
	key, err := parseColumnType(r.stats.Header.KeyType)
	if err != nil {
		return corrupt(name, 0, "%v", err)
	}
	if r.order, err = partitionedBy(r.stats.Partitioner, key); err != nil {
		return corrupt(name, 0, "%v", err)
	}
	_, r.murmur = r.order.partitioner.(token.Murmur3)
	if r.table, err = r.stats.Header.table(); err != nil {
		return corrupt(name, 0, "%v", err)
	}
	if err = r.openChecked(); err != nil {
		return err
	}
	if r.data.info == nil && r.stats.Stats.CompressionRatio != notCompressed {
		return corrupt(r.desc.File(CompCompression), 0, "the file is missing")
	}
	r.data.pages = &paged{f: r.data.f, name: r.data.name, length: r.data.length, step: r.data.chunk, data: r.data, cache: r.cache,
		id: r.cache.NewFile(), waits: r.waits}
	r.filter, err = readFilter(r.fs, r.dir, r.desc)
	if err = r.without(err); err != nil {
		return err
	}
	if r.self, err = r.Project(nil); err != nil {
		return err
	}
	if r.desc.BTI() {
		r.index, err = openTries(r)
	} else {
		r.index, err = openBig(r)
	}
	if err != nil {
		return err
	}
	r.cache.Hold(r.Resident().Bytes())
	r.held = true
	r.first, r.last = r.index.ends()
	r.firstToken, r.lastToken = r.order.token(r.first), r.order.token(r.last)
	return nil
}

// guessedRows is the number of rows used to find out whether the table's user types are frozen.
const guessedRows = 100

// guessFrozen treats the user types in a header of Cassandra 3.0 as frozen if the first rows are not readable
// otherwise.
func (r *Reader) guessFrozen() error {
	if r.desc.Version[0] != 'm' {
		return nil
	}
	header := r.stats.Header
	frozen := header.freeze(func(*HeaderColumn, schema.ColumnKind) bool { return true })
	if slices.Equal(frozen.Static, header.Static) && slices.Equal(frozen.Regular, header.Regular) || r.readFirst() == nil {
		return nil
	}
	if err := r.use(frozen); err != nil {
		return err
	}
	if r.readFirst() == nil {
		return nil
	}
	return r.use(header)
}

// use replaces the header with which the table is read.
func (r *Reader) use(h Header) error {
	var err error
	r.stats.Header = h
	if r.table, err = h.table(); err == nil {
		r.self, err = r.Project(nil)
	}
	return err
}

// readFirst returns an error if the first rows are not readable.
func (r *Reader) readFirst() error {
	s := r.self.scan(All())
	s.p.check = &orderCheck{}
	rows := 0
	for p := s.next(); p != nil && rows < guessedRows; p = s.next() {
		s.p.check.begin(p)
		for u := p.next(); u != nil && rows < guessedRows; u = p.next() {
			rows++
		}
		if p.err != nil {
			return p.err
		}
	}
	return s.err
}

// errClosed is the error of a scan of a closed table.
var errClosed = errors.New("the sstable is closed")

// Close drops the opener's reference. Call it once. The files are closed after the last reference.
func (r *Reader) Close() {
	if r.closed.CompareAndSwap(false, true) {
		r.Unref()
	}
}

// Ref adds a reference, which keeps the files open until Unref. It returns false if the table is already closed.
func (r *Reader) Ref() bool {
	for {
		n := r.refs.Load()
		if n <= 0 {
			return false
		}
		if r.refs.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// Unref drops a reference.
func (r *Reader) Unref() {
	if r.refs.Add(-1) != 0 {
		return
	}
	if r.held {
		r.cache.Hold(-r.Resident().Bytes())
	}
	if r.data != nil {
		r.data.close()
		if r.data.pages != nil {
			r.cache.Forget(r.data.pages.id)
		}
	}
	if r.index != nil {
		r.index.close()
	}
}

// Suspect reports whether a read has found damage. Compactions skip such a table, and its data must not be considered
// complete.
func (r *Reader) Suspect() bool { return r.suspect.Load() }

// Spoilt returns the damage that Open found in Summary.db, Filter.db or Checksums.db, or nil. As in Cassandra, the table
// is then read without them, because its other files have all its rows.
func (r *Reader) Spoilt() error { return r.spoilt }

// without records an error about an optional component and returns nil. It returns any other error.
func (r *Reader) without(err error) error {
	if !errors.Is(err, ErrCorrupt) {
		return err
	}
	r.spoilt = errors.Join(r.spoilt, err)
	return nil
}

// note marks the table as suspect if err reports corruption, and returns err.
func (r *Reader) note(err error) error {
	if err != nil && errors.Is(err, ErrCorrupt) && !r.suspect.Swap(true) && r.damaged != nil {
		r.damaged(fmt.Errorf("%s: %w", r.dir, err))
	}
	return err
}

// CacheID returns the number that identifies the table's keys in the cache.
func (r *Reader) CacheID() uint64 { return r.id }

// RememberKey restores an entry that the key cache had for this table before a restart.
func (r *Reader) RememberKey(h1, h2 int64, e cache.Entry) { r.cache.PutKey(r.id, h1, h2, e) }

// Descriptor returns the descriptor, which names the table's files.
func (r *Reader) Descriptor() Descriptor { return r.desc }

// Statistics returns the content of Statistics.db. The caller must not change it.
func (r *Reader) Statistics() *Statistics { return r.stats }

// Compression describes the compression of Data.db, or is nil if there is none.
func (r *Reader) Compression() *CompressionInfo { return r.data.info }

// DataLength returns the length of the uncompressed data.
func (r *Reader) DataLength() int64 { return r.data.length }

// Self returns the projection of the table to its own header, without a schema.
func (r *Reader) Self() *Projection { return r.self }

// openPages opens a component for reading in pages.
func (r *Reader) openPages(component string) (*paged, error) {
	name := r.desc.File(component)
	f, err := r.fs.Open(path.Join(r.dir, name))
	if isMissing(err) && r.sums != nil && r.sums.of[component].size > 0 { // a scan needs no index
		f, err, r.flaw = &checkedFile{lostFile{}, name, r.sums.of[component]}, nil, corrupt(name, 0, "the file is missing")
	}
	if err != nil {
		return nil, err
	}
	size, err := f.Size()
	if err != nil {
		_ = f.Close()
		return nil, ioError(name, 0, err)
	}
	return &paged{f: f, name: name, length: size, step: indexPage, cache: r.cache, id: r.cache.NewFile(), waits: r.waits}, nil
}

// close closes the file and drops its cached pages.
func (p *paged) close() {
	_ = p.f.Close()
	p.cache.Forget(p.id)
}

// MayContain reports whether the table may have a key, by its key range and its Bloom filter.
func (r *Reader) MayContain(key []byte) bool {
	k := r.hashed(key)
	return !r.excludes(&k)
}
