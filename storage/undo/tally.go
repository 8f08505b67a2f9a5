package undo

import (
	"github.com/helenusdb/helenus/cql/schema"
)

// tally says which tables have log records after the record After, up to the record of its mark. A copy reads only those parts of the log.
type tally struct {
	After uint64 `json:"after"`
	// Last has the number of the last record of each such table. It may lie beyond the mark.
	Last map[schema.UUID]uint64 `json:"last"`
}

// takeTally adds a tally to the first mark in each segment of the log.
func (k *Keeper) takeTally(m *mark, begins bool) {
	mr := &k.marker
	segment, _ := k.host.Log.SegmentOf(m.Sequence)
	forgotTables := begins || len(m.Dropped) > 0
	if !forgotTables && (segment == mr.talliedSegment || m.Sequence == mr.tallied) {
		return
	}
	if !forgotTables {
		k.host.Tables.AwaitWrites() // each record up to the mark is then noted
		m.Tally = &tally{After: mr.tallied, Last: map[schema.UUID]uint64{}}
		for st := range mr.stores {
			if last := st.LastRecord(); last > mr.tallied {
				m.Tally.Last[st.ID] = last
			}
		}
	}
	mr.tallied, mr.talliedSegment = m.Sequence, segment
}

// gap is a run of log records of which none belongs to some table.
type gap struct{ first, last uint64 }

// gapsOf returns the gaps of a table that the saved tallies prove, in order.
func (k *Keeper) gapsOf(table schema.UUID) (gaps []gap) {
	k.mu.Lock()
	var numbers []uint64
	for _, c := range k.chapters {
		numbers = append(numbers, c.number)
	}
	k.mu.Unlock()
	for _, number := range numbers {
		records, _ := k.read(number) // without a chapter's tallies, a copy only reads more
		for _, r := range records {
			for _, m := range r.Marks {
				if m.Tally != nil {
					gaps = append(gaps, gap{max(m.Tally.After, m.Tally.Last[table]) + 1, m.Sequence})
				}
			}
		}
	}
	return gaps
}

// skipGaps moves c.next to the next record that may belong to the table.
func (c *copier) skipGaps() {
	for len(c.gaps) > 0 && c.gaps[0].first <= c.next {
		c.next = max(c.next, c.gaps[0].last+1)
		c.gaps = c.gaps[1:]
	}
}
