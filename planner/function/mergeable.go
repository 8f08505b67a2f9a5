package function

import "github.com/helenusdb/helenus/cql/types"

// Merger is an Accumulator whose rows can be divided among several accumulators, which are merged afterwards. Sums and averages of floats
// and decimals are not Mergers, because their rounding depends on the order of the rows.
type Merger interface {
	Accumulator
	// Merge adds the rows of another accumulator of the same function. These rows count as coming after this accumulator's own rows.
	Merge(later Accumulator)
	// Reset forgets all rows.
	Reset()
}

// MergerOf returns the accumulator as a Merger, or nil if it cannot be merged.
func MergerOf(a Accumulator) Merger {
	switch a := a.(type) {
	case *rowCount:
		return a
	case *valueCount:
		return a
	case *extreme:
		return a
	case *integerSum:
		return a
	case *bigSum:
		if a.t.Kind != types.Decimal {
			return a
		}
	}
	return nil
}

func (c *rowCount) Merge(later Accumulator) { *c += *later.(*rowCount) }
func (c *rowCount) Reset()                  { *c = 0 }

func (c *valueCount) Merge(later Accumulator) { *c += *later.(*valueCount) }
func (c *valueCount) Reset()                  { *c = 0 }

func (e *extreme) Merge(later Accumulator) {
	if x := later.(*extreme); x.any {
		_ = e.Add([][]byte{append([]byte{}, x.best...)}) // it never fails
	}
}

func (e *extreme) Reset() { e.any = false }

func (s *integerSum) Merge(later Accumulator) {
	x := later.(*integerSum)
	s.add(x.sum)
	s.count += x.count
	s.wraps += x.wraps
}

func (s *integerSum) Reset() { s.sum, s.count, s.wraps = 0, 0, 0 }

func (s *bigSum) Merge(later Accumulator) {
	x := later.(*bigSum)
	s.sum.Add(&s.sum, &x.sum)
	s.count += x.count
}

func (s *bigSum) Reset() {
	s.sum.SetInt64(0)
	s.count = 0
}
