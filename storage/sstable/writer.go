package sstable

import (
	"fmt"
	"math"
	"path"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Writer writes an SSTable of version nb or oa. It is not safe for concurrent use. After an error, only Abort may be called. Source:
// org.apache.cassandra.io.sstable.format.big.BigTableWriter.
type Writer struct {
	fs    vfs.FS
	dir   string
	desc  Descriptor
	opts  WriterOptions
	stats Statistics
	order partitioned
	rows  clusteringOrder
	made  []string // created files
	err   error

	data   dataWriter
	index  indexWriter
	filter filterBuilder
	seen   collector
	enc    encoder
	blocks blockBuilder
	// tombstones counts the tombstones of the current partition, if there is a Guard.
	tombstones int64
	part       openPartition
	pass       passer
	// lastToken is the token of the previous partition.
	lastToken token.Token
	// The fields "lowest" and "highest" hold the lowest and the highest clustering or bound that was written. The field "at" is a reused
	// buffer.
	lowest, highest edge
	at              edge
	// Reused buffers.
	prefix []byte
	cursor cursor
}

// NewWriter creates the files of a new SSTable in an existing folder. The caller must call Finish or Abort.
func NewWriter(fs vfs.FS, dir string, d Descriptor, o WriterOptions) (*Writer, error) {
	if d.Version != NB && d.Version != OA || d.Format != "big" {
		return nil, fmt.Errorf("%s: %w: only nb and oa of format big are written", d, ErrVersion)
	}
	w := &Writer{fs: fs, dir: dir, desc: d, opts: o, seen: newCollector()}
	w.blocks.version, w.seen.drops.lateApart = d.Version, d.Version.modern()
	w.index.last, w.blocks.first = make([]byte, 0, shortPiece), make([]byte, 0, 1+shortPiece)
	how, err := compressionOf(&o.Table.Options, o.Compression)
	if err != nil {
		return nil, err
	}
	if err := w.describe(); err != nil {
		return nil, err
	}
	w.filter = newFilterBuilder(w.stats.FilterChance, o.ExpectedKeys)
	w.index.interval = int64(max(o.Table.Options.MinIndexInterval, 1))
	w.blocks.size = int64(o.ColumnIndexSize)
	if o.ColumnIndexSize <= 0 {
		w.blocks.size = defaultColumnIndexSize
	}
	side := CompCRC
	if how != nil {
		side = CompCompression
	}
	w.made = []string{CompData, CompIndex, side}
	if err := w.data.open(w, how); err != nil {
		return nil, w.give(err)
	}
	if err := w.index.out.create(fs, dir, d.File(CompIndex)); err != nil {
		return nil, w.give(err)
	}
	return w, nil
}

// This method abandons the SSTable after an error. It deletes the files that were created, and returns err.
func (w *Writer) give(err error) error {
	if e := w.Abort(); e != nil {
		return fmt.Errorf("%w; and %w", err, e)
	}
	return err
}

// Size returns the size of the data and index written so far, including buffered bytes.
func (w *Writer) Size() int64 { return w.data.out.size() + int64(len(w.data.buf)) + w.index.out.size() }

// Buffered returns the part of Size that has not been written to the files yet.
func (w *Writer) Buffered() int64 { return w.Size() - w.data.out.off - w.index.out.off }

// DataSize returns the size of Data.db on disk after a successful Finish.
func (w *Writer) DataSize() int64 { return w.data.out.off }

// Keys returns the number of partitions written so far.
func (w *Writer) Keys() int64 { return w.index.keys }

// Finish writes the rest and makes all files durable, TOC.txt last. If there are no partitions, it leaves no files.
func (w *Writer) Finish() error {
	if w.err != nil {
		return w.err
	}
	if w.index.keys == 0 {
		return w.Abort()
	}
	w.err = w.finish()
	return w.err
}

func (w *Writer) finish() error {
	if err := w.data.finish(); err != nil {
		return err
	}
	if err := w.index.out.flush(); err != nil {
		return err
	}
	if err := w.summarize(); err != nil {
		return err
	}
	calls := []func() error{w.data.out.finish, w.data.side.finish, w.index.out.finish}
	if head, bits, ok := w.filter.finish(); ok {
		calls = append(calls, w.component(CompFilter, head, bits))
	}
	digest := w.data.digest()
	calls = append(calls, w.component(CompSummary, w.index.summary()), w.component(CompStatistics, appendStatistics(nil, &w.stats, w.desc.Version)),
		w.component(CompDigest, digest))
	if w.opts.Finishing != nil {
		calls = append(calls, func() error { return w.opts.Finishing(w.desc, digest) })
	}
	if err := w.fs.Together(calls...); err != nil {
		return err
	}
	calls = nil
	if _, sent := w.fs.(sinkFS); !sent { // the receiver takes its own checksums
		sums, err := sumFiles(w.fs, w.dir, w.desc, w.data.position())
		if err != nil {
			return err
		}
		calls = append(calls, w.component(CompChecksums, sums))
	}
	if err := w.fs.Together(append(calls, w.component(CompTOC, contents(w.made)))...); err != nil {
		return err
	}
	return w.fs.SyncDir(w.dir)
}

// summarize completes the statistics.
func (w *Writer) summarize() error {
	s := &w.stats.Stats
	w.seen.fill(s)
	w.stats.Cardinality = w.seen.keys.appendTo(nil)
	none := LogPosition{Segment: -1}
	s.LogLower, s.LogUpper = none, none
	if isAllOwnOrder(w.opts.Table.AllColumns()) {
		s.LogIntervals = [][2]LogPosition{{none, none}}
	}
	s.CompressionRatio = w.data.ratio()
	s.Level, s.RepairedAt, s.HostID = w.opts.Level, w.opts.RepairedAt, w.opts.HostID
	s.MinClustering, s.MaxClustering = w.lowest.values, w.highest.values
	if !w.desc.Version.modern() {
		return nil
	}
	s.FirstKey, s.LastKey, s.TokenCoverage = w.index.first, w.index.last, math.NaN()
	c := &Covered{Types: w.stats.Header.ClusteringTypes, Start: Bound{KindInclStart, w.lowest.values}, End: Bound{KindInclEnd, w.highest.values}}
	if w.lowest.side > 0 {
		c.Start.Kind = KindExclStart
	}
	if w.highest.side < 0 {
		c.End.Kind = KindExclEnd
	}
	s.Covered = c
	return c.encode(&w.enc)
}

// component records a component's file as created, and returns a function that writes the whole file.
func (w *Writer) component(name string, parts ...[]byte) func() error {
	w.made = append(w.made, name)
	return func() error {
		out := output{}
		if err := out.create(w.fs, w.dir, w.desc.File(name)); err != nil {
			return err
		}
		defer func() { _ = out.close() }() // only relevant after an error; finish has closed it otherwise
		for _, p := range parts {
			out.buf = p
			if err := out.flush(); err != nil {
				return err
			}
		}
		return out.finish()
	}
}

// Abort deletes the files. It can be called after Finish has failed, and repeatedly.
func (w *Writer) Abort() error {
	if w.err == nil {
		w.err = fmt.Errorf("%s: the writer is closed", w.desc)
	}
	first := error(nil)
	for _, o := range []*output{&w.data.out, &w.data.side, &w.index.out} {
		if err := o.close(); first == nil {
			first = err
		}
	}
	for _, name := range w.made {
		if err := w.fs.Remove(path.Join(w.dir, w.desc.File(name))); err != nil && !isMissing(err) && first == nil {
			first = err
		}
	}
	w.made = nil
	return first
}
