package sai

import (
	"encoding/binary"
	"math"

	"github.com/helenusdb/helenus/storage/request"
)

// noID is greater than the id of any text.
const noID = math.MaxUint32

// postings moves forward through the list of one word, in a memtable or in a part of a file. It decodes a block only when an entry of that
// block is needed. For a file, use it only within File.guard.
type postings struct {
	weight request.Weight
	// total is the number of entries.
	total int
	// entries is what is left of a list in memory. The fields "at", "heads" and "data" serve a list in a file that has several blocks, and
	// "at" is 0 for any other list.
	entries     []byte
	at          int64
	heads, data window

	// These fields describe the current block: its number, the range of ids [from, last] that it covers, its offset in the list, and the most
	// points that it can give. At the end of the list, "last" is noID and "most" is 0.
	number             int
	from, last, offset uint32
	most               request.Points
	// once is the most points that the block can give to a text that has the word once.
	once request.Points
	// If the current block is decoded, "i" is the position of its first entry that was not passed yet.
	decoded bool
	i       int
	block

	// read counts the blocks that were decoded.
	read int
	// bound is the most points that the word can give in the range of ids that the search is looking at.
	bound request.Points
}

func (p *postings) begin(total int, most peak) {
	p.total = total
	p.setPeak(most)
	p.entries, p.at, p.number, p.n, p.read = nil, 0, -1, 0, 0
}

func (p *postings) setPeak(k peak) {
	p.most, p.once = k.bound(p.weight), p.weight.Points(1, uint32(k[0]))
}

func (p *postings) openListed(l wordList) {
	p.begin(int(l.count), l.peak)
	p.entries = l.entries
	p.nextBlock()
}

func (p *postings) openStored(f *pages, l storedList) {
	p.begin(l.count, anyPeak)
	p.heads.open(f, searching)
	p.data.open(f, searching)
	switch {
	case l.count == 0 || l.count > blockTexts:
		p.at, p.last = l.at, noID // so the first block covers the ids from 0 on
		p.nextBlock()
		return
	case l.at == 0:
		p.n, p.ids[0], p.counts[0], p.packed = 1, l.only, 1, nil
	default:
		p.readPacked(&p.data, l.at, l.count, 0)
	}
	p.number, p.last, p.decoded, p.i, p.read = 0, p.ids[p.n-1], true, 0, 1
}

func (p *postings) head(number int) []byte {
	return p.heads.bytes(p.at+int64(number)*headBytes, headBytes)[:headBytes]
}

func (p *postings) nextBlock() {
	p.number, p.from, p.i, p.decoded = p.number+1, p.last+1, 0, true
	switch {
	case p.number*blockTexts >= p.total:
		p.n, p.ids[0], p.last, p.most = 1, noID, noID, 0
	case p.at == 0:
		p.entries = p.readListed(p.entries)
		p.last, p.read = p.ids[p.n-1], p.read+1
	default:
		head := p.head(p.number)
		p.last, p.offset, p.decoded = binary.LittleEndian.Uint32(head), binary.LittleEndian.Uint32(head[4:]), false
		p.setPeak(peak(head[8:]))
	}
}

// skipTo moves to the block that covers an id.
func (p *postings) skipTo(id uint32) {
	for p.last < id {
		for p.at > 0 && (p.number+1)*blockTexts < p.total {
			last := binary.LittleEndian.Uint32(p.head(p.number + 1))
			if last >= id {
				break
			}
			p.number, p.last = p.number+1, last
		}
		p.nextBlock()
	}
}

// seek moves to the first entry whose id is at least the given one, and returns that entry's id, or noID.
func (p *postings) seek(id uint32) uint32 {
	if p.last < id {
		p.skipTo(id)
	}
	if !p.decoded {
		p.readPacked(&p.data, p.at+int64(p.offset), min(p.total-p.number*blockTexts, blockTexts), p.from)
		p.decoded, p.read = true, p.read+1
	}
	i := p.i
	for i+8 < p.n && p.ids[i+8] < id {
		i += 8
	}
	for p.ids[i] < id {
		i++
	}
	p.i = i
	return p.ids[i]
}

// look sets p.bound for the ids in [from, to). It decodes nothing.
func (p *postings) look(from, to uint32) {
	p.skipTo(from)
	if p.bound = p.most; p.decoded && p.seek(from) >= to {
		p.bound = 0
	}
	// Less 1, a missing length becomes the greatest.
	once, twice, often, count := byte(math.MaxUint8), byte(math.MaxUint8), byte(math.MaxUint8), byte(0)
	for n, last := p.number+1, p.last; p.at > 0 && last < to-1 && n*blockTexts < p.total; n++ {
		head := p.head(n)
		last = binary.LittleEndian.Uint32(head)
		once, twice, often, count = min(once, head[8]-1), min(twice, head[9]-1), min(often, head[10]-1), max(count, head[11])
	}
	if count > 0 {
		p.bound = max(p.bound, peak{once + 1, twice + 1, often + 1, count}.bound(p.weight))
	}
}

// each calls f with all ids of a list that has just been opened.
func (p *postings) each(f func(id uint32)) {
	for ; p.seek(0) != noID; p.nextBlock() {
		for _, id := range p.ids[:p.n] {
			f(id)
		}
	}
}
