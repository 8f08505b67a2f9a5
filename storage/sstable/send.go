package sstable

import (
	"hash/crc32"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Sink receives one piece of an SSTable's files. The piece b belongs at the given offset of the given component. A Sink must not keep b.
type Sink func(component string, offset int64, b []byte) error

// IsComponent reports whether name is a component that Helenus reads.
func IsComponent(name string) bool { return slices.Contains(components[:], name) }

// sendStep is the size of the pieces in which a whole SSTable is sent. A piece of this size fits into a processor's cache.
const sendStep = 256 << 10

// Send passes the SSTable's files unchanged to the given Sink. It leaves out TOC.txt and Checksums.db, and fails if a file is damaged.
func (r *Reader) Send(sink Sink) error {
	list, err := Components(r.fs, r.dir, r.desc)
	if err != nil {
		return r.note(err)
	}
	buf := make([]byte, min(max(r.data.size, indexPage), sendStep))
	sum, digest := uint32(0), ""
	for _, c := range list {
		if c == CompTOC || c == CompChecksums || !IsComponent(c) {
			continue
		}
		err := r.sendComponent(c, buf, func(c string, at int64, b []byte) error {
			switch c {
			case CompData:
				sum = crc32.Update(sum, crc32.IEEETable, b)
			case CompDigest:
				digest = string(b)
			}
			return sink(c, at, b)
		})
		if err != nil && (c != CompAttached || !isMissing(err)) {
			return r.note(err)
		}
	}
	if slices.Contains(list, CompDigest) && strings.TrimSpace(digest) != strconv.FormatUint(uint64(sum), 10) {
		return r.note(corrupt(r.desc.File(CompData), 0, "it does not match %s", CompDigest))
	}
	return nil
}

func (r *Reader) sendComponent(c string, buf []byte, sink Sink) error {
	f, err := vfs.OpenOnce(r.fs, path.Join(r.dir, r.desc.File(c)))
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // only read
	size, err := f.Size()
	// An empty file is sent too, as one empty piece.
	for at := int64(0); err == nil && (at < size || at == 0); at += int64(len(buf)) {
		b := buf[:min(int64(len(buf)), size-at)]
		if err = readFull(f, r.desc.File(c), b, at); err == nil {
			err = sink(c, at, b)
		}
	}
	return err
}

// This function returns the bound for a range that starts after the token t. As an exception, a range that starts at the lowest token
// includes that token, because it is the token of the empty partition key.
func after(t token.Token) KeyBound { return KeyBound{Token: t, Open: t == token.Token{}} }

// Share returns the fraction of the SSTable's data that is in the ranges. The result is exactly 0 if no data is in the ranges, and exactly
// 1 if all data is.
func (r *Reader) Share(ranges token.Ranges) (float64, error) {
	var bytes int64
	for _, x := range ranges {
		var at [2]int64
		for i, t := range []token.Token{x.Start, x.End} {
			if after(t).Open || t.Less(r.firstToken) {
				continue
			}
			if at[i] = r.data.length; !t.Less(r.lastToken) { // this needs no read, and is the usual case for a small SSTable
				continue
			}
			pos, ok, err := r.index.seek(&Range{Start: after(t)})
			if err != nil {
				return 0, r.note(err)
			}
			if ok {
				at[i] = pos
			}
		}
		bytes += at[1] - at[0]
	}
	return float64(bytes) / float64(max(r.data.length, 1)), nil
}

// SendPart builds a new SSTable in the given format version, from the partitions in the given token ranges. It passes the new SSTable's
// files, except TOC.txt, to the given Sink. Nothing is written to disk.
func (v *Projection) SendPart(ranges token.Ranges, version Version, o WriterOptions, sink Sink) error {
	h := &v.r.stats.Header
	o.Table, o.Partitioner = v.table, v.r.stats.Partitioner
	o.Encoding = EncodingStats{MinTimestamp: h.MinTimestamp, MinLocal: h.MinLocal, MinTTL: int32(h.MinTTL)}
	w, err := NewWriter(sinkFS{sink: sink}, "", Descriptor{Version: version, ID: "0", Format: "big"}, o)
	if err != nil {
		return err
	}
	for _, r := range ranges {
		src := v.StreamStored(Range{after(r.Start), KeyBound{Token: r.End, Inclusive: true}}, scanAhead)
		for p := src.Next(); p != nil && (w.Pass(p, &row.AnyRow) > 0 || w.Append(p) == nil); p = src.Next() {
		}
		src.Close()
		if err := src.Err(); err != nil {
			return err
		}
	}
	// Finish also returns the first error of Append.
	return w.Finish()
}

// sinkFS implements the part of a file system that a Writer uses. Its files pass their bytes to a Sink.
type sinkFS struct {
	vfs.FS
	sink Sink
}

type sinkFile struct {
	vfs.File
	component string
	sink      Sink
}

func (s sinkFS) Create(name string) (vfs.File, error) {
	return sinkFile{component: name[strings.LastIndexByte(name, '-')+1:], sink: s.sink}, nil
}

func (sinkFS) Remove(string) error  { return nil }
func (sinkFS) SyncDir(string) error { return nil }

func (sinkFS) Together(calls ...func() error) error { return vfs.InOrder(calls...) }
func (sinkFile) Sync() error                        { return nil }
func (sinkFile) StartSync()                         {}
func (sinkFile) Close() error                       { return nil }

func (f sinkFile) WriteAt(b []byte, offset int64) (int, error) {
	if f.component == CompTOC {
		return len(b), nil
	}
	return len(b), f.sink(f.component, offset, b)
}
