package reading

import (
	"bytes"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/table"
)

// A read of several partitions would wait for the disk once for each of them. So it announces the next few, which the disk then reads
// together. mostAnnounced limits what the disk reads in vain if the read stops early.
const mostAnnounced = 16

// toAnnounce returns how many of a read's remaining partitions are worth announcing now.
func (rd *Reader) toAnnounce(r *request.Read, left int) int {
	if r.RowLimit > 0 {
		left = min(left, r.RowLimit)
	}
	if left < 2 || !rd.opts.Cold() {
		return 0
	}
	return min(left, mostAnnounced)
}

// announce lets the disk begin to read a partition. A lookup may be complete after its newest source. So only the newest SSTable is
// told, and none if a memtable or the row cache may have the partition.
func announce(v *table.State, tok token.Token, key []byte) {
	if v.CachedRows > 0 {
		return
	}
	for i := range 1 + len(v.Frozen) {
		if m := v.Memtable(i); !m.Empty() && m.Contains(tok, key) {
			return
		}
	}
	for i := range v.SSTables {
		if t := &v.SSTables[i]; t.Err != nil || t.Reader().Announce(key) {
			return
		}
	}
}

// announceKeys announces the first of some keys, and returns how many it has dealt with.
func (s *lookups) announceKeys(keys [][]byte) int {
	n := s.reader.toAnnounce(s.read, len(keys))
	for _, key := range keys[:n] {
		tok := s.reader.opts.Partitioner.Token(key)
		s.state = s.around.At(s.all, tok)
		announce(s.state, tok, key)
	}
	return n
}

// announceEntries announces the partitions of the first of some index entries, and returns how many entries it has dealt with.
func (rd *Reader) announceEntries(r *request.Read, st *table.Store, entries []index.Entry) int {
	n := rd.toAnnounce(r, len(entries))
	if n == 0 {
		return 0
	}
	v, span, around := st.Acquire(), spanOf(r, rd.opts.Partitioner), new(table.Excerpt)
	defer v.Release()
	for i, e := range entries[:n] {
		if (i == 0 || !bytes.Equal(e.Key, entries[i-1].Key)) && !span.Behind(e.Token, e.Key) && !r.Skips(e.Token, e.Key) {
			announce(around.At(v, e.Token), e.Token, e.Key)
		}
	}
	return n
}
