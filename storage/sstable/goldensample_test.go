//go:build !golden

package sstable

// goldenRoot holds SSTables that Cassandra wrote, beside those of testdata. At least goldenSets sets of them come with their
// rows, and goldenValues values with their byte-comparable forms.
const goldenRoot, goldenSets, goldenValues = "../testdata/sample", 10, 60
