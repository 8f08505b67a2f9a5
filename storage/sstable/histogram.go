package sstable

import (
	"bufio"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"
	"unicode/utf16"
)

// barWidth is the length of the longest bar in a printed histogram.
const barWidth = 30

// This function returns the non-empty buckets of a stored histogram. In the result, each bucket's Offset is its own upper bound, whereas
// the file stores that bound with the following bucket. The last bucket is left out, because it has no upper bound.
func filled(buckets []Bucket) []Bucket {
	var out []Bucket
	for i := 0; i+1 < len(buckets); i++ {
		if buckets[i].Count > 0 {
			out = append(out, Bucket{Offset: buckets[i+1].Offset, Count: buckets[i].Count})
		}
	}
	return out
}

// printHistogram prints a bar for each bucket, and percentiles. Source: org.apache.cassandra.tools.Util.TermHistogram.
func printHistogram(w *bufio.Writer, buckets []Bucket, title string, name func(int64) string) {
	width, most, sum := len(title), int64(0), int64(0)
	spread := NewSpread()
	for _, b := range buckets {
		width, most, sum = max(width, len(name(b.Offset))), max(most, b.Count), sum+b.Count
		spread.Add(b.Offset, b.Count)
	}
	print := func(format string, args ...any) { _, _ = fmt.Fprintf(w, format, args...) } // w keeps the error
	countWidth := max(5, len(fmt.Sprint(most)))
	print("   %-*s | %-*s  (%%)  Histogram \n", width, title, countWidth, "Count")
	for _, b := range buckets {
		print("   %-*s | %*d (%3d) %s\n", width, name(b.Offset), countWidth, b.Count, int(100*float64(b.Count)/float64(sum)), bar(b.Count, most))
	}
	print("   Percentiles\n")
	for _, p := range []int{50, 75, 95, 98, 99} {
		print("   %dth      %s\n", p, name(spread.Percentile(float64(p)/100)))
	}
	print("   Min       %s\n   Max       %s\n", name(spread.Min()), name(spread.Max()))
}

// bar draws a bar for a count, relative to the greatest count.
func bar(n, most int64) string {
	length := float64(n) / float64(most) * barWidth
	s := strings.Repeat("O", int(length))
	switch rest := length - math.Floor(length); {
	case rest >= 0.75:
		s += "o"
	case rest >= 0.3:
		s += "."
	}
	return s
}

// Spread is a histogram in which each bucket's bound is a fifth larger than the previous bound. Source:
// org.apache.cassandra.utils.EstimatedHistogram with 165 buckets.
type Spread struct {
	offsets, counts []int64
	total           int64
}

// NewSpread returns an empty Spread.
func NewSpread() *Spread {
	s := &Spread{offsets: make([]int64, 165), counts: make([]int64, 166)}
	last := int64(1)
	s.offsets[0] = last
	for i := 1; i < len(s.offsets); i++ {
		next := int64(math.Round(float64(last) * 1.2))
		if next == last {
			next++
		}
		s.offsets[i], last = next, next
	}
	return s
}

// spreadOf converts a stored histogram.
func spreadOf(buckets []Bucket) *Spread {
	s := NewSpread()
	for _, b := range filled(buckets) {
		s.Add(b.Offset, b.Count)
	}
	return s
}

// Partitions returns the distribution of the partition sizes in bytes.
func (s *Stats) Partitions() *Spread { return spreadOf(s.PartitionSizes) }

// Cells returns the distribution of the number of cells per partition.
func (s *Stats) Cells() *Spread { return spreadOf(s.PartitionCells) }

// Add counts a value n times.
func (s *Spread) Add(v, n int64) {
	s.counts[sort.Search(len(s.offsets), func(i int) bool { return s.offsets[i] >= v })] += n
	s.total += n
}

// Merge adds the counts of another Spread.
func (s *Spread) Merge(o *Spread) {
	for i, n := range o.counts {
		s.counts[i] += n
	}
	s.total += o.total
}

// Count returns the number of values.
func (s *Spread) Count() int64 { return s.total }

// Mean returns the mean of the histogram, counting each value as the upper bound of its bucket. It returns NaN if the histogram is empty.
func (s *Spread) Mean() float64 {
	sum := 0.0
	for i, offset := range s.offsets {
		sum += float64(offset) * float64(s.counts[i])
	}
	return sum / float64(s.total)
}

// Percentile returns the upper bound of the bucket that contains the percentile p, which is given as a fraction between 0 and 1. It
// returns 0 if the histogram is empty.
func (s *Spread) Percentile(p float64) int64 {
	want := int64(math.Ceil(float64(s.total) * p))
	if want == 0 {
		return 0
	}
	n := int64(0)
	for i, offset := range s.offsets {
		if n += s.counts[i]; n >= want {
			return offset
		}
	}
	return 0
}

// Min returns the lowest value that the first non-empty bucket can contain.
func (s *Spread) Min() int64 {
	for i, n := range s.counts {
		if n > 0 && i > 0 {
			return s.offsets[i-1] + 1
		} else if n > 0 {
			return 0
		}
	}
	return 0
}

// Max returns the greatest value that the last non-empty bucket can contain.
func (s *Spread) Max() int64 {
	for i, v := range slices.Backward(s.offsets) {
		if s.counts[i] > 0 {
			return v
		}
	}
	return 0
}

// sizeText prints a number of bytes with a suitable unit.
func sizeText(n int64) string {
	const units = "kMGTPE"
	if n < 1024 {
		return fmt.Sprintf("%d B", n)
	}
	exp := min(int(math.Log(float64(n))/math.Log(1024)), len(units))
	return fmt.Sprintf("%.1f %cB", float64(n)/math.Pow(1024, float64(exp)), units[exp-1])
}

// javaHashOrder returns columns in the iteration order of a java.util.HashMap into which their names were inserted one
// after another.
func javaHashOrder(columns []HeaderColumn) []HeaderColumn {
	size := 16
	for len(columns)*4 > size*3 {
		size *= 2
	}
	slot := func(name string) int {
		var h int32
		for _, c := range utf16.Encode([]rune(name)) {
			h = 31*h + int32(c)
		}
		return int(uint32(h)^uint32(h)>>16) & (size - 1)
	}
	out := append([]HeaderColumn{}, columns...)
	sort.SliceStable(out, func(i, j int) bool { return slot(out[i].Name) < slot(out[j].Name) })
	return out
}
