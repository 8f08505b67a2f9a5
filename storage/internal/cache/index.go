package cache

// index is a hash table with linear probing that maps the hash of a page to the page's slot. A lookup reads one cache line. A Go map would
// read three cache lines in turn, which would cost about 5% of the time of a read from a large table.
type index struct {
	// The length of this slice is a power of two. At most half of the buckets are in use.
	buckets []bucket
	count   int
}

// bucket is one entry of the hash table. It stores a page's hash, and the page's slot number plus one. A stored slot of 0 means that the
// bucket is free.
type bucket struct {
	hash uint32
	slot int32
}

// This method returns the slot number of a page, or -1 if the page is not in the index.
func (x *index) find(slots []slot, k pageKey, hash uint32) int32 {
	if x.count == 0 {
		return none
	}
	mask := uint32(len(x.buckets) - 1)
	for i := hash & mask; ; i = (i + 1) & mask {
		if b := x.buckets[i]; b.slot == 0 || b.hash == hash && slots[b.slot-1].key == k {
			return b.slot - 1
		}
	}
}

// This method adds a page to the index. The page must not be in the index yet.
func (x *index) add(hash uint32, slot int32) {
	if x.count++; 2*x.count > len(x.buckets) {
		old := x.buckets
		x.buckets = make([]bucket, max(16, 2*len(old)))
		for _, b := range old {
			if b.slot != 0 {
				x.place(b)
			}
		}
	}
	x.place(bucket{hash, slot + 1})
}

func (x *index) place(b bucket) {
	mask := uint32(len(x.buckets) - 1)
	i := b.hash & mask
	for x.buckets[i].slot != 0 {
		i = (i + 1) & mask
	}
	x.buckets[i] = b
}

// This method removes a page that is in the index. It moves later buckets into the gap, so that a later lookup does not stop early at the
// gap.
func (x *index) remove(hash uint32, slot int32) {
	mask := uint32(len(x.buckets) - 1)
	gap := hash & mask
	for x.buckets[gap].slot != slot+1 {
		gap = (gap + 1) & mask
	}
	for i := (gap + 1) & mask; x.buckets[i].slot != 0; i = (i + 1) & mask {
		if b := x.buckets[i]; (i-b.hash)&mask >= (i-gap)&mask {
			x.buckets[gap], gap = b, i
		}
	}
	x.buckets[gap] = bucket{}
	x.count--
}
