package statements

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"time"
)

// Info describes a statement. It never holds a value of a row or a password.
type Info struct {
	// Text is the statement's outline (see parser.Outline), or only its kind if it neither reads nor writes rows.
	Text     string `json:"statement"`
	Keyspace string `json:"keyspace,omitempty"`
	Table    string `json:"table,omitempty"`
	// Role is "" for a client without a login.
	Role string `json:"role,omitempty"`
	Kind Kind   `json:"kind,omitempty"`
	// LastError is the name of the code of the statement's last error, or "".
	LastError string `json:"last_error,omitempty"`
}

// Kind says what a statement does with rows. It is empty for a statement that neither reads nor writes any.
type Kind string

// These are the kinds. An Aggregate is a read that returns one row for many.
const (
	Read      Kind = "read"
	Aggregate Kind = "aggregate"
	Write     Kind = "write"
)

// Figures holds what the executions of a statement have cost. Each page of a result is a call.
type Figures struct {
	Calls      int64 `json:"calls"`
	Errors     int64 `json:"errors"`
	Unprepared int64 `json:"unprepared"`
	// Micros is the total time from the arrival of the requests to their answers.
	Micros       int64 `json:"total_micros"`
	RowsReturned int64 `json:"rows_returned"`
	// Package internal/cost defines these four counts. They include the work of all replicas.
	RowsRead   int64 `json:"rows_read"`
	Discarded  int64 `json:"rows_discarded"`
	Tombstones int64 `json:"tombstones_read"`
	DiskReads  int64 `json:"disk_reads"`
	// Pairs counts the sampled calls that were compared with an earlier sample. SamePairs counts those that went to the same partition.
	Pairs     int64 `json:"sampled_pairs"`
	SamePairs int64 `json:"same_partition_pairs"`
	// PartitionMiB is the size of the largest partition that was read, or 0 if none was very large.
	PartitionMiB int64 `json:"large_partition_mib"`
	Times        Times `json:"times,omitzero"`
}

// Sums returns the fields that add up. The files of the history depend on their order, so a new field goes to the end.
func (f *Figures) Sums() [11]*int64 {
	return [...]*int64{&f.Calls, &f.Errors, &f.Unprepared, &f.Micros, &f.RowsReturned, &f.RowsRead, &f.Discarded, &f.Tombstones, &f.DiskReads, &f.Pairs, &f.SamePairs}
}

// Add adds the figures of other executions.
func (f *Figures) Add(o *Figures) {
	sums := f.Sums()
	for i, n := range o.Sums() {
		*sums[i] += *n
	}
	f.PartitionMiB = max(f.PartitionMiB, o.PartitionMiB)
	f.Times.Merge(o.Times)
}

// Times is a histogram of durations with four buckets for each power of two of microseconds. Counts[i] belongs to the bucket First+i.
type Times struct {
	First  int     `json:"first"`
	Counts []int64 `json:"counts"`
}

// buckets is the number of buckets of Times. The last one begins at about two hours.
const buckets = 128

func bucketOf(d time.Duration) int {
	micros := uint64(max(d.Microseconds(), 0))
	shift := max(bits.Len64(micros)-3, 0)
	return min(4*shift+int(micros>>shift), buckets-1)
}

func (t *Times) add(bucket int, n int64) {
	switch {
	case n == 0 || bucket < 0 || bucket >= buckets:
		return
	case len(t.Counts) == 0:
		t.First = bucket
	case bucket < t.First:
		t.Counts, t.First = slices.Insert(t.Counts, 0, make([]int64, t.First-bucket)...), bucket
	}
	for len(t.Counts) <= bucket-t.First {
		t.Counts = append(t.Counts, 0)
	}
	t.Counts[bucket-t.First] += n
}

// Merge adds the durations of another histogram.
func (t *Times) Merge(o Times) {
	for i, n := range o.Counts {
		t.add(o.First+i, n)
	}
}

// Quantile returns the quantile q in microseconds, rounded up to the end of its bucket. It returns 0 if the histogram is empty.
func (t *Times) Quantile(q float64) int64 {
	bucket := t.bucketAt(q)
	if bucket < 0 {
		return 0
	}
	shift := max(bucket/4-1, 0)
	return int64(bucket-4*shift+1) << shift
}

// bucketAt returns the bucket that holds the quantile q, or -1 if the histogram is empty.
func (t *Times) bucketAt(q float64) int {
	var total int64
	for _, n := range t.Counts {
		total += n
	}
	left := rank(q, total)
	for i, n := range t.Counts {
		if left -= n; left <= 0 {
			return t.First + i
		}
	}
	return -1
}

// rank returns the position of the quantile q among so many sorted values, counted from 1.
func rank(q float64, values int64) int64 { return max(int64(math.Ceil(q*float64(values))), 1) }

// sketched lists the quantiles that a Sketch keeps.
var sketched = [...]float64{0.2, 0.5, 0.8, 0.95, 0.99}

// Sketch is a histogram that is reduced to the buckets of five quantiles. The percentiles that operators see are among them.
type Sketch [len(sketched)]byte

// Sketch reduces the histogram. An empty histogram gives buckets that do not exist.
func (t *Times) Sketch() (s Sketch) {
	for i, q := range sketched {
		s[i] = byte(t.bucketAt(q))
	}
	return s
}

// Times returns a histogram of so many calls that has the sketch's quantiles. Each call counts for the nearest of them.
func (s Sketch) Times(calls int64) (t Times) {
	var done int64
	for i, bucket := range s {
		end := calls
		if i+1 < len(s) {
			end = min(rank((sketched[i]+sketched[i+1])/2, calls), rank(sketched[i+1], calls)-1)
		}
		t.add(int(bucket), end-done)
		done = end
	}
	return t
}

// Row is a statement with its figures.
type Row struct {
	ID ID `json:"id,string"`
	Info
	Figures
}

// otherText is the text of the row with the ID 0, which sums up the statements that are not listed.
const otherText = "(other statements)"

// Sum adds up rows by their IDs.
type Sum map[ID]*Row

// Add adds rows, and keeps no reference to their figures.
func (s Sum) Add(rows ...Row) {
	for i := range rows {
		r := &rows[i]
		if s[r.ID] == nil {
			s[r.ID] = &Row{ID: r.ID}
		}
		lastError := cmp.Or(r.LastError, s[r.ID].LastError)
		s[r.ID].Info = r.Info
		s[r.ID].LastError = lastError
		s[r.ID].Add(&r.Figures)
	}
	if len(s) > 2*Capacity {
		kept := s.Top(Capacity, MaxFailing)
		clear(s)
		s.Add(kept...)
	}
}

// Top returns the result of the function Top for the sums.
func (s Sum) Top(n, failing int) []Row {
	rows := make([]Row, 0, len(s))
	for _, r := range s {
		rows = append(rows, *r)
	}
	return Top(rows, n, failing)
}

// weight ranks statements by their cost. Replicas read side by side, so the time alone would understate the cost of a scan.
func (f *Figures) weight() int64 { return f.Micros + f.Calls + (f.RowsRead+f.Tombstones)/4 }

// MaxFailing is the number of statements that a list keeps only because they have failed.
const MaxFailing = 192

// Top returns the n costliest rows, costliest first. Of the other rows, up to "failing" follow that have errors, those with the most errors
// first. A last row sums up the rest, if there is any.
func Top(rows []Row, n, failing int) []Row {
	other := Row{Info: Info{Text: otherText}}
	rows = slices.DeleteFunc(slices.Clone(rows), func(r Row) bool {
		if r.ID == 0 {
			other.Add(&r.Figures)
		}
		return r.ID == 0
	})
	slices.SortFunc(rows, func(a, b Row) int { return cmp.Or(cmp.Compare(b.weight(), a.weight()), cmp.Compare(a.ID, b.ID)) })
	n = min(n, len(rows))
	top, rest := slices.Clone(rows[:n]), rows[n:]
	slices.SortStableFunc(rest, func(a, b Row) int { return cmp.Compare(b.Errors, a.Errors) })
	for i := range rest {
		if i < failing && rest[i].Errors > 0 {
			top = append(top, rest[i])
		} else {
			other.Add(&rest[i].Figures)
		}
	}
	if other.weight() > 0 || other.Errors > 0 {
		top = append(top, other)
	}
	return top
}
