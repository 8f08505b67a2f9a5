package sstable

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Reader is an open SSTable. It is safe for concurrent use. It keeps the Bloom filter, the summary, the chunk offsets
// and the checksums of pages in memory, as far as its Budget allows.
type Reader struct {
	// fs is a file system that verifies all reads against Checksums.db. r.place.FS is the same file system without that check.
	fs    vfs.FS
	dir   string
	desc  Descriptor
	stats *Statistics
	data  *dataFile
	// filter is the Bloom filter. Its size is 0 if the SSTable has none.
	filter part[filter]
	order  partitioned
	table  *schema.Table // schema according to the header
	index  partitionIndex
	// chunkMap replaces the index for most lookups while it is in memory.
	chunkMap Shortcut[chunkMap]
	cache    *cache.Cache
	waits    *DiskWaits
	budget   *Budget
	place    vfs.Place // makes the handles of the files
	id       uint64    // identifies the SSTable's keys in the cache
	murmur   bool      // tokens are hashes of the keys (Murmur3)
	// The fields "first" and "last" are the lowest and the highest partition key. Both are nil if the SSTable is empty.
	first, last           []byte
	firstToken, lastToken token.Token
	// refs counts the users, including the opener. The last one closes the files.
	refs     atomic.Int64
	charged  atomic.Int64 // bytes that the budget counts as fixed for this SSTable
	opened   bool         // Open has ended
	onDemand bool         // see OpenOptions
	closed   atomic.Bool
	suspect  atomic.Bool
	damaged  func(error)
	released func()
	spoilt   atomic.Pointer[error] // see Spoilt
	sums     *checksums            // nil without Checksums.db
	// statsSum is the CRC-32C of Statistics.db, and statsSize its size.
	statsSum  uint32
	statsSize int32
	// largestMiB caches the result of largestPartition.
	largestMiB atomic.Int32
	// filterSize is the size of Filter.db, or 0 without that file.
	filterSize int64
	// rebuilding is held while damaged metadata is recomputed from a whole file. It also guards r.unvouched.
	rebuilding sync.Mutex
	// unvouched says that a damaged CRC.db cannot be recomputed, because Digest.crc32 does not confirm that Data.db is intact.
	unvouched bool
	// flaw is damage that Open has found and worked around. It makes the SSTable suspect, so that it is written again.
	flaw error
}

// partitionIndex finds partitions by key. Each entry contains the position of a partition and the position of its block index.
type partitionIndex interface {
	// find returns the entry of a key; ok is false if the SSTable does not have it. A trie may return the entry of
	// another key.
	find(f *Finder, k *sought) (e cache.Entry, ok bool, err error)
	// This method returns the block index of a partition, or nil if the partition has none. The result is valid until f is used again.
	blocks(f *Finder, v *Projection, e *cache.Entry) (blockIndex, error)
	// seek returns the position in the data of the first partition that is not before the range; ok is false if there
	// is none.
	seek(rg *Range) (pos int64, ok bool, err error)
	// ends returns the first and the last key, nil for an empty SSTable.
	ends() (first, last []byte)
	// memory returns the bytes that are in memory now.
	memory() int64
	close()
}

// Resident is the memory that an open SSTable takes now, in bytes: for the Bloom filter, the index summary together with the
// chunk map, and chunk offsets or checksums together with the primer of ColumnCompressor.
type Resident struct{ Filter, Summary, Chunks int64 }

// Bytes returns the sum.
func (r Resident) Bytes() int64 { return r.Filter + r.Summary + r.Chunks }

// Resident returns the SSTable's memory use.
func (r *Reader) Resident() Resident {
	chunks := r.data.table.whole.bytes()
	if c := r.data.columns; c != nil {
		chunks += c.primer.bytes()
	}
	return Resident{Filter: r.filter.bytes(), Summary: r.index.memory() + r.chunkMap.part.bytes(), Chunks: chunks}
}

// OpenOptions are the options of Open.
type OpenOptions struct {
	// Cache caches pages and keys for lookups and scans; with nil every read goes to the file.
	Cache *cache.Cache
	// Waits, unless nil, measures how long it takes to load the pages that are not in Cache.
	Waits *DiskWaits
	// Table, unless nil, is the table's schema. It supplies what headers of Cassandra 3.0 omit. Without it, Open
	// guesses that from the data.
	Table *schema.Table
	// Damaged, unless nil, is called when the SSTable becomes suspect.
	Damaged func(error)
	// Budget bounds the SSTable's memory. If it is nil, all metadata that reads need is loaded and kept. If it is set,
	// Statistics.Cardinality and most empty histogram buckets are not kept in memory.
	Budget *Budget
	// OnDemand makes Open do as little as possible. The files are opened, and the filter, the summary and the chunk offsets are loaded,
	// only when a read needs them. OnDemand requires a Budget.
	OnDemand bool
	// Handles limits the SSTable's open file descriptors; nil has no limit. With a limit, files are opened again by name, so they must
	// keep their names until the last reference is gone.
	Handles *vfs.Handles
	// Released, unless nil, is called when the last reference to the Reader is gone.
	Released func()
}

// Open opens an SSTable with all its components, and reads and verifies Statistics.db. The caller must close the Reader. If several
// OpenOptions are passed, only the first is used.
func Open(fsys vfs.FS, dir string, desc Descriptor, options ...OpenOptions) (*Reader, error) {
	if len(desc.Version) != 2 {
		return nil, ErrVersion
	}
	if err := desc.check(); err != nil {
		return nil, err
	}
	var o OpenOptions
	if len(options) > 0 {
		o = options[0]
	}
	r := &Reader{fs: fsys, dir: dir, desc: desc, cache: o.Cache, waits: o.Waits, budget: o.Budget, damaged: o.Damaged}
	r.place = vfs.Place{Handles: o.Handles, FS: fsys, Dir: dir, Witness: r}
	r.id = r.cache.NewFile()
	r.refs.Store(1)
	r.onDemand = o.OnDemand && o.Budget != nil
	err := r.open(o.Table)
	if err == nil && o.Table == nil {
		err = r.guessFrozen()
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	r.opened, r.released = true, o.Released
	r.budget.countStored(r.data.size)
	_ = r.note(r.flaw)
	return r, nil
}

// fixedBytes is the memory of an open SSTable, not counting its evictable metadata (filter, summary, offsets and checksums) and the slices
// in its statistics. It includes what the engine, the manifest and compaction keep for each SSTable.
const fixedBytes = 3300

func (r *Reader) open(t *schema.Table) error {
	if err := r.readStatistics(); err != nil {
		return err
	}
	name := r.desc.File(CompStatistics)
	if t != nil {
		r.stats.Header = r.stats.Header.freezeAs(t)
	}
	key, err := parseColumnType(r.stats.Header.KeyType)
	if err != nil {
		return corrupt(name, 0, "%v", err)
	}
	if r.order, err = partitionedBy(r.stats.Partitioner, key); err != nil {
		return corrupt(name, 0, "%v", err)
	}
	_, r.murmur = r.order.partitioner.(token.Murmur3)
	if r.table, err = r.stats.Header.ownTable(); err != nil {
		return corrupt(name, 0, "%v", err)
	}
	if err = r.sortAs(t); err != nil {
		return corrupt(name, 0, "%v", err)
	}
	if err = r.openChecked(); err != nil {
		return err
	}
	if r.data.info == nil && r.stats.Stats.CompressionRatio != notCompressed {
		return corrupt(r.desc.File(CompCompression), 0, "the file is missing")
	}
	r.data.pages = &paged{f: r.data.f, name: r.data.name, length: r.data.length, step: r.data.chunk, data: r.data, cache: r.cache,
		id: r.cache.NewFile(), waits: r.waits, budget: r.budget}
	if _, err = r.Project(nil); err != nil {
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
	r.first, r.last = r.index.ends()
	r.firstToken, r.lastToken = r.order.token(r.first), r.order.token(r.last)
	// The filter is loaded last, because it saves fewer reads per byte of memory than the other metadata.
	return r.openFilter()
}

// statisticsBuffers pools the buffers into which SSTables with a Budget read Statistics.db. Such SSTables keep no reference to the buffer.
var statisticsBuffers = sync.Pool{New: func() any { return new([]byte) }}

// readStatistics reads and verifies Statistics.db.
func (r *Reader) readStatistics() (err error) {
	name, slim, b := r.desc.File(CompStatistics), r.budget != nil, new([]byte)
	if slim {
		b = statisticsBuffers.Get().(*[]byte)
		defer statisticsBuffers.Put(b)
	}
	if *b, err = readInto(*b, r.fs, r.dir, name, maxStatistics); err != nil {
		return err
	}
	r.stats = &Statistics{}
	r.stats.Stats.sparse = slim
	if err := r.stats.parseFile(*b, name, r.desc.Version); err != nil {
		return cmp.Or(crypt.Explain(r.fs, r.path(name)), err) // a node without keys sees an encrypted file as it is stored
	}
	if r.statsSum, r.statsSize = crc32.Checksum(*b, castagnoli), int32(len(*b)); slim {
		r.charge(fixedBytes + r.stats.slim())
	}
	return nil
}

// openFile returns a handle of a file that reads will need. If the SSTable was opened with OpenOptions.OnDemand, the file is not opened
// until it is first read.
func (r *Reader) openFile(name string) (*vfs.Handle, error) {
	if r.onDemand {
		return r.place.Name(name)
	}
	return r.place.Open(name)
}

// charge counts memory that the SSTable keeps until it is closed.
func (r *Reader) charge(bytes int64) {
	r.charged.Add(bytes)
	r.budget.charge(bytes)
}

// path returns the path of one of the SSTable's files.
func (r *Reader) path(name string) string { return path.Join(r.dir, name) }

// Unchanged returns an error if the files under this SSTable's name have been replaced by another SSTable since Open. It implements
// vfs.Witness.
func (r *Reader) Unchanged() error {
	name := r.desc.File(CompStatistics)
	b, err := readSmall(r.place.FS, r.dir, name, maxStatistics)
	if err == nil && crc32.Checksum(b, castagnoli) == r.statsSum {
		return nil
	}
	if err == nil {
		if _, err = parseStatistics(b, name, r.desc.Version); err != nil {
			return r.note(err)
		}
	}
	// Report a missing file as ErrReplaced. A caller would take a missing-file error to mean that an optional component is absent, and
	// would go on reading.
	if err == nil || isMissing(err) {
		err = vfs.ErrReplaced
	}
	return fmt.Errorf("%s: %w", r.path(r.desc.String()), err)
}

// guessedRows is the number of rows used to find out whether the SSTable's user types are frozen.
const guessedRows = 100

// guessFrozen decides whether the user types in an SSTable of Cassandra 3.0 are frozen, which the header does not say. It treats them as
// frozen if the first rows cannot be read otherwise.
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

// use replaces the header with which the SSTable is read.
func (r *Reader) use(h Header) error {
	var err error
	r.stats.Header = h
	if r.table, err = h.table(); err == nil {
		_, err = r.Project(nil)
	}
	return err
}

// readFirst returns an error if the first rows are not readable.
func (r *Reader) readFirst() error {
	s := r.Self().scan(All())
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

// errClosed is the error of a scan of a closed SSTable.
var errClosed = errors.New("the sstable is closed")

// Close drops the opener's reference. Call it once. The files are closed after the last reference.
func (r *Reader) Close() {
	if r.closed.CompareAndSwap(false, true) {
		r.Unref()
	}
}

// Ref adds a reference, which keeps the files open until Unref. It returns false if the SSTable is already closed.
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
	if r.closeFiles(); r.opened {
		r.budget.countStored(-r.data.size)
	}
	r.budget.withdraw(&r.filter)
	r.chunkMap.Close(r.budget)
	if r.budget.charge(-r.charged.Load()); r.released != nil {
		r.released()
	}
}

// closeFiles closes the SSTable's files. It also works if Open has failed after opening only some of them.
func (r *Reader) closeFiles() {
	if r.data != nil {
		if r.data.close(); r.data.pages != nil {
			r.data.pages.forget()
		}
	}
	if r.index != nil {
		r.index.close()
	}
	if r.sums != nil {
		r.sums.all.close()
	}
}

// Suspect reports whether a read has found damage. Compactions skip such an SSTable, and its data must not be considered
// complete.
func (r *Reader) Suspect() bool { return r.suspect.Load() }

// Spoilt returns the damage that was found in Summary.db, Filter.db, Checksums.db or one copy of the primer, or nil. As in Cassandra, the
// SSTable is then read without them, because its other files have all its rows.
func (r *Reader) Spoilt() error {
	if err := r.spoilt.Load(); err != nil {
		return *err
	}
	return nil
}

// SpoiltWarning is the log message for the damage that Spoilt returns.
const SpoiltWarning = "An SSTable is read without a damaged optional component"

// This method records the damage of an optional component. If Open has already returned, the method also logs the damage, because the
// caller of Open checks Spoilt only once.
func (r *Reader) spoil(err error) {
	if r.spoilt.Store(new(errors.Join(r.Spoilt(), err))); r.budget != nil && r.opened {
		r.budget.opts.Log.Warn(SpoiltWarning, slog.String("dir", r.dir), slog.Any("error", err))
	}
}

// The method "without" lets an SSTable be read without a damaged optional component. It takes the error from reading that component. If
// the error reports corruption, the damage is recorded and the result is nil. Any other error is returned.
func (r *Reader) without(err error) error {
	if !errors.Is(err, ErrCorrupt) {
		return err
	}
	r.spoil(err)
	return nil
}

// note marks the SSTable as suspect if err reports corruption or a missing file, and returns err.
func (r *Reader) note(err error) error {
	if err != nil && (errors.Is(err, ErrCorrupt) || r.opened && isMissing(err)) && !r.suspect.Swap(true) && r.damaged != nil {
		r.damaged(fmt.Errorf("%s: %w", r.dir, err))
	}
	return err
}

// CacheID returns the number that identifies the SSTable's keys in the cache.
func (r *Reader) CacheID() uint64 { return r.id }

// RememberKey restores an entry that the key cache had for this SSTable before a restart.
func (r *Reader) RememberKey(h1, h2 int64, e cache.Entry) { r.cache.PutKey(r.id, h1, h2, e) }

// Descriptor returns the descriptor, which names the SSTable's files.
func (r *Reader) Descriptor() Descriptor { return r.desc }

// Statistics returns the content of Statistics.db. The caller must not change it.
func (r *Reader) Statistics() *Statistics { return r.stats }

// Compression describes the compression of Data.db, or is nil if there is none.
func (r *Reader) Compression() *CompressionInfo { return r.data.info }

// DataLength returns the length of the uncompressed data.
func (r *Reader) DataLength() int64 { return r.data.length }

// Self returns a Projection that reads the SSTable with the columns of its own header, so that no schema is needed.
func (r *Reader) Self() *Projection {
	v, _ := r.Project(nil) // cannot fail, because Open has already built this projection
	return v
}

// openIndex opens a component of the index for reading in pages.
func (r *Reader) openIndex(component string) (*paged, error) {
	p, err := r.openPages(component, r.sums)
	if isMissing(err) && r.sums.of(component).size > 0 { // open the SSTable anyway, because a scan needs no index
		name := r.desc.File(component)
		r.flaw = corrupt(name, 0, "the file is missing")
		return r.pagesOf(r.sums.checked(lostFile{}, component, name), name)
	}
	return p, err
}

// openPages opens a component for reading in pages. Each page is verified against the given checksums.
func (r *Reader) openPages(component string, sums *checksums) (*paged, error) {
	name := r.desc.File(component)
	f, err := r.openFile(name)
	if err != nil {
		return nil, err
	}
	return r.pagesOf(sums.checked(f, component, name), name)
}

func (r *Reader) pagesOf(f vfs.File, name string) (*paged, error) {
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
	p.forget()
}

// forget drops the file's cached pages.
func (p *paged) forget() {
	if p.read.Load() {
		p.cache.Forget(p.id)
	}
}
