package row

import (
	"github.com/helenusdb/helenus/internal/cost"
	"github.com/helenusdb/helenus/internal/ram"
)

// Meter charges a read's memory account for the rows that the read has decoded. Each source, such as an SSTable, holds one row at a time,
// so the source is charged only for its largest row. If a charge is refused, the source ends and the account remembers the error. A nil
// Meter charges nothing. A Meter is not safe for concurrent use.
type Meter struct {
	Tab ram.Tab
	// Copies is the number of times that the cells of a row are copied after their source has decoded them.
	Copies int
	// Memtables is the number of bytes charged for all memtables of the read together. The amount is kept here and not in their sources,
	// because a lookup creates a new memtable source for each key.
	Memtables int
	// Spare is the buffer of a large row that one source has released, for the next source that needs one.
	Spare []byte
	// Cost, unless nil, learns what the sources read from the disk.
	Cost cost.Sink
}

// CountDiskRead counts a page that was not in the cache.
func (m *Meter) CountDiskRead() {
	if m != nil {
		cost.Add(m.Cost, cost.DiskReads, 1)
	}
}

// SmallRow is the size in bytes up to which a row is not metered.
const SmallRow = 4 << 10

// MergeCopies is the number of additional copies of a row's cells that merging several versions needs. It is added to Meter.Copies.
const MergeCopies = 2

// Raise makes sure that one source is charged at least n bytes. The parameter "paid" points to the amount that this source has been
// charged so far, and Raise updates that amount.
func (m *Meter) Raise(paid *int, n int) error {
	if m == nil || n <= *paid {
		return nil
	}
	err := m.Tab.Take(n - *paid)
	if err == nil {
		*paid = n
	}
	return err
}

// RaiseCells makes sure that one source is charged at least for a row with the given number of cells. The parameter "more" is the number
// of copies that this row needs in addition to m.Copies.
func (m *Meter) RaiseCells(paid *int, cells, more int) error {
	if m == nil {
		return nil
	}
	return m.Raise(paid, ram.Times(cells, CellBytes*(1+m.Copies+more)))
}
