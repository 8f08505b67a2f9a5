package exec

import (
	"slices"

	"github.com/helenusdb/helenus/internal/ram"
)

// sortRow is a copy of a row that is to be sorted.
type sortRow [][]byte

// mergesPartitions reports whether the statement sorts the rows of several partitions by their clustering, as ORDER BY with IN does.
func (s *selecting) mergesPartitions() bool {
	return s.plan.Sort != nil && s.plan.Group == nil
}

// This method returns two sizes in bytes. The result "values" is the total length of the row's values. The result "all" is the memory that
// a copy of the row takes, including overhead.
func (r sortRow) bytes() (values, all int) {
	for _, c := range r {
		values = min(values+len(c), ram.Huge)
	}
	return values, values + 24*len(r) + 64
}

// keep copies a row into the sort buffer. To bound the memory, it trims the buffer to the statement's limit whenever the buffer has about
// doubled in size.
func (s *selecting) keep(cells [][]byte) error {
	if len(s.sorted) > s.limit && s.sortedBytes > 2*s.trimmedBytes+64<<10 {
		s.trim()
	}
	size, all := sortRow(cells).bytes()
	s.sortedBytes += all
	if err := s.kept.Take(all); err != nil {
		return err
	}
	s.sorted = append(s.sorted, copyCells(cells, size))
	return nil
}

// copyCells copies cells whose lengths add up to "size".
func copyCells(cells [][]byte, size int) sortRow {
	buf := make([]byte, 0, size)
	r := make(sortRow, len(cells))
	for i, c := range cells {
		if c == nil {
			continue
		}
		at := len(buf)
		buf = append(buf, c...)
		r[i] = buf[at:len(buf):len(buf)]
	}
	return r
}

// trim sorts the kept rows and drops the rows beyond the limit.
func (s *selecting) trim() {
	slices.SortStableFunc(s.sorted, s.compareRows)
	for _, r := range s.sorted[s.limit:] {
		_, all := r.bytes()
		s.sortedBytes -= all
		s.kept.Rewind(s.kept.Mark() - all)
	}
	clear(s.sorted[s.limit:])
	s.sorted, s.trimmedBytes = s.sorted[:s.limit], s.sortedBytes
}

// emitSorted sorts the kept rows and sends them to the client, up to the limit. Source: SelectStatement.orderResults.
func (s *selecting) emitSorted() error {
	if s.plan.Sort == nil {
		return nil
	}
	slices.SortStableFunc(s.sorted, s.compareRows)
	for i, r := range s.sorted {
		if i >= s.limit {
			break
		}
		if err := s.send(r); err != nil {
			return err
		}
	}
	return nil
}

// compareRows orders two rows by the plan's sort keys. Null sorts before all other values, unless the sort key reverses the stored order.
func (s *selecting) compareRows(a, b sortRow) int {
	for i := range s.plan.Sort {
		k := &s.plan.Sort[i]
		x, y := a[k.Cell], b[k.Cell]
		c := 0
		switch {
		case x == nil && y == nil:
		case x == nil:
			c = -1
		case y == nil:
			c = 1
		default:
			c = k.Column.Compare(x, y)
		}
		if c != 0 {
			if k.Reversed {
				return -c
			}
			return c
		}
	}
	return 0
}
