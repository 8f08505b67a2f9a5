package coordinator

import (
	"bytes"
	"context"
	"encoding/binary"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// The steps of a comparison. The body of a Compare request is the step, a request.RepairState, a list of numbers with
// its length, and an encoded request.Read. Each step gives more detail about less data, so equal rows never travel.
const (
	askOutline  byte = iota // the answer's digest, number of elements and end position
	askSums                 // one checksum per group of elements; the number is the group count
	askElements             // the element hashes of some groups; the numbers are the group count, then the groups
	askParts                // the data of the elements whose hashes are given, as an answer
	askAll                  // the whole answer
)

// asIs is added to the RepairState for request.Read.AsIs. Only a replica that has answered ErrLacking knows it.
const asIs = 0x80

// withSince is added to the step if request.Read.Since follows the RepairState, as a uvarint. An earlier version fails on
// such a step.
const withSince = 0x80

// Compare answers one step of a repair. The reply is empty if the data has grown since the outline step and no longer
// fits into one reply.
func Compare(ctx context.Context, r Replica, body []byte, table func(schema.UUID) *schema.Table) ([]byte, error) {
	in := row.Reader{B: body}
	step, only, since := in.Byte(), in.Byte(), int64(0)
	if step&withSince != 0 {
		step, since = step&^withSince, int64(in.Uvarint())
	}
	numbers := in.Uvarints()
	if in.Bad {
		return nil, row.ErrEncoding
	}
	rd, err := request.DecodeRead(in.B, table)
	if err != nil {
		return nil, err
	}
	if rd.Table == nil {
		return nil, errNoTable
	}
	rd.Since = since
	rd.ForRepair, rd.Only, rd.AsIs = true, request.RepairState(only&^asIs), only&asIs != 0
	return compare(ctx, r, step, numbers, rd)
}

// appendCompare appends the body of a Compare request.
func appendCompare(dst []byte, step byte, numbers []uint64, rd *request.Read) []byte {
	only := byte(rd.Only)
	if rd.AsIs {
		only |= asIs
	}
	if rd.Since > 0 {
		dst = binary.AppendUvarint(append(dst, step|withSince, only), uint64(rd.Since))
	} else {
		dst = append(dst, step, only)
	}
	dst = binary.AppendUvarint(dst, uint64(len(numbers)))
	for _, n := range numbers {
		dst = binary.AppendUvarint(dst, n)
	}
	return request.AppendRead(dst, rd)
}

func compare(ctx context.Context, r Replica, step byte, numbers []uint64, rd *request.Read) ([]byte, error) {
	b, err := r.Answer(ctx, nil, rd)
	if err != nil {
		return nil, err
	}
	a, err := answer.Decode(b, rd.Table)
	if err != nil {
		return nil, err
	}
	if step == askOutline {
		p := outlineOf(b, a)
		if rd.Since > 0 {
			p.restrict(a.Since(rd.Since))
		}
		return p.append(nil), nil
	}
	if !reaches(a, rd) {
		return nil, nil
	}
	if rd.Since > 0 {
		if a = a.Since(rd.Since); step == askAll {
			b = a.Encode(nil)
		}
	}
	if step == askAll {
		return b, nil
	}
	names := a.Elements()
	switch {
	case step == askSums && len(numbers) == 1 && numbers[0] > 0 && numbers[0] <= maxGroups:
		sums := make([]uint64, numbers[0])
		for _, e := range names {
			sums[group(e, numbers[0])] += uint64(e)
		}
		return appendWords(nil, sums), nil
	case step == askElements && len(numbers) > 1 && numbers[0] > 0:
		wanted := map[uint64]bool{}
		for _, g := range numbers[1:] {
			wanted[g] = true
		}
		out := []byte{0} // never empty
		for _, e := range names {
			if wanted[group(e, numbers[0])] {
				out = binary.LittleEndian.AppendUint64(out, uint64(e))
			}
		}
		return out, nil
	case step == askParts:
		wanted := map[answer.Element]bool{}
		for _, e := range numbers {
			wanted[answer.Element(e)] = true
		}
		return a.Pick(func(e answer.Element) bool { return wanted[e] }).Encode(nil), nil
	}
	return nil, row.ErrEncoding
}

// maxGroups bounds how many sums are asked for.
const maxGroups = 1 << 12

// group assigns an element to one of n groups.
func group(e answer.Element, n uint64) uint64 { return uint64(e) >> 8 % n }

func appendWords(dst []byte, words []uint64) []byte {
	for _, w := range words {
		dst = binary.LittleEndian.AppendUint64(dst, w)
	}
	return dst
}

// outline summarizes a replica's answer. If the answer stops before the end of the range, key is its last partition and
// after is its last row. after is nil if that partition is complete.
type outline struct {
	digest answer.Digest
	count  int // upper bound on the number of elements
	key    []byte
	after  [][]byte
	before bool // the range was cut before key
}

func outlineOf(encoded []byte, a *answer.Answer) *outline {
	p := &outline{digest: answer.DigestOf(encoded)}
	for i := range a.Partitions {
		p.count += 1 + len(a.Partitions[i].Items)
	}
	if n := len(a.Partitions); n > 0 && (a.More || !a.Partitions[n-1].Whole) {
		last := &a.Partitions[n-1]
		if p.key = last.Key; !last.Whole {
			p.after = last.Last()
		}
	}
	return p
}

// restrict makes the digest and the count stand for a part of the answer. Replicas read different SSTables for that part, so
// their answers end at different places. The digest therefore covers only the elements.
func (p *outline) restrict(part *answer.Answer) {
	var names []byte
	for _, e := range part.Elements() {
		names = binary.LittleEndian.AppendUint64(names, uint64(e))
	}
	p.digest, p.count = answer.DigestOf(names), len(names)/8
}

func (p *outline) append(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, p.digest[:]...), uint64(p.count))
	if p.key == nil {
		return dst
	}
	dst = append(binary.AppendUvarint(dst, uint64(len(p.key))), p.key...)
	if p.after == nil {
		return dst
	}
	return row.AppendValues(dst, p.after)
}

func decodeOutline(b []byte, t *schema.Table) (*outline, error) {
	p := &outline{}
	if len(b) <= len(p.digest) {
		return nil, errReply
	}
	r := row.Reader{B: b[copy(p.digest[:], b):]}
	p.count = int(min(r.Uvarint(), 1<<30))
	if len(r.B) > 0 {
		p.key = r.Bytes()
	}
	if len(r.B) > 0 {
		p.after = r.Values([][]byte{}, len(t.Clustering))
		r.Bad = r.Bad || len(p.after) != len(t.Clustering)
	}
	if r.Bad || len(r.B) > 0 {
		return nil, errReply
	}
	return p, nil
}

// reaches reports whether a covers all of rd, a read that was cut at the end of an earlier answer.
func reaches(a *answer.Answer, rd *request.Read) bool {
	if len(a.Partitions) == 0 {
		return true
	}
	last := &a.Partitions[len(a.Partitions)-1]
	if !last.Whole {
		after := last.Last()
		return rd.Keys != nil && rd.Slices != nil && row.CompareClustering(rd.Table, after, rd.Slices[0].End.Values) == 0
	}
	return !a.More || rd.Range.End.Inclusive && bytes.Equal(last.Key, rd.Range.End.Key)
}
