package sai

import (
	"encoding/binary"
	"math"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/row"
)

// wordKind is the kind of index that ranks texts. Besides the rows of each word, it keeps how often each text has the word, and the length
// of each text.
type wordKind struct{ *Index }

// maxDifferent limits the different words of a text, because a text must fit into one part of an index. A text with more gets only the
// empty term. It is then a candidate for every search, and does not count in the statistics.
const maxDifferent = 1 << 16

// textTotals are the statistics of a memtable, or of one part of an index file.
type textTotals struct {
	// Count is the number of texts, and Length the number of their words.
	Count, Length int64
}

// longText is the number of words from which on a text costs more to analyze than to look up in the lists of a query's words.
const longText = 20

// areLong reports whether the texts are long on average.
func (t textTotals) areLong() bool { return t.Length >= longText*t.Count }

// bag holds the terms of one text with their counts.
type bag struct {
	counts map[string]uint32
	length uint32
	hash   uint64
}

var bags = sync.Pool{New: func() any { return &bag{counts: map[string]uint32{}} }}

// bagOf returns the terms of a row's text. The caller must release the result.
func (k wordKind) bagOf(r *row.Row) *bag {
	b, text := bags.Get().(*bag), k.textOf(r)
	b.hash = hashOfText(text)
	k.Def.Analysis.Each(string(text), func(word string) bool {
		b.counts[termOfWord(word)]++
		b.length++
		return len(b.counts) <= maxDifferent
	})
	if len(b.counts) > maxDifferent {
		*b = bag{counts: map[string]uint32{"": 1}}
	}
	return b
}

func (b *bag) release() {
	if len(b.counts) <= 512 { // a large map would be slow for short texts
		clear(b.counts)
		b.length = 0
		bags.Put(b)
	}
}

func (k wordKind) textOf(r *row.Row) []byte {
	if c := r.Cell(k.Def.Column.ID); c != nil && !c.IsTombstone() {
		return c.Value
	}
	return nil
}

func termOfWord(word string) string {
	if len(word) < index.MaxTerm {
		return word
	}
	return string(index.Shorten([]byte(word), 0))
}

// wordTable is an index of words in memory. Its texts have rising numbers. It only appends to its slices, so a copy of one stays valid.
type wordTable struct {
	lists map[string]*wordList
	// lengths and hashes describe each text by its number.
	lengths []uint32
	hashes  []uint64
	totals  textTotals
	bytes   int
}

// wordList lists the texts that have a word. Each entry is a uvarint: twice the distance from the previous text's number, plus 1 if the word's
// count follows as a uvarint. Otherwise the count is 1.
type wordList struct {
	entries     []byte
	count, last uint32
	peak        peak
}

// wordBytes is the memory for a word in a wordTable, without its letters and entries.
const wordBytes = 104

func (t *wordTable) add(id uint32, b *bag) {
	if t.lists == nil {
		t.lists = map[string]*wordList{}
	}
	t.lengths = append(append(t.lengths, make([]uint32, int(id)-len(t.lengths))...), b.length)
	t.hashes = append(append(t.hashes, make([]uint64, int(id)-len(t.hashes))...), b.hash)
	t.totals.Count, t.totals.Length = t.totals.Count+int64(min(b.length, 1)), t.totals.Length+int64(b.length)
	for term, count := range b.counts {
		l := t.lists[term]
		if l == nil {
			l = new(wordList)
			t.lists[strings.Clone(term)], t.bytes = l, t.bytes+wordBytes+len(term)
		}
		had, step := cap(l.entries), 2*uint64(id-l.last)
		if count == 1 {
			l.entries = binary.AppendUvarint(l.entries, step)
		} else {
			l.entries = binary.AppendUvarint(binary.AppendUvarint(l.entries, step+1), uint64(count))
		}
		l.count, l.last, t.bytes = l.count+1, id, t.bytes+cap(l.entries)-had
		l.peak.add(count, b.length)
	}
}

func (t *wordTable) memory() int { return t.bytes + 4*cap(t.lengths) + 8*cap(t.hashes) }

// list returns a copy of a term's list, which may be empty.
func (t *wordTable) list(term string) wordList {
	if l := t.lists[term]; l != nil {
		return *l
	}
	return wordList{}
}

// wordMemory is the index of words of a memtable. It numbers the texts in the order of their writes.
type wordMemory struct {
	wordKind
	mu        sync.RWMutex // guards the rest
	words     wordTable
	positions []slab.Ref
	arena     slab.Arena
	// newest holds the latest text of each row, by a hash of the row's key. "replaced" lists the other texts, which the statistics leave out.
	// They stay candidates, so a collision or a tie of timestamps loses no row.
	newest   map[uint64]version
	replaced []uint32
}

// version is a write of a row's text. Its id is noID if the write has left no words.
type version struct {
	id        uint32
	timestamp int64
}

// versionBytes is the memory for an entry of wordMemory.newest.
const versionBytes = 48

func (k wordKind) newMemory() memory { return &wordMemory{wordKind: k, newest: map[uint64]version{}} }

func (m *wordMemory) add(r *written) {
	c := r.row.Cell(m.Def.Column.ID)
	if c == nil {
		return
	}
	b := m.bagOf(r.row)
	defer b.release()
	m.mu.Lock()
	defer m.mu.Unlock()
	next, key := version{noID, c.Timestamp}, r.Token.Prefix+uint64(r.print)
	if len(b.counts) > 0 {
		next.id = uint32(len(m.positions))
		m.words.add(next.id, b)
		m.positions = append(m.positions, r.store(&m.arena))
	}
	old, overwrites := m.newest[key]
	if overwrites && old.timestamp > next.timestamp {
		old, next = next, old
	}
	if overwrites && old.id != noID {
		t, length := &m.words.totals, int64(m.words.lengths[old.id])
		t.Count, t.Length, m.replaced = t.Count-min(length, 1), t.Length-length, append(m.replaced, old.id)
	}
	if overwrites || next.id != noID {
		m.newest[key] = next
	}
}

func (m *wordMemory) size() (entries int, bytes int64) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return len(m.positions), int64(m.words.memory()+4*cap(m.positions)+4*cap(m.replaced)+versionBytes*len(m.newest)) + m.arena.Bytes()
}

// wordView is what a wordMemory has held for some terms at one moment.
type wordView struct {
	lists             []wordList
	lengths, replaced []uint32
	hashes            []uint64
	totals            textTotals
	positions         []slab.Ref
	chunks            slab.Chunks
}

// view takes spans of one term each.
func (m *wordMemory) view(terms []span) *wordView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	lists := sliceutil.Map(terms, func(term span) wordList { return m.words.list(string(term.low)) })
	return &wordView{lists, m.words.lengths, m.replaced, m.words.hashes, m.words.totals, m.positions, m.arena.Chunks()}
}

// having returns the number of texts in each list that no other text has replaced.
func (v *wordView) having() []int {
	if len(v.replaced) == 0 {
		return sliceutil.Map(v.lists, func(l wordList) int { return int(l.count) })
	}
	gone := make([]uint64, len(v.lengths)/64+1)
	for _, id := range v.replaced {
		gone[id/64] |= 1 << (id % 64)
	}
	return sliceutil.Map(v.lists, func(l wordList) int {
		n := int(l.count)
		for b := new(block); len(l.entries) > 0; {
			l.entries = b.readListed(l.entries)
			for _, id := range b.ids[:b.n] {
				n -= int(gone[id/64] >> (id % 64) & 1)
			}
		}
		return n
	})
}

// each calls f with the stored position of each text in the lists.
func (v *wordView) each(f func(at slab.Ref)) {
	for _, l := range v.lists {
		var b block
		for len(l.entries) > 0 {
			l.entries = b.readListed(l.entries)
			for _, id := range b.ids[:b.n] {
				f(v.positions[id])
			}
		}
	}
}

func (m *wordMemory) count(spans []span) int {
	return sliceutil.Sum(m.view(spans).lists, func(l wordList) int { return int(l.count) })
}

func (m *wordMemory) prints(spans []span, into *sieve) {
	v := m.view(spans)
	v.each(func(at slab.Ref) { into.add(storedPrint(v.chunks.At(at))) })
}

func (m *wordMemory) cursor(s *Search, spans []span) cursor {
	share := float64(2*pageSize) / float64(m.count(spans)+1)
	return &wordCursor{wordView: m.view(spans), search: s, from: s.start.Token.Prefix, width: uint64(min(share, 1) * (1 << 63))}
}

// wordCursor yields the rows that have a word in a memtable. Their list is not in the order of tokens, and most searches need only the first
// rows. So the cursor sorts one range of tokens at a time, each wider than the one before.
type wordCursor struct {
	*wordView
	search *Search
	// The next range has the token prefixes [from, from+width].
	from, width uint64
	ended       bool
	found       []foundEntry
	paid        int
}

func (c *wordCursor) next() (p position, ok bool) {
	for {
		if p, ok = c.search.takeFound(&c.found, c.chunks); ok || c.ended || c.search.err != nil {
			return p, ok
		}
		to := c.from + min(c.width, math.MaxUint64-c.from)
		c.each(func(at slab.Ref) {
			if prefix := binary.LittleEndian.Uint64(c.chunks.At(at)); prefix >= c.from && prefix <= to {
				c.found = append(c.found, foundEntry{prefix, at})
			}
		})
		c.search.charge(&c.paid, 16*cap(c.found))
		sortFound(c.search.read.Table, c.found, c.chunks)
		c.from, c.width, c.ended = to+1, 8*min(c.width, math.MaxUint64/8), to == math.MaxUint64
	}
}
