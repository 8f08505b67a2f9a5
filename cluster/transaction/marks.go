package transaction

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
)

// marks lists the partitions in which a voter has a mark, so that nobody has to search its table.
type marks struct {
	mu sync.Mutex // guards in
	in map[place]marked

	finding sync.Mutex // guards found, and is held during the search
	found   bool       // the marks of earlier runs are listed
}

// marked describes a mark.
type marked struct {
	place
	ballot int64 // the time of the ballot that was accepted
	places []place
	since  time.Time
}

// note follows the states of locked partitions.
func (m *marks) note(entries []entry, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.in == nil {
		m.in = map[place]marked{}
	}
	for i := range entries {
		if e := &entries[i]; e.mark == nil {
			delete(m.in, e.place)
		} else if m.in[e.place].ballot != e.accepted.Time {
			m.in[e.place] = marked{e.place, e.accepted.Time, e.mark.places, now}
		}
	}
}

// listMarks returns the voter's marks, the oldest first. The first call reads all states.
func (s *store) listMarks() ([]marked, error) {
	if err := s.findMarks(); err != nil {
		return nil, err
	}
	m, settled := &s.marks, s.horizon.Load().Settled
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.in, func(_ place, x marked) bool { return x.ballot <= settled })
	return slices.SortedFunc(maps.Values(m.in), func(a, b marked) int {
		return cmp.Or(cmp.Compare(a.ballot, b.ballot), a.compare(b.place))
	}), nil
}

// Marks returns the number of partitions in which the voter has an unfinished transaction.
func (s *store) Marks() int {
	s.marks.mu.Lock()
	defer s.marks.mu.Unlock()
	return len(s.marks.in)
}

func (s *store) findMarks() error {
	s.marks.finding.Lock()
	defer s.marks.finding.Unlock()
	if s.marks.found {
		return nil
	}
	open := request.KeyBound{Open: true}
	it, err := s.Engine.Read(context.Background(), &request.Read{
		Table: s.table, Range: request.KeyRange{Start: open, End: open}, Now: s.Now().Unix(), BypassCache: true,
	})
	if err != nil {
		return err
	}
	defer it.Close()
	for it.NextPartition() {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			c := s.cellOf(r)
			if c == nil {
				continue
			}
			x, err := decodeState(c.Value)
			if err == nil && x.mark != nil {
				err = s.renote(place{rowID(schema.UUID(r.Clustering[0])), string(it.Key())})
			}
			if err != nil {
				return err
			}
		}
	}
	s.marks.found = it.Err() == nil
	return it.Err()
}

// renote lists the mark that a partition has now.
func (s *store) renote(p place) error {
	defer s.lock([]place{p})()
	entries, err := s.load([]place{p})
	s.marks.note(entries, s.Clock.Now())
	return err
}
