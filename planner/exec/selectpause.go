package exec

import "bytes"

// A page is full unless it is the last, because drivers and applications take a shorter page for the end. So a read that passes many
// tombstones goes on until its page is full, or fails. A client may ask for short pages instead. Its page ends early if it has become large, or
// if its time runs out. The paging state then lies among the tombstones, so that the next request makes progress.

// shortPageBytes is the size at which a page ends for a client that takes short pages.
const shortPageBytes = 16 << 20

func (s *selecting) takesShortPages() bool {
	return s.opts.Deadline != nil && s.opts.Deadline.TakesShortPages()
}

// allowPause lets the read offer to stop among tombstones. A statement that cannot end its page early declines each offer, but still takes
// turns with other clients there.
func (s *selecting) allowPause() {
	rd := &s.read
	// A transaction and a ranking collect their rows before the statement sees any.
	if rd.ByName() || s.plan.Nearest != nil || rd.Keys != nil && s.table.Transactional() {
		return
	}
	if rd.Pause, s.pause.Reader = &s.pause, s; s.opts.PageSize > 0 && s.plan.Sort == nil && !s.oneGroup() {
		s.deadline = s.opts.Deadline
	}
}

// MayPause implements row.Pauser. It also stops a read whose page has timed out. A statement with aggregates has no such limit, because
// the client cannot ask for less than one group.
func (s *selecting) MayPause(key []byte, clustering [][]byte) bool {
	if s.opts.Deadline != nil {
		s.opts.Deadline.PassShare()
	}
	if s.deadline == nil {
		return false
	}
	if s.deadline.TakesShortPages() && s.deadline.PageIsDue() && s.canResume(key, clustering) {
		return true
	}
	if s.plan.Group == nil {
		s.timeout = s.deadline.PageTimeout()
	}
	return s.timeout != nil
}

// canResume reports whether another page could go on behind a position among tombstones.
func (s *selecting) canResume(key []byte, clustering [][]byte) bool {
	if s.group.open && s.inGroup(key, clustering) {
		return false
	}
	bare := s.within && s.bare
	// Replicas that search drop a resumed partition without rows, so its static row would be lost.
	return !bare || (len(s.filters) == 0 && s.read.Index == nil)
}

// inGroup reports whether further rows of the open group may follow a position.
func (s *selecting) inGroup(key []byte, clustering [][]byte) bool {
	return clustering != nil && bytes.Equal(key, s.group.last.key) && s.samePrefix(clustering)
}

// pausedState returns the paging state for the position at which the read has paused, or nil if nothing can follow.
func (s *selecting) pausedState() []byte {
	if !s.within {
		s.openPartition(s.pause.Key, nil)
	}
	return s.stateAt(page{key: s.pause.Key, clustering: s.pause.Clustering, short: s.onePage, bare: s.bare})
}

// ended reports whether the page takes no more rows.
func (s *selecting) ended() bool { return s.full() || s.pause.Taken() }
