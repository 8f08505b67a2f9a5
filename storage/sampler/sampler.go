// Package sampler finds the partitions with the most requests, or the largest ones, in bounded memory. A Set passes
// events to the Sessions that are running. Source: org.apache.cassandra.metrics.Sampler.
package sampler

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
)

// Kind is a kind of event.
type Kind uint8

// These are the kinds of events, in Cassandra's order. Events of the kinds Reads, Writes and Contentions are counted. For the other kinds,
// the largest value is kept. For the kind ReadTime, a sample's key is the text of the query.
const (
	Reads Kind = iota
	Writes
	ReadTime
	Rows
	Tombstones
	SSTables
	WriteSize
	Contentions
	kinds
)

// Set holds the running sessions. The zero value has none. It is safe for concurrent use.
type Set struct {
	mu       sync.Mutex                 // orders the changes of sessions
	sessions atomic.Pointer[[]*Session] // nil for none
}

// Active reports whether a session is running.
func (s *Set) Active() bool { return s.sessions.Load() != nil }

func (s *Set) running() []*Session {
	if p := s.sessions.Load(); p != nil {
		return *p
	}
	return nil
}

// Add records an event. It keeps no reference to the given key.
func (s *Set) Add(k Kind, t *schema.Table, key []byte, value int64) {
	for _, x := range s.running() {
		if value > 0 && x.wants(t) {
			x.tops[k].add(k, t, key, value, x.capacity)
		}
	}
}

// Start starts a sampling session for the tables for which the callback "wants" returns true. For each kind of event, the session keeps at
// most "capacity" partitions.
func (s *Set) Start(capacity int, wants func(*schema.Table) bool) *Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	x := &Session{capacity: capacity, wants: wants}
	s.sessions.Store(new(append(slices.Clip(s.running()), x)))
	return x
}

// Stop ends a session.
func (s *Set) Stop(x *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if rest := slices.DeleteFunc(slices.Clone(s.running()), func(o *Session) bool { return o == x }); len(rest) > 0 {
		s.sessions.Store(&rest)
	} else {
		s.sessions.Store(nil)
	}
}

// Session is one period of sampling.
type Session struct {
	capacity int
	wants    func(*schema.Table) bool
	tops     [kinds]top
}

// Sample is a partition with its count or its largest value. A count may be too high, and the field Error is an upper bound for the
// excess.
type Sample struct {
	Table        *schema.Table
	Key          string
	Value, Error int64
}

// Top returns up to n samples, the highest first.
func (x *Session) Top(k Kind, n int) []Sample {
	t := &x.tops[k]
	t.mu.Lock()
	all := slices.Clone(t.samples)
	t.mu.Unlock()
	slices.SortStableFunc(all, func(a, b Sample) int { return cmp.Compare(b.Value, a.Value) })
	return all[:min(n, len(all))]
}

type partition struct {
	table schema.UUID
	key   string
}

// top keeps the highest samples of one kind of event. It counts with the Space-Saving algorithm, in which a new partition replaces the
// partition with the lowest count, and inherits that count.
type top struct {
	mu      sync.Mutex // guards the rest
	samples []Sample
	places  map[partition]int
}

func (t *top) add(k Kind, table *schema.Table, key []byte, value int64, capacity int) {
	counted := k == Reads || k == Writes || k == Contentions
	t.mu.Lock()
	defer t.mu.Unlock()
	at, known := t.places[partition{table.ID, string(key)}]
	if !known {
		if at = t.lowest(capacity); !counted && value <= t.samples[at].Value {
			return
		}
		s := &t.samples[at]
		if s.Table != nil {
			delete(t.places, partition{s.Table.ID, s.Key})
		}
		if s.Table, s.Key = table, string(key); counted {
			s.Error = s.Value
		}
		t.places[partition{table.ID, s.Key}] = at
	}
	if s := &t.samples[at]; counted {
		s.Value += value
	} else {
		s.Value = max(s.Value, value)
	}
}

// lowest returns the index at which to store a new sample. While there is room, it appends an empty sample. Otherwise it returns the index
// of the sample with the lowest value.
func (t *top) lowest(capacity int) (at int) {
	if t.places == nil {
		t.places = map[partition]int{}
	}
	if len(t.samples) < capacity {
		t.samples = append(t.samples, Sample{})
		return len(t.samples) - 1
	}
	for i := range t.samples {
		if t.samples[i].Value < t.samples[at].Value {
			at = i
		}
	}
	return at
}
