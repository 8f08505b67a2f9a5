package sstable

import (
	"bytes"
	"cmp"
	"hash/crc32"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/row"
)

// Verify reads the whole SSTable and returns the first problem that it finds. It detects missing components, wrong checksums, and
// partitions, rows or markers that are out of order. It also checks that the indexes, the summary, the filter and the statistics match the
// data.
func (r *Reader) Verify() error { return r.VerifyUntil(func() error { return nil }) }

// VerifyUntil checks the SSTable as Verify does, but can be interrupted. It calls the callback "stop" for each partition and row. If the
// callback returns an error, VerifyUntil returns that error at once.
func (r *Reader) VerifyUntil(stop func() error) error {
	if _, err := Components(r.fs, r.dir, r.desc); err != nil {
		return err
	}
	if err := r.verifyDigest(stop); err != nil {
		return err
	}
	if err := r.verifyChecksums(); err != nil {
		return err
	}
	return r.Self().verifyRows(stop)
}

// verifyRows reads all rows, and compares them with the other components.
func (v *Projection) verifyRows(stop func() error) error {
	c := &verifier{r: v.r, self: v, seen: newSeen(), stop: stop}
	if err := c.run(); err != nil {
		return err
	}
	return c.seen.compare(v.r)
}

// maxDigest limits the size of Digest.crc32, which contains a number.
const maxDigest = 64

// digestStep is the number of bytes read at once to compute the digest.
const digestStep = 256 << 10

// verifyDigest compares the checksum of Data.db with Digest.crc32, if there is one.
func (r *Reader) verifyDigest(stop func() error) error {
	name := r.desc.File(CompDigest)
	b, err := readSmall(r.fs, r.dir, name, maxDigest)
	if isMissing(err) {
		return nil
	}
	if err != nil {
		return err
	}
	want, err := strconv.ParseUint(strings.TrimSpace(string(b)), 10, 32)
	if err != nil {
		return corrupt(name, 0, "%q is not a checksum", b)
	}
	h := crc32.NewIEEE()
	buf := make([]byte, min(digestStep, r.data.size))
	for at := int64(0); at < r.data.size; {
		if err := stop(); err != nil {
			return err
		}
		part := buf[:min(int64(len(buf)), r.data.size-at)]
		if err := readFull(r.data.f, r.data.name, part, at); err != nil {
			return err
		}
		h.Write(part)
		at += int64(len(part))
	}
	if h.Sum32() != uint32(want) {
		return corrupt(r.data.name, 0, "checksum %d of the file, %s says %d", h.Sum32(), name, want)
	}
	return nil
}

// indexed is the index entry of the next partition.
type indexed struct {
	position int64
	blocks   blockList // nil for a partition without a block index
	key      []byte    // nil if the index does not store keys
	path     []byte    // path in the trie
	hash     int       // low byte of the key's hash, or -1 if the index does not store it
	at       int64     // position of the entry, for error messages
	// The block index of a wide partition repeats two facts from the data. The field "head" is the length of the partition's header, and
	// "deletion" is the partition deletion. If the index does not store these facts, "head" is 0.
	head     int64
	deletion row.Deletion
}

// entries iterates over Index.db. Each entry is valid until the next.
func (x *bigIndex) entries(v *Projection) iter.Seq2[indexed, error] {
	return func(yield func(indexed, error) bool) {
		w, blocks := &window{}, &window{}
		w.stream(x.pages, indexStep)
		for pos := int64(0); pos < x.size; {
			e, next, err := x.read(w, pos)
			in := indexed{position: e.position, key: e.key, hash: -1, at: pos}
			if err == nil && e.size > 0 {
				p := &promoted{}
				if err = p.open(x, v, blocks, &cache.Entry{Position: e.position, Index: e.at, Size: e.size}); err == nil {
					in.blocks, in.head, in.deletion = p, p.head, p.del
				}
			}
			if !yield(in, err) || err != nil {
				return
			}
			pos = next
		}
	}
}

// entries iterates over Partitions.db. Each entry is valid until the next.
func (x *tries) entries(v *Projection) iter.Seq2[indexed, error] {
	return func(yield func(indexed, error) bool) {
		stopped := false
		t, keys := newTrie(&window{}, x.partitions, x.trieEnd), &window{}
		err := t.walk(x.root, func(l leaf) error {
			hash, hashed, value, err := x.target(l)
			if err != nil {
				return err
			}
			in := indexed{path: l.path, hash: -1, at: l.at}
			if hashed {
				in.hash = int(hash)
			}
			if value < 0 {
				in.position = ^value
			} else if in, err = x.indexedRows(v, keys, value, in); err != nil {
				return err
			}
			if !yield(in, nil) {
				stopped = true
				return errStopped
			}
			return nil
		})
		if err != nil && !stopped {
			yield(indexed{}, err)
		}
	}
}

// errStopped stops an iteration.
var errStopped = corrupt("", 0, "stopped")

// indexedRows adds the information from Rows.db.
func (x *tries) indexedRows(v *Projection, keys *window, value int64, in indexed) (indexed, error) {
	re, err := x.readRows(keys, value)
	if err != nil {
		return in, err
	}
	b := &rowTrie{rowsEntry: re, x: x, v: v, w: &window{}, at: value}
	in.position, in.key, in.deletion, in.blocks = re.position, re.key, re.deletion, &blockLeaves{trie: b}
	return in, nil
}

// verifier reads an SSTable's data and its index side by side, and compares them.
type verifier struct {
	r    *Reader
	seen *seen
	stop func() error
	self *Projection
	// The field "summary" is the index summary, or nil for the bti format. The field "sample" is the number of the summary's next sample
	// to check.
	summary *samples
	sample  int
	n       int
	// blocks is reused for each partition.
	blocks blockVerifier
}

func (c *verifier) run() error {
	r, v := c.r, c.self
	var entries iter.Seq2[indexed, error]
	indexName := r.desc.File(CompIndex)
	switch x := r.index.(type) {
	case *bigIndex:
		entries = x.entries(v)
		var err error
		if c.summary, err = x.allSamples(); err != nil {
			return err
		}
	case *tries:
		entries, indexName = x.entries(v), r.desc.File(CompPartitions)
	}
	filter := r.filter.value.Load()
	if filter == nil && r.filter.size > 0 {
		r.budget.charge(r.filter.size)
		defer r.budget.charge(-r.filter.size)
		var err error
		if filter, err = r.reloadFilter(); err != nil && !isDamage(err) {
			return err
		}
	}
	s := v.scan(All())
	s.p.check = &orderCheck{open: row.Live}
	var first, last []byte
	for in, err := range entries {
		p := s.next()
		if err := cmp.Or(s.err, err); err != nil {
			return err
		}
		if p == nil {
			return corrupt(indexName, in.at, "an entry for a missing partition")
		}
		if err := c.stop(); err != nil {
			return err
		}
		s.p.check.begin(p)
		if c.n == 0 {
			first = slices.Clone(p.Key)
		}
		last = append(last[:0], p.Key...)
		k := p.sought()
		if r.isOutside(&k) || (filter != nil && !filter.mayContain(k.h1, k.h2)) {
			return corrupt(r.desc.File(CompFilter), 0, "key %x is not in the filter", p.Key)
		}
		if err := c.entry(p, &in, k.h2, indexName); err != nil {
			return err
		}
		if err := c.partition(p, &in); err != nil {
			return err
		}
		c.n++
	}
	if p := s.next(); p != nil {
		return corrupt(indexName, 0, "there is no entry for key %x", p.Key)
	}
	if s.err != nil {
		return s.err
	}
	return c.ends(first, last)
}

// sought returns the partition's key with its hash and token. It hashes the key only if reading the partition has not.
func (p *partition) sought() sought {
	if !p.hashed {
		return p.d.v.r.hashed(p.Key)
	}
	return sought{key: p.Key, tok: p.Token, h1: p.hash[0], h2: p.hash[1]}
}

// entry compares an index entry with its partition. h2 is the second half of the key's hash.
func (c *verifier) entry(p *partition, in *indexed, h2 int64, name string) error {
	switch {
	case in.position != p.start:
		return corrupt(name, in.at, "position %d for the partition at %d", in.position, p.start)
	case in.key != nil && !bytes.Equal(in.key, p.Key):
		return corrupt(name, in.at, "key %x for the partition of key %x", in.key, p.Key)
	case in.hash >= 0 && byte(in.hash) != byte(h2):
		return corrupt(name, in.at, "a wrong hash for key %x", p.Key)
	case c.r.desc.BTI() && !bytes.HasPrefix(appendKey(nil, &c.r.order, p.Key, p.Token), in.path):
		return corrupt(name, in.at, "a wrong path for key %x", p.Key)
	case in.head != 0 && in.head != p.rows-p.start || in.blocks != nil && in.deletion != p.Deletion:
		return corrupt(name, in.at, "a wrong copy of the partition head of key %x", p.Key)
	}
	if c.summary == nil || c.sample >= c.summary.len() {
		return nil
	}
	key, at := c.summary.entry(c.sample)
	// Reads do not depend on the distance or the stated number of the samples. ScyllaDB chooses its samples by the size of the data.
	if c.n == 0 && c.summary.level == 128 || at == in.at {
		if at != in.at || !bytes.Equal(key, p.Key) {
			return corrupt(c.r.desc.File(CompSummary), 0, "sample %d is not of key %x at %d", c.sample, p.Key, in.at)
		}
		c.sample++
	}
	return nil
}

// This method checks the facts that the statistics and the index record about the whole SSTable, such as its first and last key. It
// compares them with what was found in the data.
func (c *verifier) ends(first, last []byte) error {
	st := &c.r.stats.Stats
	if st.FirstKey != nil && (!bytes.Equal(st.FirstKey, first) || !bytes.Equal(st.LastKey, last)) {
		return corrupt(c.r.desc.File(CompStatistics), 0, "keys %x to %x, the data has %x to %x", st.FirstKey, st.LastKey, first, last)
	}
	switch x := c.r.index.(type) {
	case *bigIndex:
		s, name := c.summary, c.r.desc.File(CompSummary)
		if c.sample != s.len() || s.len() == 0 && c.n > 0 && s.level == 128 {
			return corrupt(name, 0, "sample %d is not of any key", c.sample)
		}
		if !bytes.Equal(s.first, first) || !bytes.Equal(s.last, last) {
			return corrupt(name, 0, "keys %x to %x, the data has %x to %x", s.first, s.last, first, last)
		}
	case *tries:
		if x.count != int64(c.n) || !bytes.Equal(x.first, first) || !bytes.Equal(x.last, last) {
			return corrupt(x.partitions.name, x.trieEnd, "%d keys from %x to %x, the data has %d from %x to %x", x.count, x.first, x.last,
				c.n, first, last)
		}
	}
	return nil
}

// partition reads the rows of a partition and compares them with its block index.
func (c *verifier) partition(p *partition, in *indexed) error {
	c.seen.head(p)
	if err := c.checkPaths(p, p.Static); err != nil {
		return err
	}
	b := &c.blocks
	b.list = in.blocks
	if b.list != nil {
		*b = blockVerifier{p: p, v: c.self, list: in.blocks, open: row.Live, kept: b.kept}
	}
	for u := p.next(); u != nil; u = p.next() {
		if err := c.stop(); err != nil {
			return err
		}
		c.seen.unfiltered(u)
		if err := c.checkPaths(p, u.Row); err != nil {
			return err
		}
		if b.list != nil {
			if err := b.next(u); err != nil {
				return err
			}
		}
	}
	if p.err != nil {
		return p.err
	}
	if err := p.check.end(p); err != nil {
		return err
	}
	if b.list != nil {
		return b.end()
	}
	return nil
}
