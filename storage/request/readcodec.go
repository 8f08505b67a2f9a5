package request

import (
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// The encoding of a read between nodes:
//
//	table   16 bytes
//	flags   uvarint, readReversed and so on
//	now     varint, seconds
//	limits  row limit and limit per partition, uvarints
//	keys    if readKeys: their count, each with its length
//	range   otherwise: two bounds, each flags byte, token, key with its length if boundKey
//	slices  if readSlices: count, then each as package row encodes it
//	columns if readColumns: count, ids
//	after   if readAfter: key with its length; values if readClustering
//	filter  if readFilter: count, then each: column, operator byte, key and value as values, values.
//	        An OR has 0 as its column, the operator byte, the count of its branches, and each branch as a list of filters.
//	index   if readIndex: its name and the term, with their lengths
//	parts   if readParts: MaxBytes; the count of Within, then two bounds for each
//	refuse  if readRefuse: RefuseAbove
//	words   if readWords: 1 if all words are needed, else 0; the words as values
//	brief   if readBrief: the byte 1, so that a version which ignores the flag refuses the read
//
// Earlier versions refuse a read with the flag readParts. The flag readNearest says that the last filter encodes Read.Nearest. A version
// that does not know this flag treats that filter as the condition that the row has a vector.
const (
	readReversed = 1 << iota
	readKeys
	readSlices
	readColumns
	readAfter
	readClustering
	readFilter
	readIndex
	readDistinct
	readBypassCache
	readNearest
	readParts
	readAllTombstones
	readRefuse
	readWords
	readInShares
	readQuiet
	readBrief

	boundOpen      = 1
	boundInclusive = 2
	boundKey       = 4
)

// maxReadList limits the number of keys, slices, columns and terms in a peer's read.
const maxReadList = 1 << 20

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

func appendToken(dst []byte, t token.Token) []byte {
	return append(binary.AppendUvarint(binary.LittleEndian.AppendUint64(dst, t.Prefix), uint64(len(t.Rest))), t.Rest...)
}

// AppendRead appends the encoding of r, see DecodeRead.
func AppendRead(dst []byte, r *Read) []byte {
	dst = append(dst, r.Table.ID[:]...)
	flags, filters := uint64(0), r.Filter
	if n := r.Nearest; n != nil {
		limit := binary.BigEndian.AppendUint32(nil, uint32(n.Limit))
		filters = append(slices.Clip(filters), Filter{Column: n.Column, Op: OpGE, Key: n.Query, Value: []byte{}, Values: [][]byte{limit}})
	}
	for i, on := range [...]bool{r.Reversed, r.Keys != nil, r.Slices != nil, r.Columns != nil, r.After != nil,
		r.After != nil && r.After.Clustering != nil, filters != nil, r.Index != nil, r.Distinct, r.BypassCache, r.Nearest != nil} {
		if on {
			flags |= 1 << i
		}
	}
	if r.HasParts() {
		flags |= readParts
	}
	if r.AllTombstones {
		flags |= readAllTombstones
	}
	if r.InShares {
		flags |= readInShares
	}
	if r.Quiet {
		flags |= readQuiet
	}
	if r.RefuseAbove > 0 {
		flags |= readRefuse
	}
	if r.Words() != nil {
		flags |= readWords
	}
	if r.Nearest != nil && r.Nearest.Brief {
		flags |= readBrief
	}
	dst = binary.AppendVarint(binary.AppendUvarint(dst, flags), r.Now)
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(r.RowLimit)), uint64(r.PartitionLimit))
	if r.Keys != nil {
		dst = binary.AppendUvarint(dst, uint64(len(r.Keys)))
		for _, k := range r.Keys {
			dst = appendBytes(dst, k)
		}
	} else {
		dst = appendBound(appendBound(dst, &r.Range.Start), &r.Range.End)
	}
	if r.Slices != nil {
		dst = binary.AppendUvarint(dst, uint64(len(r.Slices)))
		for _, s := range r.Slices {
			dst = row.AppendSlice(dst, s)
		}
	}
	if r.Columns != nil {
		dst = binary.AppendUvarint(dst, uint64(len(r.Columns)))
		for _, c := range r.Columns {
			dst = binary.AppendUvarint(dst, uint64(c))
		}
	}
	if a := r.After; a != nil {
		if dst = appendBytes(dst, a.Key); a.Clustering != nil {
			dst = row.AppendValues(dst, a.Clustering)
		}
	}
	if filters != nil {
		dst = appendFilters(dst, filters)
	}
	if r.Index != nil {
		dst = appendBytes(appendBytes(dst, []byte(r.Index.Name)), r.Term)
	}
	if r.HasParts() {
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(r.MaxBytes)), uint64(len(r.Within)))
		for i := range r.Within {
			dst = appendBound(appendBound(dst, &r.Within[i].Start), &r.Within[i].End)
		}
	}
	if r.RefuseAbove > 0 {
		dst = binary.AppendUvarint(dst, uint64(r.RefuseAbove))
	}
	if w := r.Words(); w != nil {
		dst = row.AppendValues(types.AppendBool(dst, w.All), w.List)
	}
	if flags&readBrief != 0 {
		dst = append(dst, 1)
	}
	return dst
}

func appendFilters(dst []byte, filters []Filter) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(filters)))
	for i := range filters {
		f := &filters[i]
		if f.Op != OpOr {
			dst = append(binary.AppendUvarint(dst, uint64(f.Column.ID)), byte(f.Op))
			dst = row.AppendValues(row.AppendValues(dst, [][]byte{f.Key, f.Value}), f.Values)
			continue
		}
		dst = binary.AppendUvarint(append(dst, 0, byte(OpOr)), uint64(len(f.Either)))
		for _, branch := range f.Either {
			dst = appendFilters(dst, branch)
		}
	}
	return dst
}

// HasParts reports whether a read sets the field Within or MaxBytes. Nodes that run older versions do not know these fields.
func (r *Read) HasParts() bool { return r.Within != nil || r.MaxBytes > 0 }

// Clone returns a deep copy, for callers that keep the read after the call. It shares the table, the notes and the words of a ranking.
func (r *Read) Clone() (*Read, error) {
	out, err := DecodeRead(AppendRead(make([]byte, 0, 128), r), func(schema.UUID) *schema.Table { return r.Table })
	if err == nil {
		out.Notes, out.Memory, out.Task, out.Cost, out.AtOnce = r.Notes, r.Memory, r.Task, r.Cost, r.AtOnce
		if r.After != nil {
			out.After.Bare = r.After.Bare
		}
		if w := r.Words(); w != nil {
			out.Nearest.Words = w
		}
	}
	return out, err
}

func appendBound(dst []byte, b *KeyBound) []byte {
	flags := byte(0)
	if b.Open {
		flags |= boundOpen
	}
	if b.Inclusive {
		flags |= boundInclusive
	}
	if b.Key != nil {
		flags |= boundKey
	}
	if dst = appendToken(append(dst, flags), b.Token); b.Key != nil {
		dst = appendBytes(dst, b.Key)
	}
	return dst
}

// DecodeRead decodes a read, whose encoding must take up all of b. The result shares b's memory. The callback "lookup" finds a table by
// its id. If the callback does not know the read's table, the result is an empty read with a nil Table. DecodeRead returns row.ErrEncoding
// if b is malformed, or if the read names a column or index that the table lacks.
func DecodeRead(b []byte, lookup func(schema.UUID) *schema.Table) (*Read, error) {
	if len(b) < 16 {
		return nil, row.ErrEncoding
	}
	room := &struct { // one allocation is enough for the usual read of one key and one slice
		Read
		key   [1][]byte
		slice [1]row.Slice
	}{Read: Read{Table: lookup(schema.UUID(b[:16]))}}
	r := &room.Read
	if r.Table == nil {
		return r, nil
	}
	d := readDecoder{row.Reader{B: b[16:]}, r.Table}
	flags := d.Uvarint()
	has := func(f uint64) bool { return flags&f != 0 }
	r.Reversed, r.Distinct, r.BypassCache, r.AllTombstones = has(readReversed), has(readDistinct), has(readBypassCache), has(readAllTombstones)
	r.InShares, r.Quiet = has(readInShares), has(readQuiet)
	r.Now = d.Varint()
	r.RowLimit, r.PartitionLimit = d.limit(), d.limit()
	if has(readKeys) {
		r.Keys = append(room.key[:0], make([][]byte, d.count())...)
		for i := range r.Keys {
			r.Keys[i] = d.Bytes()
		}
	} else {
		r.Range = KeyRange{d.bound(), d.bound()}
	}
	if has(readSlices) {
		r.Slices = append(room.slice[:0], make([]row.Slice, d.count())...)
		for i := range r.Slices {
			r.Slices[i] = d.Slice(len(r.Table.Clustering))
		}
	}
	if has(readColumns) {
		r.Columns = make([]schema.ColumnID, d.count())
		for i := range r.Columns {
			r.Columns[i] = schema.ColumnID(d.Uvarint())
		}
		// Older versions send the columns in any order.
		slices.Sort(r.Columns)
	}
	if has(readAfter) {
		r.After = &Position{Key: d.Bytes()}
		if has(readClustering) {
			r.After.Clustering = d.Values([][]byte{}, len(r.Table.Clustering))
			if len(r.After.Clustering) != len(r.Table.Clustering) {
				d.Fail()
			}
		}
	}
	if has(readFilter) {
		r.Filter = d.filters(0)
	}
	if has(readNearest) && !d.Bad {
		d.nearest(r)
	}
	if has(readIndex) {
		// A read names only classic indexes. An index of another kind may have taken the name since the read was planned.
		r.Index = r.Table.Index(string(d.Bytes()))
		if r.Index == nil || !r.Index.IsClassic() {
			d.Fail()
		}
		r.Term = d.Bytes()
	}
	if has(readParts) {
		d.parts(r)
	}
	if has(readRefuse) {
		r.RefuseAbove = d.limit()
	}
	if has(readWords) {
		d.words(r)
	}
	if has(readBrief) && r.Nearest != nil {
		r.Nearest.Brief = d.Byte() == 1
	}
	if d.Bad || len(d.B) > 0 {
		return nil, row.ErrEncoding
	}
	return r, nil
}

type readDecoder struct {
	row.Reader
	table *schema.Table
}

// count reads the number of elements that follow, each at least one byte long.
func (d *readDecoder) count() int {
	n := d.Uvarint()
	if n > uint64(len(d.B)) || n > maxReadList {
		d.Fail()
		return 0
	}
	return int(n)
}

func (d *readDecoder) limit() int { return int(min(d.Uvarint(), 1<<31-1)) }

func (d *readDecoder) bound() KeyBound {
	flags := d.Byte()
	b := KeyBound{Open: flags&boundOpen != 0, Inclusive: flags&boundInclusive != 0}
	b.Token = token.Token{Prefix: uint64(d.Int64()), Rest: string(d.Bytes())}
	if flags&boundKey != 0 {
		b.Key = d.Bytes()
	}
	return b
}

func (d *readDecoder) parts(r *Read) {
	r.MaxBytes = d.limit()
	for n := d.count(); n > 0 && !d.Bad; n-- {
		r.Within = append(r.Within, KeyRange{d.bound(), d.bound()})
	}
	if r.Within != nil && (r.Keys != nil || r.After != nil) {
		d.Fail()
	}
}

// This method removes the last filter of a decoded read and turns it into r.Nearest, because AppendRead encodes that field as a filter.
func (d *readDecoder) nearest(r *Read) {
	last := len(r.Filter) - 1
	if last < 0 || len(r.Filter[last].Values) != 1 || len(r.Filter[last].Values[0]) != 4 {
		d.Fail()
		return
	}
	f := r.Filter[last]
	r.Filter, r.Nearest = r.Filter[:last], &Nearest{Column: f.Column, Query: f.Key, Limit: int(min(binary.BigEndian.Uint32(f.Values[0]), maxReadList))}
}

func (d *readDecoder) words(r *Read) {
	w := &Words{All: d.Byte() == 1, List: d.Values(nil, schema.MaxRankedTerms)}
	if r.Nearest == nil || r.Nearest.Limit == 0 || len(w.List) == 0 {
		d.Fail()
		return
	}
	r.Nearest.Words = w
}

// maxOrDepth limits how deeply the filters of a peer's read are nested. The parser allows fewer brackets than that.
const maxOrDepth = 64

// filters reads a list of filters that lies within so many ORs. Its lists grow as they are read, because their counts could claim the same
// bytes at each depth.
func (d *readDecoder) filters(depth int) []Filter {
	list := []Filter{}
	for n := d.count(); n > 0 && !d.Bad; n-- {
		list = append(list, Filter{})
		d.filter(&list[len(list)-1], depth)
	}
	return list
}

func (d *readDecoder) filter(f *Filter, depth int) {
	f.Column = d.table.ByID[schema.ColumnID(d.Uvarint())]
	if f.Op = Op(d.Byte()); f.Op == OpOr && depth < maxOrDepth {
		for n := d.count(); n > 0 && !d.Bad; n-- {
			f.Either = append(f.Either, d.filters(depth+1))
		}
		f.Column = nil
		return
	}
	pair := d.Values(nil, 2)
	f.Values = d.Values(nil, maxReadList)
	if f.Column == nil || len(pair) != 2 || f.Op > OpAnalyzed {
		d.Fail()
		return
	}
	f.Key, f.Value = pair[0], pair[1]
}
