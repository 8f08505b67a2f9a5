package sstable

import (
	"fmt"
	"io/fs"
	"slices"
)

// CheckPresent returns an error if a file is missing without which the SSTable cannot be opened again. It then marks the SSTable as
// suspect. The parameter "names" is the sorted listing of the SSTable's folder.
func (r *Reader) CheckPresent(names []string) error {
	needed := []string{CompData, CompStatistics}
	if r.desc.BTI() {
		needed = append(needed, CompPartitions)
	} else if r.flaw == nil { // otherwise the SSTable is already being written again
		needed = append(needed, CompIndex)
	}
	if r.data.info != nil {
		needed = append(needed, CompCompression)
	}
	for _, component := range needed {
		name := r.desc.File(component)
		if _, found := slices.BinarySearch(names, name); !found {
			return r.note(fmt.Errorf("%s: %w", name, fs.ErrNotExist))
		}
	}
	return nil
}
