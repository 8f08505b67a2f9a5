package cql

import (
	"cmp"
	"slices"
)

// HashSetOrder removes duplicate names, and orders the rest as a Java HashSet would. Cassandra's messages list names in that order.
func HashSetOrder(names []string) (set []string) {
	hashes := make(map[string]uint32, len(names))
	for _, name := range names {
		if _, seen := hashes[name]; seen {
			continue
		}
		var h uint32
		for _, r := range name {
			h = h*31 + uint32(r)
		}
		hashes[name], set = h^h>>16, append(set, name)
	}
	buckets := uint32(16)
	for len(set) > int(buckets)*3/4 {
		buckets *= 2
	}
	slices.SortStableFunc(set, func(a, b string) int { return cmp.Compare(hashes[a]%buckets, hashes[b]%buckets) })
	return set
}
