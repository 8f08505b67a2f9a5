package answer

import (
	"encoding/binary"

	"github.com/spaolacci/murmur3"

	"github.com/helenusdb/helenus/storage/row"
)

// Element is a hash of one part of an answer. A part is either a row or a partition's head. The head consists of the partition deletion,
// the static row and the range deletions. Replicas with equal parts get equal hashes.
type Element uint64

// Elements returns the hashes of all rows and partition heads in an answer. It skips empty heads.
func (a *Answer) Elements() []Element {
	var out []Element
	var n namer
	for i := range a.Partitions {
		p := &a.Partitions[i]
		if e, some := n.head(p); some {
			out = append(out, e)
		}
		for j := range p.Items {
			if r := p.Items[j].Row; r != nil {
				out = append(out, n.row(p, r))
			}
		}
	}
	return out
}

// Pick returns an answer with only the rows and partition heads whose hashes the predicate accepts. The result shares memory with the
// original answer.
func (a *Answer) Pick(wanted func(Element) bool) *Answer {
	out := &Answer{}
	var n namer
	for i := range a.Partitions {
		p := &a.Partitions[i]
		x := Partition{Key: p.Key, Token: p.Token, Deletion: row.Live, Whole: true}
		e, some := n.head(p)
		head := some && wanted(e)
		if head {
			x.Deletion, x.Static = p.Deletion, p.Static
		}
		for j := range p.Items {
			if r := p.Items[j].Row; r == nil && head || r != nil && wanted(n.row(p, r)) {
				x.Items = append(x.Items, p.Items[j])
			}
		}
		if head || len(x.Items) > 0 {
			out.Partitions = append(out.Partitions, x)
		}
	}
	return out
}

// namer computes the hashes of parts.
type namer struct{ buf []byte }

func (n *namer) begin(p *Partition) {
	n.buf = append(binary.AppendUvarint(n.buf[:0], uint64(len(p.Key))), p.Key...)
}

func (n *namer) head(p *Partition) (e Element, some bool) {
	n.begin(p)
	n.buf = appendHead(n.buf, &Partition{Deletion: p.Deletion, Static: p.Static})
	some = !p.Deletion.IsLive() || p.Static != nil
	for i := range p.Items {
		if p.Items[i].Row == nil {
			some = true
			n.buf = appendItem(n.buf, &p.Items[i])
		}
	}
	return Element(murmur3.Sum64(n.buf)), some
}

func (n *namer) row(p *Partition, r *row.Row) Element {
	n.begin(p)
	n.buf = appendItem(n.buf, &row.Unfiltered{Row: r})
	return Element(murmur3.Sum64(n.buf))
}

// encodedRow returns the same hash as namer.row, from the encoding of the row's clustering and body.
func (n *namer) encodedRow(p *Partition, encoded []byte) Element {
	n.begin(p)
	n.buf = append(append(n.buf, itemRow), encoded...)
	return Element(murmur3.Sum64(n.buf))
}

// appendHead appends a partition's flags, deletion and static row.
func appendHead(dst []byte, p *Partition) []byte {
	flags := len(dst)
	dst = append(dst, 0)
	if p.Whole {
		dst[flags] |= partWhole
	}
	if !p.Deletion.IsLive() {
		dst[flags] |= partDeletion
		dst = row.AppendDeletion(dst, p.Deletion)
	}
	if p.Static != nil {
		dst[flags] |= partStatic
		dst = row.AppendBody(dst, p.Static)
	}
	return dst
}

// Encode appends the encoding of an answer to dst.
func (a *Answer) Encode(dst []byte) []byte {
	more := byte(0)
	if a.More {
		more = 1
	}
	dst = binary.LittleEndian.AppendUint32(append(dst, more), uint32(len(a.Partitions)))
	for i := range a.Partitions {
		p := &a.Partitions[i]
		dst = append(binary.AppendUvarint(dst, uint64(len(p.Key))), p.Key...)
		dst = appendHead(appendToken(dst, p.Token), p)
		for j := range p.Items {
			dst = appendItem(dst, &p.Items[j])
		}
		dst = append(dst, itemEnd)
	}
	return dst
}
