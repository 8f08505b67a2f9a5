package request

// Split says how to cut a scan of the local replica into pieces for several cores.
type Split struct {
	// Least and Most are the minimum and the maximum width of a piece. The width is measured as a difference of token prefixes.
	Least, Most uint64
	// MaxTombstones is the number of tombstones above which the scan fails, or 0.
	MaxTombstones int64
	// Measured says that the table's metrics sample this scan.
	Measured bool
	// End must be called with the summed counts of the pieces that were used, and with the scan's error. It warns about tombstones and
	// records the metrics.
	End func(*Tally, error)
}

// Tally counts what the pieces of a split scan have read, so that the tombstone limits apply to the scan as a whole.
type Tally struct {
	Live, Tombstones int64
	// Key is the key of the last partition that was read. It is needed only for the warning, so it is set only if there are tombstones.
	Key []byte
	// Measured says that the pieces also count rows and tombstones for the table's metrics, in MeasuredLive and MeasuredTombstones. The
	// metrics count by other rules than the tombstone limits.
	Measured                         bool
	MeasuredLive, MeasuredTombstones int64
}

// Add adds the counts of the scan's next piece.
func (t *Tally) Add(next *Tally) {
	t.Live += next.Live
	t.Tombstones += next.Tombstones
	t.MeasuredLive += next.MeasuredLive
	t.MeasuredTombstones += next.MeasuredTombstones
	if next.Key != nil {
		t.Key = next.Key
	}
}

// Held estimates how much data a replica stores for one table.
type Held struct{ Partitions, Rows, Bytes int64 }
