//go:build golden

package main

// The large set of make golden lies outside the repository.
const goldenLive, goldenTables = "../../../shared/golden-sstables/live-5.0.6", 50
