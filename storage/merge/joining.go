package merge

import (
	"math"
	"slices"

	"github.com/helenusdb/helenus/storage/row"
)

// Waiting holds sources that are not open yet, ordered by their first token.
type Waiting interface {
	// Open opens the next source that may have a partition whose token prefix is at most the given value. It returns nil if there is no
	// such source.
	Open(upTo uint64) row.Source
	// Done reports whether no source is left.
	Done() bool
}

// Joining merges a list of open sources with further sources that are not open yet. It opens each of those further sources only when the
// merge reaches that source's first token. To make room for the new source, Joining closes a source that has ended. So a scan of thousands
// of SSTables reads only a few at a time.
func Joining(l *row.Layout, list []row.Source, waiting Waiting) row.Source {
	if waiting.Done() {
		return Sources(l, list)
	}
	return &sources{l: l, list: list, waiting: waiting}
}

// This method opens the waiting sources that may have the next partition.
func (s *sources) join() {
	for s.err == nil {
		least := uint64(math.MaxUint64)
		for i := range s.heads {
			least = min(least, s.heads[i].prefix)
		}
		src := s.waiting.Open(least)
		if src == nil {
			break
		}
		i := slices.IndexFunc(s.heads, func(h head) bool { return h.part == nil })
		if i < 0 {
			i, s.list, s.heads = len(s.list), append(s.list, src), append(s.heads, head{})
		} else {
			s.list[i].Close()
			s.list[i] = src
		}
		s.advance(i)
	}
	if s.waiting.Done() {
		s.waiting = nil
	}
}
