package repair

import (
	"bytes"
	"context"
	"encoding/binary"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// These are the steps in which a repair compares replicas. Each step looks at less data than the one before, but in more detail. So rows
// that are equal on all replicas are never sent. An element is the hash of one item of data, such as a row (see answer.Element).
//
// The body of a Compare request has four parts: the step, a request.RepairState, a length-prefixed list of numbers, and an encoded
// request.Read.
const (
	// askOutline asks for a summary of the replica's answer. The summary holds the answer's digest, the number of row hashes (elements),
	// and the position at which the answer ends.
	askOutline byte = iota
	// askSums divides the hashes of the replica's rows (the elements) into groups, and asks for one checksum for each group. The request
	// carries a single number, which says how many groups to form.
	askSums
	// askElements asks for the hashes of the rows (the elements) in some groups. The request carries the total number of groups, followed
	// by the indexes of the wanted groups.
	askElements
	// askParts asks for the rows that have certain hashes, encoded as an answer. The request carries those hashes as its list of numbers
	// (see answer.Element).
	askParts
	// askAll asks for the whole answer.
	askAll
)

// asIs is a flag in the RepairState byte of a request. It encodes request.Read.AsIs, which asks a replica for its rows even if the replica
// has lost some. It is sent only to a replica that has answered ErrLacking.
const asIs = 0x80

// withSince is a flag in the step byte of a request. It says that request.Read.Since follows the RepairState, as a uvarint.
const withSince = 0x80

// Compare answers one step of a repair's comparison. The reply is empty if the data have grown since the first step, askOutline, and no
// longer fit into one reply.
func Compare(ctx context.Context, r coordinator.Replica, body []byte, table func(schema.UUID) *schema.Table) ([]byte, error) {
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
		return nil, coordinator.ErrNoTable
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

func compare(ctx context.Context, r coordinator.Replica, step byte, numbers []uint64, rd *request.Read) ([]byte, error) {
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
		// The first byte keeps the reply from being empty. An empty reply would mean that the data have grown.
		out := []byte{0}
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

// maxGroups limits the number of groups into which a repair divides the rows of one comparison. Each group gets its own checksum.
const maxGroups = 1 << 12

// group assigns the hash of a row to one of n groups.
func group(e answer.Element, n uint64) uint64 { return uint64(e) >> 8 % n }

func appendWords(dst []byte, words []uint64) []byte {
	for _, w := range words {
		dst = binary.LittleEndian.AppendUint64(dst, w)
	}
	return dst
}

// An outline summarizes a replica's answer. If the answer stops before the end of the range, two fields say where it stops. The field
// "key" is the answer's last partition key. The field "after" is the clustering of the answer's last row, or nil if the last partition is
// complete.
type outline struct {
	digest answer.Digest
	count  int // upper bound on the number of elements
	key    []byte
	after  [][]byte
	// This flag is true if the range was cut just before the answer's last partition. That partition has then not been compared yet.
	before bool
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

// This method recomputes the outline's digest and count for a repair that compares only recent data. The answer "part" must hold only data
// whose timestamps are at least Repair.Since.
//
// The new digest covers only the hashes of the rows, and not the encoded answer. The reason is that replicas with equal data can send
// different encoded answers in such a repair. They read different SSTables, and so stop at different positions.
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

// This function reports whether a replica's answer covers the whole range of the read rd. The coordinator has chosen a range whose rows
// fitted into an earlier answer. So the new answer can fall short only if the data have grown since then.
func reaches(a *answer.Answer, rd *request.Read) bool {
	if len(a.Partitions) == 0 {
		return true
	}
	last := &a.Partitions[len(a.Partitions)-1]
	if !last.Whole {
		after := last.Last()
		return rd.Keys != nil && len(rd.Slices) > 0 && row.CompareClustering(rd.Table, after, rd.Slices[len(rd.Slices)-1].End.Values) == 0
	}
	return !a.More || rd.Range.End.Inclusive && bytes.Equal(last.Key, rd.Range.End.Key)
}
