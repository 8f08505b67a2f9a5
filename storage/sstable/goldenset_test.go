//go:build golden

package sstable

// The large set of make golden lies outside the repository.
const goldenRoot, goldenSets, goldenValues = "../../../shared/golden-sstables", 100, 300
