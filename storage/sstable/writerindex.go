package sstable

import (
	"encoding/binary"
	"math"

	"github.com/helenusdb/helenus/internal/vint"
	"github.com/helenusdb/helenus/storage/row"
)

// samplingFull is the sampling level of a summary with all its samples.
const samplingFull = 128

// maxSamples limits the total size of the summary's keys, in bytes. Further keys are not sampled.
const maxSamples = 1 << 30

// indexWriter writes Index.db and collects Summary.db.
type indexWriter struct {
	out         output
	interval    int64
	keys        int64
	sampled     int64 // number of the next key for the summary
	samples     []byte
	starts      []uint32 // offsets of the samples
	first, last []byte
}

// add appends the index entry for a partition that begins at the given position in the data.
func (x *indexWriter) add(key []byte, position int64, b *blockBuilder, del row.Deletion) error {
	if x.keys == 0 {
		x.first = append(x.first, key...)
	}
	if x.keys == x.sampled && len(x.samples) < maxSamples {
		x.sampled += x.interval
		x.starts = append(x.starts, uint32(len(x.samples)))
		x.samples = append(x.samples, key...)
		x.samples = binary.LittleEndian.AppendUint64(x.samples, uint64(x.out.size()))
	}
	x.keys++
	x.last = appendShort(x.last[:0], key)
	dst := appendShort(binary.BigEndian.AppendUint16(x.out.buf, uint16(len(key))), key)
	dst = vint.Append(dst, uint64(position))
	if len(b.offsets) < 2 {
		x.out.buf = append(dst, 0)
		return x.out.spill()
	}
	b.entry = vint.Append(b.entry[:0], uint64(b.head))
	b.entry = appendDeletion(b.entry, del, b.version)
	b.entry = vint.Append(b.entry, uint64(len(b.offsets)))
	dst = vint.Append(dst, uint64(len(b.entry)+len(b.blocks)+4*len(b.offsets)))
	dst = append(append(dst, b.entry...), b.blocks...)
	for _, o := range b.offsets {
		dst = binary.BigEndian.AppendUint32(dst, o)
	}
	x.out.buf = dst
	return x.out.spill()
}

// summary returns the content of Summary.db.
func (x *indexWriter) summary() []byte {
	n := len(x.starts)
	b := binary.BigEndian.AppendUint32(make([]byte, 0, 64+4*n+len(x.samples)), uint32(x.interval))
	b = binary.BigEndian.AppendUint32(b, uint32(n))
	b = binary.BigEndian.AppendUint64(b, uint64(4*n+len(x.samples)))
	b = binary.BigEndian.AppendUint32(b, samplingFull)
	b = binary.BigEndian.AppendUint32(b, uint32(n))
	for _, s := range x.starts {
		b = binary.LittleEndian.AppendUint32(b, s+uint32(4*n))
	}
	b = append(b, x.samples...)
	for _, key := range [][]byte{x.first, x.last} {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(key))), key...)
	}
	return b
}

// signedDeletion is a marker byte that precedes a deletion with a negative timestamp in version oa. Without this byte, the timestamp's
// sign bit would be read as "no deletion".
//
// Deviation: Cassandra writes such a deletion without a marker byte. It cannot read the deletion back, with or without that byte.
// Needs.Version therefore chooses version nb for such data, unless some of the data expire after 2038.
const signedDeletion = 0x8f

// appendDeletion appends a deletion in the encoding that is used before a partition's rows and in indexes.
func appendDeletion(dst []byte, d row.Deletion, v Version) []byte {
	switch {
	case d.IsLive() && v.modern():
		return append(dst, shortLiveHead...)
	case d.IsLive():
		return append(dst, liveHead...)
	case !v.modern():
		return appendUint64(binary.BigEndian.AppendUint32(dst, storedLocal(d.Local, v)), uint64(d.Timestamp))
	case d.Timestamp < 0:
		dst = append(dst, signedDeletion)
	}
	return binary.BigEndian.AppendUint32(appendUint64(dst, uint64(d.Timestamp)), storedLocal(d.Local, v))
}

// blockBuilder builds the block index of a partition. A block consists of consecutive rows and markers, and is closed once its length in
// bytes reaches blockBuilder.size. Offsets are relative to the start of the partition.
type blockBuilder struct {
	version Version
	size    int64
	head    int64 // length of the partition's key, deletion and static row
	start   int64 // start of the current block; -1 if there is none
	first   []byte
	blocks  []byte
	offsets []uint32
	entry   []byte // reused buffer
}

// reset starts a partition.
func (b *blockBuilder) reset(head int64) {
	b.head, b.start, b.blocks, b.offsets = head, -1, b.blocks[:0], b.offsets[:0]
}

// add adds a row or marker with its clustering prefix, its start and end, and the range deletion that is open after it.
func (b *blockBuilder) add(kind BoundKind, prefix []byte, start, end int64, open row.Deletion) {
	if b.start < 0 {
		b.start = start
		b.first = appendKind(b.first[:0], kind, prefix)
	}
	if end-b.start >= b.size {
		b.close(kind, prefix, end, open)
	}
}

// finish closes the last block at the end of the partition.
func (b *blockBuilder) finish(kind BoundKind, prefix []byte, end int64) {
	if b.start >= 0 && len(b.offsets) > 0 {
		b.close(kind, prefix, end, row.Live)
	}
}

func (b *blockBuilder) close(kind BoundKind, prefix []byte, end int64, open row.Deletion) {
	b.offsets = append(b.offsets, uint32(min(len(b.blocks), math.MaxInt32)))
	b.blocks = append(b.blocks, b.first...)
	b.blocks = appendKind(b.blocks, kind, prefix)
	b.blocks = vint.Append(b.blocks, uint64(b.start))
	width := end - b.start - widthBase
	b.blocks = vint.Append(b.blocks, uint64(width<<1^width>>63))
	if open.IsLive() {
		b.blocks = append(b.blocks, 0)
	} else {
		b.blocks = appendDeletion(append(b.blocks, 1), open, b.version)
	}
	b.start = -1
}

// appendKind appends the kind of a row or marker and its prefix.
func appendKind(dst []byte, kind BoundKind, prefix []byte) []byte {
	return appendShort(append(dst, byte(kind)), prefix)
}
