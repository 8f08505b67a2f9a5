//go:build golden

package compaction

// The large set of make golden lies outside the repository.
var goldenRoots = []string{"../../../shared/golden-sstables"}
