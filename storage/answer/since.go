package answer

import (
	"slices"

	"github.com/helenusdb/helenus/storage/row"
)

// Since returns only the data of an answer that has the given timestamp or a later one. Older data cannot hide newer data. So replicas
// that agree on the newer data get the same result, whatever older data their answers have. Partitions that become empty are dropped. The
// result shares memory with the original answer.
func (a *Answer) Since(least int64) *Answer {
	out := &Answer{More: a.More}
	for i := range a.Partitions {
		if p := a.Partitions[i].Since(least); !p.Empty() {
			out.Partitions = append(out.Partitions, p)
		}
	}
	return out
}

// Since returns only the data of a partition that has the given timestamp or a later one.
func (p *Partition) Since(least int64) Partition {
	out := Partition{Key: p.Key, Token: p.Token, Whole: p.Whole, Deletion: deletionSince(p.Deletion, least), Static: rowSince(p.Static, least)}
	for _, u := range p.Items {
		if u.Row != nil {
			if u.Row = rowSince(u.Row, least); u.Row == nil {
				continue
			}
		} else {
			m := &u.Marker
			if m.Closed, m.Opened = deletionSince(m.Closed, least), deletionSince(m.Opened, least); m.Closed.IsLive() && m.Opened.IsLive() {
				continue
			}
		}
		out.Items = append(out.Items, u)
	}
	return out
}

// Empty reports whether a partition has neither data nor deletions.
func (p *Partition) Empty() bool { return p.Deletion.IsLive() && p.Static == nil && len(p.Items) == 0 }

func deletionSince(d row.Deletion, least int64) row.Deletion {
	if d.Timestamp < least {
		return row.Live
	}
	return d
}

// rowSince returns r without the data that is older than the given timestamp, or nil if nothing is left. r may be nil, and is not changed.
func rowSince(r *row.Row, least int64) *row.Row {
	if r == nil {
		return nil
	}
	out := *r
	if out.Deletion = deletionSince(r.Deletion, least); r.Liveness.Timestamp < least {
		out.Liveness = row.NoLiveness
	}
	out.Complex = without(r.Complex, func(c row.ComplexDeletion) bool { return c.Timestamp < least })
	if out.Cells = without(r.Cells, func(c row.Cell) bool { return c.Timestamp < least }); out.IsEmpty() {
		return nil
	}
	return new(out)
}

// This function returns the list without the elements that match the predicate "old". It makes a copy only if some elements match and
// others do not.
func without[T any](list []T, old func(T) bool) []T {
	switch {
	case !slices.ContainsFunc(list, old):
		return list
	case !slices.ContainsFunc(list, func(x T) bool { return !old(x) }):
		return nil
	}
	return slices.DeleteFunc(slices.Clone(list), old)
}
