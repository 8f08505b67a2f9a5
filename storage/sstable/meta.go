package sstable

import (
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// First returns the lowest key with its token. The key is nil for an empty SSTable. The caller must not change it.
func (r *Reader) First() (token.Token, []byte) {
	return r.firstToken, r.first
}

// Last returns the highest key with its token.
func (r *Reader) Last() (token.Token, []byte) {
	return r.lastToken, r.last
}

// EstimatedKeys returns the number of partitions according to the statistics.
func (r *Reader) EstimatedKeys() int64 {
	return sliceutil.Sum(r.stats.Stats.PartitionSizes, func(b Bucket) int64 { return b.Count })
}

// DataSize returns the size of Data.db on disk.
func (r *Reader) DataSize() int64 { return r.data.size }

// components lists the files that an SSTable can have.
var components = [...]string{
	CompData, CompIndex, CompSummary, CompFilter, CompStatistics, CompCompression, CompCRC, CompDigest, CompTOC, CompPartitions, CompRows,
	CompAttached, CompChecksums,
}

// FilterSize returns the size of the Bloom filter on disk.
func (r *Reader) FilterSize() int64 { return r.filterSize }

// Size returns the size of all components on disk, by asking the file system.
func (r *Reader) Size() (int64, error) {
	return r.sizeOf(func(string) (int64, bool) { return 0, false })
}

// SizeWithoutIndexes returns the size on disk of all components except CompAttached. It asks the file system only for the sizes that Open
// has not already found.
func (r *Reader) SizeWithoutIndexes() (int64, error) {
	return r.sizeOf(func(component string) (int64, bool) {
		switch {
		case component == CompAttached:
			return 0, true
		case component == CompData:
			return r.data.size, true
		case component == CompStatistics:
			return int64(r.statsSize), true
		case r.sums == nil || r.flaw != nil || r.Spoilt() != nil:
			return 0, false
		case component == CompChecksums:
			return 4 * int64(r.sums.all.count), true
		}
		return r.sums.of(component).size, slices.Contains(summedComponents[:], component)
	})
}

// sizeOf sums the sizes of the components. It asks the callback "known" for each size, and asks the file system if the callback returns
// false.
func (r *Reader) sizeOf(known func(component string) (int64, bool)) (total int64, err error) {
	for _, c := range components {
		size, ok := known(c)
		if !ok {
			name := r.desc.File(c)
			info, err := r.fs.Stat(r.path(name))
			if size = info.Size; err != nil && !isMissing(err) {
				return 0, ioError(name, 0, err)
			}
		}
		total += size
	}
	return total, nil
}

// ReadDigest returns the checksum that the writer has noted for the data file, or nil if that is missing or unusable.
func ReadDigest(fsys vfs.FS, dir string, d Descriptor) ([]byte, error) {
	digest, err := readSmall(fsys, dir, d.File(CompDigest), 64)
	if isMissing(err) || errors.Is(err, ErrCorrupt) {
		return nil, nil
	}
	return digest, err
}

// Identity returns a fingerprint of the SSTable's content. SSTables with different content have different fingerprints. The SSTable's name
// and level do not affect the result.
func (r *Reader) Identity() (string, error) {
	digest, err := ReadDigest(r.fs, r.dir, r.desc)
	if err != nil {
		return "", err
	}
	s := &r.stats.Stats
	return fmt.Sprintf("%q %d %d %d %d", digest, r.data.size, r.data.length, s.MinTimestamp, s.MaxTimestamp), nil
}

// HasTombstones reports whether the SSTable may contain tombstones or expiring data. If not, it cannot delete anything in
// other SSTables.
func (r *Reader) HasTombstones() bool { return r.stats.Stats.MinLocal != row.NoLocal }

// HasPartitionDeletions reports whether the SSTable may contain partition deletions. Before version oa, these cannot be
// distinguished from other deletions.
func (r *Reader) HasPartitionDeletions() bool {
	return r.HasTombstones() && r.stats.Stats.PartitionDeletions
}

// HasStatics reports whether the SSTable may contain static rows.
func (r *Reader) HasStatics() bool { return len(r.stats.Header.Static) > 0 }

// InRange reports whether the SSTable may contain partitions of the range.
func (r *Reader) InRange(rg Range) bool {
	return r.first != nil && !r.before(r.lastToken, r.last, &rg) && !r.behind(r.firstToken, r.first, &rg)
}

// Covers reports whether the SSTable may have rows or range deletions inside one of the given slices. A nil list selects all rows. Covers
// does not consider static rows and partition deletions: see HasStatics and HasPartitionDeletions for those. Source: CASSANDRA-14861 lists
// the versions with reliable statistics.
func (v *Projection) Covers(slices []row.Slice) bool {
	low, high, ok := v.covered()
	if !ok || slices == nil {
		return true
	}
	for i := range slices {
		start, end := row.StartCut(slices[i].Start), row.EndCut(slices[i].End)
		if v.compare(start.Values, side(start), high.Values, side(high)) < 0 &&
			v.compare(low.Values, side(low), end.Values, side(end)) < 0 {
			return true
		}
	}
	return false
}

// This method returns two positions that enclose all rows and markers of the SSTable. If these positions are unknown, ok is false.
func (v *Projection) covered() (low, high row.Cut, ok bool) {
	if v.thriftClustering {
		return row.Cut{}, row.Cut{}, false
	}
	st := &v.r.stats.Stats
	if c := st.Covered; c != nil {
		low, high = row.Cut{Values: v.known(c.Start.Values)}, row.Cut{Values: v.known(c.End.Values), After: true}
		return low, high, true
	}
	if !v.r.desc.Version.AccurateBounds() {
		return row.Cut{}, row.Cut{}, false
	}
	return row.Cut{Values: v.known(st.MinClustering)}, row.Cut{Values: v.known(st.MaxClustering), After: true}, true
}

// This method returns the reliable part of a clustering prefix from the statistics. That part ends before the first null or empty value,
// because the statistics do not distinguish null from empty.
func (v *Projection) known(values [][]byte) [][]byte {
	values = values[:min(len(values), len(v.values))]
	if i := indexEmpty(values); i >= 0 {
		return values[:i]
	}
	return values
}

func indexEmpty(values [][]byte) int {
	return slices.IndexFunc(values, func(v []byte) bool { return len(v) == 0 })
}
