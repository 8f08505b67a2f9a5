package operations

// TablePartitions lists the partitions of a table that have the most bytes and the most tombstones, the highest first.
type TablePartitions struct {
	Keyspace     string            `json:"keyspace"`
	Table        string            `json:"table"`
	BySize       []RankedPartition `json:"by_size,omitempty"`
	ByTombstones []RankedPartition `json:"by_tombstones,omitempty"`
}

// RankedPartition is a partition key as text, with the partition's uncompressed bytes or its number of tombstones.
type RankedPartition struct {
	Key    string `json:"key"`
	Figure int64  `json:"figure"`
}
