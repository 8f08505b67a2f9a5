// Package answer encodes what a replica returns for a read: partitions with all their tombstones. The coordinator needs the tombstones to
// merge and compare the answers of several replicas, and to repair replicas that lack data. The main types are Answer and Partition.
//
// Two replicas with the same data return the same bytes, no matter how the data is spread over memtables and SSTables. So comparing
// digests is enough. Source: org.apache.cassandra.db.ReadResponse, rows.UnfilteredRowIteratorSerializer.
package answer

import (
	"encoding/binary"

	"github.com/spaolacci/murmur3"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/storage/row"
)

// Answer is a replica's data for a read. It holds all of that data, or only the beginning if a limit was reached.
type Answer struct {
	// Partitions are in reading order.
	Partitions []Partition
	// More is true if further partitions may follow the last one in this answer.
	More bool
	// Size is the length of the encoded answer in bytes. It is set only in an answer that was decoded.
	Size int
	// Paid holds the memory that was charged for this answer. The reader of the answer must close Paid to release the charge.
	Paid ram.Tab
}

// Partition is one partition of an answer. It may be incomplete, and then holds only the first of the requested rows.
type Partition struct {
	Key      []byte
	Token    token.Token
	Deletion row.Deletion
	Static   *row.Row // nil for none
	// Items holds the partition's rows and range tombstone markers. If Partition.Whole is set, the list has everything that the read asks
	// for. Otherwise the list is complete only up to its last row, and a final marker closes any range deletion that is open at that row.
	// A partial list without any row says nothing about the partition's rows.
	Items []row.Unfiltered
	Whole bool
	// End is set only in an incomplete partition that was merged from several answers, or in which a replica has paused. It is the last
	// clustering that the partition covers, at which Items need not have a row.
	End [][]byte
	// Paused says that a replica has ended its answer in or behind this partition, because it has passed its share of tombstones.
	Paused bool
	// Merged says that the partition comes from replicas whose answers differed. Hidden is roughly the number of their rows that the merge
	// has dropped. Neither field is encoded.
	Merged bool
	Hidden int
	// Doubted is used in reads with filters or an index. It is true if only some replicas returned the partition's rows, so that the
	// coordinator must read those rows again. The flag is not encoded.
	Doubted bool
}

// The encoding of an answer: a byte (1 for More), the number of partitions as 4 bytes little-endian, then each
// partition:
//
//	key       with its length
//	token     prefix as 8 bytes little-endian; rest, with its length
//	flags     byte, partWhole and so on
//	deletion  if partDeletion
//	static    if partStatic: body of a row
//	items     each a byte: itemRow, clustering, body; itemMarker with flags, clustering values, deletion closed, deletion opened; itemEnd
//
// Only the answer to a read with request.Read.InShares may have the flag partPaused in its last partition. Unless the replica has finished
// that partition, its items end with itemPause and a clustering. Deletions, values and bodies are encoded as in package row.
const (
	partWhole    = 1
	partDeletion = 2
	partStatic   = 4
	partPaused   = 8

	itemEnd    = 0
	itemRow    = 1
	itemMarker = 2
	itemPause  = 3
	// These flags are combined with itemMarker to describe a range tombstone marker.
	markerAfter  = 4
	markerClosed = 8
	markerOpened = 16
)

func appendToken(dst []byte, t token.Token) []byte {
	dst = binary.LittleEndian.AppendUint64(dst, t.Prefix)
	return append(binary.AppendUvarint(dst, uint64(len(t.Rest))), t.Rest...)
}

func appendItem(dst []byte, u *row.Unfiltered) []byte {
	if u.Row != nil {
		return row.AppendBody(row.AppendValues(append(dst, itemRow), u.Row.Clustering), u.Row)
	}
	m := &u.Marker
	flags := byte(itemMarker)
	if m.After {
		flags |= markerAfter
	}
	if !m.Closed.IsLive() {
		flags |= markerClosed
	}
	if !m.Opened.IsLive() {
		flags |= markerOpened
	}
	dst = row.AppendValues(append(dst, flags), m.Values)
	if !m.Closed.IsLive() {
		dst = row.AppendDeletion(dst, m.Closed)
	}
	if !m.Opened.IsLive() {
		dst = row.AppendDeletion(dst, m.Opened)
	}
	return dst
}

// minPartition is the shortest encoding of a partition, in bytes.
const minPartition = 1 + 8 + 1 + 1 + 1

// Decode decodes an answer for table t. Keys and values share b's memory. The error is row.ErrEncoding.
func Decode(b []byte, t *schema.Table) (*Answer, error) { return DecodeFor(ram.Account{}, b, t) }

// partitionBytes is the memory in bytes that is charged for a decoded partition. itemBytes is charged for a decoded row or marker, not
// counting the row's cells.
const partitionBytes, itemBytes = 128, 256

// DecodeFor decodes an answer as Decode does. It charges the given account for the memory of b and of the result. The caller releases that
// memory by closing Answer.Paid.
func DecodeFor(account ram.Account, b []byte, t *schema.Table) (*Answer, error) {
	a := &Answer{Paid: account.Tab(), Size: len(b)}
	var r decoder
	more, n := r.begin(b, &a.Paid)
	if r.pay(n * partitionBytes); r.Bad {
		return nil, r.err()
	}
	a.More, a.Partitions = more, make([]Partition, n)
	for i := range a.Partitions {
		a.Partitions[i].decode(&r, len(t.Clustering))
	}
	if len(r.B) > 0 {
		r.Fail()
	}
	if r.Bad {
		return nil, r.err()
	}
	return a, nil
}

// decoder is a row.Reader with memory accounting. If the answer is large, it charges the memory of the decoded data to its ram.Tab.
type decoder struct {
	row.Reader
	large   bool
	tab     *ram.Tab
	refusal error
}

// headBytes is the size of an encoded answer's header: the More byte and the number of partitions.
const headBytes = 5

// begin reads the head of an answer.
func (r *decoder) begin(b []byte, tab *ram.Tab) (more bool, partitions int) {
	if len(b) < headBytes {
		r.Fail()
		return false, 0
	}
	r.B, r.large, r.tab = b[headBytes:], len(b) > row.SmallRow, tab
	more, n := b[0] == 1, binary.LittleEndian.Uint32(b[1:])
	if uint64(n) > uint64(len(r.B)/minPartition) || more && n == 0 {
		r.Fail()
		return false, 0
	}
	r.pay(len(b))
	return more, int(n)
}

func (r *decoder) err() error {
	if r.refusal == nil && r.Bad {
		return row.ErrEncoding
	}
	return r.refusal
}

func (r *decoder) pay(n int) {
	if r.large && r.refusal == nil {
		if r.refusal = r.tab.Take(n); r.refusal != nil {
			r.Fail()
		}
	}
}

func (r *decoder) body(dst *row.Row) {
	if r.large {
		cells, deletes := r.Peek()
		if deletes {
			cells *= 2 // a row with deletions is copied for the reader
		}
		r.pay(itemBytes + ram.Times(cells, row.CellBytes))
	}
	r.Body(dst)
}

func (p *Partition) decode(r *decoder, clustering int) {
	p.decodeHead(r)
	for p.decodeToRow(r, clustering) {
		x := &row.Row{Clustering: r.clustering(make([][]byte, 0, clustering), clustering)}
		r.body(x)
		p.Items = append(p.Items, row.Unfiltered{Row: x})
	}
}

// clustering appends the n values of a row's clustering to dst, which must be empty.
func (r *decoder) clustering(dst [][]byte, n int) [][]byte {
	dst = r.Values(dst, n)
	if len(dst) != n {
		r.Fail()
	}
	return dst
}

// decodeHead decodes what precedes a partition's items.
func (p *Partition) decodeHead(r *decoder) {
	p.Key = r.Bytes()
	p.Token = token.Token{Prefix: uint64(r.Int64()), Rest: string(r.Bytes())}
	flags := r.Byte()
	p.Whole, p.Paused = flags&partWhole != 0, flags&partPaused != 0
	p.Deletion = row.Live
	if flags&partDeletion != 0 {
		p.Deletion = r.Deletion()
	}
	if flags&partStatic != 0 {
		p.Static = new(row.Row)
		r.body(p.Static)
	}
}

// decodeToRow decodes the items that precede the partition's next row. It reports whether the clustering and body of a row follow.
func (p *Partition) decodeToRow(r *decoder, clustering int) bool {
	for !r.Bad {
		switch kind := r.Byte(); {
		case kind == itemEnd:
			return false
		case kind == itemRow:
			return true
		case kind == itemPause && p.Paused && !p.Whole:
			if p.End = r.Values(nil, clustering); len(p.End) != clustering || clustering == 0 {
				r.Fail()
			}
		case kind&3 == itemMarker:
			r.pay(itemBytes)
			m := row.Marker{Cut: row.Cut{Values: r.Values(nil, clustering), After: kind&markerAfter != 0}, Closed: row.Live, Opened: row.Live}
			if kind&markerClosed != 0 {
				m.Closed = r.Deletion()
			}
			if kind&markerOpened != 0 {
				m.Opened = r.Deletion()
			}
			p.Items = append(p.Items, row.Unfiltered{Marker: m})
		default:
			r.Fail()
		}
	}
	return false
}

// Digest is a hash of an encoded answer. Nodes of the same release use it to compare their data.
type Digest [16]byte

// DigestOf returns the digest of an encoded answer.
func DigestOf(encoded []byte) (d Digest) {
	h1, h2 := murmur3.Sum128(encoded)
	binary.BigEndian.PutUint64(d[:], h1)
	binary.BigEndian.PutUint64(d[8:], h2)
	return d
}

// Source returns the answer's partitions as a row.Source.
func (a *Answer) Source() row.Source { return &source{left: a.Partitions} }

type source struct {
	left []Partition
	part row.Partition
	rows items
}

// Next implements row.Source.
func (s *source) Next() *row.Partition {
	if len(s.left) == 0 {
		return nil
	}
	s.part = s.left[0].with(&s.rows)
	s.left = s.left[1:]
	return &s.part
}

// This method returns p as a row.Partition, which reads p's rows through the iterator "rows".
func (p *Partition) with(rows *items) row.Partition {
	rows.left = p.Items
	return row.Partition{Key: p.Key, Token: p.Token, Deletion: p.Deletion, Static: p.Static, Rows: rows}
}

// Err implements row.Source.
func (*source) Err() error { return nil }

// Close implements row.Source.
func (*source) Close() {}

// items iterates over a list of rows and markers.
type items struct{ left []row.Unfiltered }

// Next implements row.Unfiltereds.
func (i *items) Next() *row.Unfiltered {
	if len(i.left) == 0 {
		return nil
	}
	u := &i.left[0]
	i.left = i.left[1:]
	return u
}

// Err implements row.Unfiltereds.
func (*items) Err() error { return nil }
