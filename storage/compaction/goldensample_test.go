//go:build !golden

package compaction

// goldenRoots are the folders with SSTables that Cassandra wrote.
var goldenRoots = []string{"../sstable/testdata", "../testdata/sample"}
