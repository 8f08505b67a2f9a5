package sstable

import (
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// KeyBound is one end of a Range. Its fields mean the same as in request.KeyBound.
type KeyBound struct {
	// Open means that there is no limit on this side; the other fields are ignored.
	Open  bool
	Token token.Token
	// If Key is nil, the bound refers to all partitions with the bound's token. These partitions are in the range only if Inclusive is
	// set.
	Key       []byte
	Inclusive bool
}

// Range is a range of partitions, ordered by token and key.
type Range struct{ Start, End KeyBound }

// All returns the range of all partitions.
func All() Range { return Range{KeyBound{Open: true}, KeyBound{Open: true}} }

// compareBound compares a partition with a bound. The result is 0 if the bound names this partition.
func (r *Reader) compareBound(tok token.Token, key []byte, b *KeyBound) int {
	if b.Key == nil {
		return tok.Compare(b.Token)
	}
	return r.order.compare(tok, key, b.Token, b.Key)
}

// This method reports whether a partition comes before the range. Its counterpart, Reader.behind, reports whether a partition comes after
// the range.
func (r *Reader) before(tok token.Token, key []byte, rg *Range) bool {
	if rg.Start.Open {
		return false
	}
	d := r.compareBound(tok, key, &rg.Start)
	return d < 0 || d == 0 && !rg.Start.Inclusive
}

func (r *Reader) behind(tok token.Token, key []byte, rg *Range) bool {
	if rg.End.Open {
		return false
	}
	d := r.compareBound(tok, key, &rg.End)
	return d > 0 || d == 0 && !rg.End.Inclusive
}

// Scan reads the partitions of a range. It holds a reference to the Reader until it is closed.
func (v *Projection) Scan(rg Range) row.Source {
	s := v.scan(rg)
	s.w.open(v.r.data.pages, v.chance)
	s.hold()
	return s
}

// Metered makes a source charge the meter m for the memory of large rows, and returns the same source. It affects only sources that Scan,
// ScanParts or Stream has returned.
func Metered(src row.Source, m *row.Meter) row.Source {
	switch s := src.(type) {
	case *scan:
		s.d.meter, s.w.meter = m, m
	case *partsScan:
		s.d.meter, s.w.meter, s.index.meter, s.within.meter = m, m, m, m
	}
	return src
}

// Sparing stops a scan from adding pages to the cache. It has an effect only on the results of Scan and ScanParts.
func Sparing(src row.Source) {
	switch s := src.(type) {
	case *scan:
		s.w.sparing = true
	case *partsScan:
		s.w.sparing, s.index.sparing, s.within.sparing = true, true, true
	}
}

// Stream reads the partitions of a range, for callers that read large amounts once. Unlike Scan, it reads ahead, verifies every checksum
// and bypasses the node's cache. It also leaves the system's file cache as it is.
func (v *Projection) Stream(rg Range) row.Source { return v.StreamAhead(rg, scanAhead) }

// StreamAhead works like Stream, but lets the caller choose how many bytes to read ahead. It is meant for callers that read many SSTables
// at once. At least one chunk is always read.
func (v *Projection) StreamAhead(rg Range, ahead int64) row.Source {
	s := v.scan(rg)
	s.w.stream(v.r.data.pages, ahead)
	s.hold()
	return s
}

// StreamStored works like StreamAhead, for partitions that go to a Writer. It decodes no row before it is asked to, so that all rows can
// pass in their stored form.
func (v *Projection) StreamStored(rg Range, ahead int64) row.Source {
	s := v.StreamAhead(rg, ahead).(*scan)
	s.stored, s.spare, s.last = true, make([]byte, 0, shortPiece), make([]byte, 0, shortPiece)
	return s
}

// scan reads partitions in the order in which the SSTable stores them. It is not safe for concurrent use.
type scan struct {
	v    *Projection
	w    window
	d    decoder
	p    partition
	rg   Range
	pos  int64
	end  int64
	on   bool // p holds a partition that was returned
	held bool
	err  error
	// stored is true for the result of StreamStored.
	stored bool
	// anyOrder is true if a partition that is out of order is no error. The field "misplaced" then says whether the current one is.
	anyOrder, misplaced bool
	// last is the key of the last partition opened, if any.
	last      []byte
	lastToken token.Token
	any       bool
	spare     []byte // memory for the next key
}

// scan returns a scan of the given range. The scan holds no reference of its own to the Reader.
func (v *Projection) scan(rg Range) *scan {
	s := &scan{v: v, end: v.r.data.length, rg: rg}
	s.w.stream(v.r.data.pages, scanAhead)
	s.d.open(v)
	return s
}

// hold takes a reference to the Reader for the scan, and finds the first partition of the range.
func (s *scan) hold() {
	if s.held = s.v.r.Ref(); !s.held {
		s.err = errClosed
	}
	if s.err != nil || s.rg.Start.Open {
		return
	}
	pos, ok, err := s.v.r.index.seek(&s.rg)
	if s.err = err; !ok {
		pos = s.end
	}
	s.pos = pos
}

// Next implements row.Source.
func (s *scan) Next() *row.Partition {
	if p := s.next(); p != nil {
		return &p.Partition
	}
	s.err = s.v.r.note(s.err)
	return nil
}

// next returns the next partition, or nil at the end. It skips unread rows of the previous one.
func (s *scan) next() *partition {
	if s.on {
		s.on = false
		switch {
		case s.p.check != nil:
			for s.p.next() != nil {
			}
		case !s.p.done:
			s.p.pass()
		}
		if s.err = s.p.err; s.err != nil {
			return nil
		}
		s.pos = s.p.pos
	}
	if s.err != nil || s.pos >= s.end {
		return nil
	}
	s.p.Key = s.spare
	if s.err = s.p.open(s.v, &s.w, &s.d, s.pos, nil); s.err != nil {
		return nil
	}
	p := &s.p
	if s.misplaced = s.any && p.Token.Prefix <= s.lastToken.Prefix && s.v.r.order.compare(s.lastToken, s.last, p.Token, p.Key) >= 0; s.misplaced {
		if s.anyOrder {
			s.spare, s.on = p.Key, true
			p.peek()
			return p
		}
		s.err = &CorruptError{File: s.w.p.name, Offset: p.start, Data: true,
			Reason: "a partition is out of order"}
		return nil
	}
	// The partition's key must stay valid as long as the partition, so the next key is read into other memory.
	s.last, s.spare, s.lastToken, s.any = p.Key, s.last, p.Token, true
	if !s.rg.End.Open && s.v.r.behind(p.Token, p.Key, &s.rg) {
		s.pos = s.end
		return nil
	}
	if s.on = true; !s.stored {
		p.peek()
	}
	return p
}

// Err implements row.Source.
func (s *scan) Err() error { return s.err }

// Close implements row.Source.
func (s *scan) Close() {
	if s.held {
		s.held = false
		s.v.r.Unref()
	}
	s.on, s.pos = false, s.end
}

// seek implements partitionIndex.
func (x *bigIndex) seek(rg *Range) (pos int64, ok bool, err error) {
	at, pos, err := x.first(rg)
	return pos, err == nil && at < x.size, err
}

// This method finds the first index entry that is not before the range. The result "at" is the entry's position in Index.db, and "pos" is
// the position of the entry's partition in the data. If there is no such entry, "at" is the end of Index.db.
func (x *bigIndex) first(rg *Range) (at, pos int64, err error) {
	if !rg.Start.Open {
		// Find the last summary sample that is at or before the start of the range. If the start has only a token and no key, the range
		// may include all partitions with that token. So search for the position before all of them.
		k := sought{key: rg.Start.Key, tok: rg.Start.Token, beforeKeys: rg.Start.Key == nil}
		s, err := x.stretchOf(&k, new([]byte), false)
		if err != nil {
			return 0, 0, err
		}
		at = s.pos
	}
	w := x.pages.window()
	for at < x.size {
		e, next, err := x.read(w, at)
		if err != nil {
			return 0, 0, err
		}
		if !x.r.before(x.r.order.token(e.key), e.key, rg) {
			return at, e.position, nil
		}
		at = next
	}
	return x.size, 0, nil
}

// behindToken is a byte that is appended to the byte-comparable form of a token. The resulting trie path sorts after all keys with that
// token.
const behindToken = 0xff

// This method implements partitionIndex. The trie stores only as much of each key as is needed to distinguish it from the other keys. So
// if a leaf's path is a prefix of the range's bound, the leaf's partition may lie on either side of that bound.
func (x *tries) seek(rg *Range) (pos int64, ok bool, err error) {
	b := &rg.Start
	var path []byte
	switch {
	case b.Key != nil:
		path = appendKey(nil, &x.r.order, b.Key, b.Token)
	case x.r.order.partitioner != nil:
		if path = appendToken(nil, x.r.order.partitioner, b.Token); !b.Inclusive {
			path = append(path, behindToken)
		}
	}
	keys := &window{}
	t := newTrie(&window{}, x.partitions, x.trieEnd)
	l, ok, err := t.prefix(x.root, path)
	for {
		if err != nil {
			return 0, false, err
		}
		if ok {
			_, _, value, err := x.target(l)
			if err != nil {
				return 0, false, err
			}
			re, err := x.resolve(keys, value)
			if err != nil {
				return 0, false, err
			}
			if !x.r.before(x.r.order.token(re.key), re.key, rg) {
				return re.position, true, nil
			}
			path = l.path
		}
		if l, ok, err = t.above(x.root, path, nil); err == nil && !ok {
			return 0, false, nil
		}
	}
}
