package sai

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/request"
)

// appendUnion appends the probe of an OR, unless a branch has no index. It takes the cheapest lookup of each branch, and leaves the branch's
// other filters to the test of each candidate.
func (s *Search) appendUnion(list []*probe, f *request.Filter) []*probe {
	u := new(probe)
	for _, branch := range f.Either {
		probes := s.probesOf(branch, true)
		if len(probes) == 0 || s.err != nil {
			return list
		}
		p := probes[0]
		if u.union, u.count = append(u.union, p.lookups()...), u.count+p.count; u.index == nil || p.index.ofPartition() {
			u.index = p.index
		}
	}
	if u.index == nil {
		return list
	}
	return append(list, u)
}

// lookups returns the probe itself, or the parts of a union.
func (p *probe) lookups() []*probe {
	if p.union != nil {
		return p.union
	}
	return []*probe{p}
}

func (p *probe) hasClassic() bool {
	return p.classic != nil || slices.ContainsFunc(p.union, (*probe).hasClassic)
}

// sifts reports whether the rows of a probe can become a Bloom filter.
func (p *probe) sifts() bool { return !p.index.ofPartition() && !p.hasClassic() }

// appendClassic appends a lookup in a classic index, if one serves the filter and is built.
func (s *Search) appendClassic(list []*probe, f *request.Filter) []*probe {
	def := f.BranchIndex(s.read.Table)
	x := sliceutil.Find(s.sources.Classic, func(x *legacy.Index) bool { return def != nil && x.Definition.SameEntries(def) && x.Built() })
	if x == nil {
		return list
	}
	c := &classicCursor{search: s, index: x, term: f.Value}
	if f.Op == request.OpMapEntry {
		c.term = request.IndexTerm(f.Key, f.Value)
	}
	// A classic index keeps no counts, so a full first page stands for many entries.
	c.load(s.start, true)
	p := &probe{index: &Index{Def: def, table: s.read.Table}, classic: c, count: len(c.page)}
	if p.count == pageSize {
		p.count *= pageSize
	}
	return append(list, p)
}

// classicCursor yields the entries that a classic index has for one value.
type classicCursor struct {
	search *Search
	index  *legacy.Index
	term   []byte
	// page[at] is the next entry.
	page     []index.Entry
	at, paid int
}

func (c *classicCursor) load(from index.Entry, inclusive bool) {
	var err error
	c.page, err = c.index.Page(c.page[:0], c.term, from, inclusive, pageSize)
	c.at, c.search.err = 0, cmp.Or(c.search.err, err)
	c.search.charge(&c.paid, sliceutil.Sum(c.page, func(e index.Entry) int { return len(e.Key) + len(e.Clustering) + 80 }))
}

func (c *classicCursor) next() (p position, ok bool) {
	if c.at == pageSize {
		c.load(c.page[pageSize-1], false)
	}
	if ok = c.at < len(c.page); ok {
		p.Entry = c.page[c.at]
		c.at++
	}
	return p, ok
}
