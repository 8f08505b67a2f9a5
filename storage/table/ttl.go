package table

import (
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// ttlRecord tracks the longest TTL of all values that a table has ever had, including overwritten ones. That TTL decides when an expired
// value may be purged without a repair. An expired value may have overwritten an older value that another replica still has. So it must
// stay until every such older value has expired too.
type ttlRecord struct {
	longest  atomic.Int32 // row.Forever once a value had no TTL
	expiring atomic.Bool  // a value had a TTL
}

func (r *ttlRecord) note(longest int32, expiring bool) {
	for old := r.longest.Load(); longest > old && !r.longest.CompareAndSwap(old, longest); old = r.longest.Load() {
	}
	if expiring && !r.expiring.Load() {
		r.expiring.Store(true)
	}
}

func (r *ttlRecord) noteFile(f *File) {
	s := &f.reader.Statistics().Stats
	// A write does not count a view's expired marker as an expiring value, so no record is saved for it.
	expiring := s.MaxTTL > 0 && s.MaxTTL != row.ExpiredTTL
	r.note(s.MaxTTL, expiring)
	if s.MaxLocal == row.NoLocal {
		r.note(row.Forever, false)
	}
}

// LongestTTL returns the longest TTL of any value that the table has had, in seconds.
func (st *Store) LongestTTL() int32 { return st.ttl.longest.Load() }

// saveTTL makes the longest TTL of a store durable. Call it before the store's SSTables change.
func (ts *Set) saveTTL(st *Store) error {
	if st.OfIndex || !st.ttl.expiring.Load() {
		return nil
	}
	return ts.opts.TTLs.Set(st.ID, st.LongestTTL)
}

// RecoverTTLs handles the tables whose record of their longest TTL is lost. It assumes the longest possible TTL for them, so that their
// expired values are not purged before a repair. Call it at startup, after the SSTables are opened and before the commit log is replayed.
func (ts *Set) RecoverTTLs() {
	var lost []schema.UUID
	var names []string
	for st := range ts.All().Values() {
		if ts.opts.TTLs.Lost(len(st.Current().SSTables) > 0, st.ttl.expiring.Load()) {
			st.ttl.note(row.Forever, false)
			if lost = append(lost, st.ID); st.ttl.expiring.Load() {
				names = append(names, st.Schema().Keyspace+"."+st.Schema().Name)
			}
		}
	}
	ts.opts.TTLs.Recover(lost, names, ts.bg.Log)
}
