// Package missed tells the replicas of a write that other replicas have missed it.
//
// A replica that has lost tombstones removes the old rows that the other replicas lack (see package refill). If the table purges tombstones
// without a repair, nothing proves that those replicas ever had the rows. Only the coordinator of a write knows that, so it reports to the
// replicas. Such a table may never be repaired, so the replicas keep a bounded number of timestamp spans, and not a record of each row.
//
// A write is lone if one of its several replicas is enough for the client, as at the level ONE.
package missed

import (
	"cmp"
	"slices"
)

// Span covers the timestamps of some writes that not all replicas have acknowledged. It may cover those of other writes too.
type Span struct {
	// From and To are the lowest and the highest timestamp.
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Copies is how many replicas are known to have the writes. It is 0 if no coordinator has said so: all replicas may have them.
	Copies int `json:"copies"`
	// At is the time of the last report, in Unix milliseconds by the replica's clock. A later repair has spread the writes.
	At int64 `json:"at,omitempty"`
}

// Spans describes the missed writes of one table.
type Spans []Span

// mostSpans bounds the length of a Spans, unless the spans all differ in Copies.
const mostSpans = 16

// With adds spans, and may reuse the memory of s. It joins spans that overlap, and then the closest ones until few enough are left.
func (s Spans) With(more ...Span) Spans {
	s = append(s, more...)
	slices.SortFunc(s, func(a, b Span) int { return cmp.Or(cmp.Compare(a.Copies, b.Copies), cmp.Compare(a.From, b.From)) })
	for {
		i, distance := s.closest()
		if i == 0 || distance > 0 && len(s) <= mostSpans {
			return s
		}
		s[i-1].To, s[i-1].At = max(s[i-1].To, s[i].To), max(s[i-1].At, s[i].At)
		s = slices.Delete(s, i, i+1)
	}
}

// closest returns the position of the span that is closest to its predecessor and has as many copies, or 0 if there is none.
func (s Spans) closest() (at int, distance uint64) {
	for i := 1; i < len(s); i++ {
		d := uint64(max(s[i].From, s[i-1].To) - s[i-1].To)
		if s[i].Copies == s[i-1].Copies && (at == 0 || d < distance) {
			at, distance = i, d
		}
	}
	return at, distance
}

// Covers reports whether a write with a timestamp is reported to be on at most so many replicas. Reports from before the time "since", in
// Unix milliseconds, do not count.
func (s Spans) Covers(timestamp int64, copies int, since int64) bool {
	return slices.ContainsFunc(s, func(x Span) bool { return x.has(timestamp, since) && 0 < x.Copies && x.Copies <= copies })
}

// Doubts is Covers for the writes whose number of copies is unknown.
func (s Spans) Doubts(timestamp, since int64) bool {
	return slices.ContainsFunc(s, func(x Span) bool { return x.has(timestamp, since) && x.Copies == 0 })
}

func (x Span) has(timestamp, since int64) bool {
	return x.From <= timestamp && timestamp <= x.To && x.At >= since
}
