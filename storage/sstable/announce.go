package sstable

// Announce lets the disk begin to read the chunks that a lookup of a key will need, and reports whether the SSTable may have the key. It
// only acts for a small partition whose place the chunk map knows, and whose chunk is not cached. The caller holds a reference to the Reader.
func (r *Reader) Announce(key []byte) (mayHave bool) {
	k := r.hashed(key)
	if r.excludes(&k) {
		return false
	}
	m, df := r.chunkMap.Get(r.budget), r.data
	if m == nil {
		return true
	}
	rank := m.rank(k.tok)
	i := m.first(rank)
	end := i
	for ; end < len(m.entries) && m.entries[end]&rankMask == rank; end++ { // the partition may go on in the next step
		if int64(end-i)*m.step > wideAhead {
			return true
		}
	}
	first, last := int64(i)*m.step/df.chunk, (min(int64(end+1)*m.step, df.length)-1)/df.chunk
	if m.entries[i]&hasWide != 0 || r.cache.Has(df.pages.id, first) {
		return true
	}
	var offsets numberBlock
	if at, err := df.storedAt(int(first), &offsets); err == nil { // the lookup reports an error
		df.pages.waits.willRead(df.f, at, min(df.storedBytes(int(first), int(last), &offsets), df.size-at))
	}
	return true
}
