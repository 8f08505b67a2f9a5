package feed

import (
	"crypto/sha256"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/storage/row"
)

// sentRows remembers the last state that was sent of some rows. Each replica gives a notice of a write, and they may come in different rounds.
type sentRows struct {
	// The older map is dropped when the newer one is full.
	newer, older map[digest]digest
	buffer       []byte
}

// digest is a part of a SHA-256 hash. A weaker hash would let a client hide a change from the feed.
type digest [16]byte

// sentBytes is the memory that a row takes in both maps together.
const sentBytes = 128

func (s *sentRows) clear() { s.newer, s.older = nil, nil }

// note remembers a change, and reports whether it differs from the last state of its row. It keeps about "room" bytes.
func (s *sentRows) note(c *envelope.Change, room int) bool {
	if c.Row == nil { // the consumer removes rows that are not named
		s.clear()
		return true
	}
	s.buffer = envelope.AppendClustering(row.AppendValues(append(s.buffer[:0], c.Table.ID[:]...), [][]byte{c.Key}), c)
	key := s.sum()
	if s.buffer = row.AppendValues(s.buffer[:0], c.Row.Clustering); c.Op != envelope.Deleted {
		s.buffer = row.AppendBody(s.buffer, c.Row)
	}
	state := s.sum()
	last, known := s.newer[key]
	if !known {
		last, known = s.older[key]
	}
	if s.newer == nil || len(s.newer) >= room/sentBytes {
		s.newer, s.older = map[digest]digest{}, s.newer
	}
	if s.newer[key] = state; cap(s.buffer) > room {
		s.buffer = nil
	}
	return !known || last != state
}

func (s *sentRows) sum() digest {
	whole := sha256.Sum256(s.buffer)
	return digest(whole[:])
}
