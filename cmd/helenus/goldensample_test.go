//go:build !golden

package main

// goldenLive holds SSTables that Cassandra wrote, one folder per table and format, with the rows that it read from them.
// It has at least goldenTables tables.
const goldenLive, goldenTables = "../../storage/testdata/sample/live-5.0.6", 5
