package storage

import (
	"errors"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/attached"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sampler"
	"github.com/helenusdb/helenus/storage/vfs"
)

// scratch holds the buffers of one write. The engine pools them.
type scratch struct {
	record   []byte
	row      row.Row
	attached attached.Scratch
	mutation request.Mutation // used by replay
}

// keepRecord is the largest record buffer that returns to the pool, in bytes.
const keepRecord = 1 << 20

// Apply writes mutations, for any tables, as one atomic record. When it returns they are in memory; Commit tells when
// they are durable. After an error nothing was applied. Counter mutations go through ApplyCounter.
//
// Deviation: tables of keyspaces with durable_writes = false are logged too.
func (e *Engine) Apply(ms []request.Mutation) (Commit, error) {
	commit, viewed, err := e.apply(ms, viewCheck{refuse: true})
	if viewed {
		return e.applyWithViews(ms)
	}
	return commit, err
}

// viewCheck says how apply guards tables with materialized views. The zero value checks nothing.
type viewCheck struct {
	// refuse says that no view updates were derived, so no table may have views.
	refuse bool
	// seen[i] is the table state from which the view updates of ms[i] were derived, nil for a table without views. The
	// derived updates follow in ms.
	seen []*readState
}

// apply writes ms as one record. If a table's state is not what views expects, nothing is written and changed is true.
func (e *Engine) apply(ms []request.Mutation, views viewCheck) (commit Commit, changed bool, err error) {
	if !e.taking.Load() {
		return Commit{}, false, e.notTaking()
	}
	if p := e.throttle.pressure.Load(); p != nil {
		if err := e.throttle.admit(p, ms); err != nil && !e.overridesFullDisk(err, ms) {
			return Commit{}, false, err
		}
	}
	var captured []byte
	if e.changes != nil {
		if captured, err = e.capture(ms); err != nil {
			return Commit{}, false, err
		}
	}
	e.gate.RLock()
	defer e.gate.RUnlock()
	stores := e.stores.Load()
	var sampled *store
	var begun time.Time
	for i := range ms {
		if ms[i].Counter {
			return Commit{}, false, errors.New("a counter mutation must go through ApplyCounter")
		}
		st := stores.At(ms[i].Table.ID)
		if st == nil {
			return Commit{}, false, unknownTable(ms[i].Table)
		}
		if views.refuse || i < len(views.seen) {
			v := st.state.Load()
			if len(v.layout.Table.Views) > 0 && (views.refuse || views.seen[i] != v) {
				return Commit{}, true, nil
			}
		}
		if i == 0 && st.metrics.writes.Load()%sampleWrites == 0 {
			sampled, begun = st, time.Now()
		}
	}
	sc := e.pool.Get().(*scratch)
	var seq uint64
	if captured == nil {
		seq, commit, err = e.append(ms, sc)
	} else {
		seq, commit, err = e.appendCaptured(ms, sc, captured)
	}
	if err != nil && e.overridesFullDisk(err, ms) {
		seq, err = e.log.LastSequence()+1, nil // it keeps no earlier record in the log
		stores.At(e.opts.Essential).state.Load().mem.unlogged.Store(true)
	}
	if err == nil {
		for i := range ms {
			st := stores.At(ms[i].Table.ID)
			if err = st.apply(&ms[i], seq, sc); err != nil {
				break
			}
			if st.metrics.writes.Add(1)%bloatCheck == 0 && e.dir == "" {
				e.indexer.check(st)
			}
			if e.samplers.Active() {
				e.samplers.Add(sampler.Writes, ms[i].Table, ms[i].Key, 1)
				e.samplers.Add(sampler.WriteSize, ms[i].Table, ms[i].Key, int64(request.EncodedSize(ms[i:i+1])))
			}
		}
	}
	if cap(sc.record) <= keepRecord {
		e.pool.Put(sc)
	}
	if sampled != nil {
		sampled.metrics.writeTime.Add(int64(time.Since(begun)))
	}
	return commit, false, err
}

func unknownTable(t *schema.Table) error {
	return fmt.Errorf("%s.%s: %w", t.Keyspace, t.Name, ErrUnknownTable)
}

// append writes mutations to the commit log.
func (e *Engine) append(ms []request.Mutation, sc *scratch) (uint64, Commit, error) {
	total := 0
	for i := range ms {
		size := request.EncodedSize(ms[i : i+1])
		if size > e.opts.MaxMutation {
			return 0, Commit{}, e.tooLarge(ms[i:i+1], size)
		}
		total += size
	}
	if e.log == nil {
		return 0, Commit{}, nil
	}
	var tail []byte
	sc.record, tail = request.EncodeInTwo(sc.record[:0], ms)
	seq, commit, err := e.log.Append(sc.record, tail)
	switch {
	case errors.Is(err, commitlog.ErrTooLarge):
		err = e.tooLarge(ms, total)
	case vfs.IsFull(err):
		err = errDiskFull // report it before the maintenance loop notices
	}
	return seq, commit, err
}

// maxTopKeys limits the keys listed in the error for an oversized mutation, in bytes.
const maxTopKeys = 1024

// tooLarge returns the error for a mutation above max_mutation_size, or a batch that does not fit into a commit log
// segment. Source: org.apache.cassandra.exceptions.MutationExceededMaxSizeException.
func (env *environment) tooLarge(ms []request.Mutation, size int) error {
	var keys []byte
	for i := range ms {
		m := &ms[i]
		if i > 0 {
			keys = append(keys, ", "...)
		}
		keys = append(keys, m.Table.Name+"."+request.KeyText(m.Table, m.Key)...)
		if len(keys) > maxTopKeys {
			keys = append(keys[:maxTopKeys], "..."...)
			break
		}
	}
	return cql.Invalidf("Encountered an oversized mutation (%d/%d) for keyspace: %s. Top keys are: %s", size, env.opts.MaxMutation,
		ms[0].Table.Keyspace, keys)
}

// apply writes a mutation to the memtable and the indexes. seq is the sequence number of its log record.
func (st *store) apply(m *request.Mutation, seq uint64, sc *scratch) error {
	d := st.state.Load()
	d.mem.wrote(seq)
	st.noteBusy()
	st.ttl.note(m.Stats.MaxTTL, m.Stats.MinTTL != row.NoStats.MinTTL)
	if err := d.mem.Apply(m); err != nil {
		return err
	}
	if err := d.mem.attached.Add(m, &sc.attached); err != nil || len(d.indexes) == 0 {
		return err
	}
	// Index entries are added after the rows. Otherwise a reader could find an entry before its row, and remove it as
	// stale.
	for _, x := range d.indexes {
		x.AddPartition(m.Token, m.Key)
	}
	return m.EachRow(&sc.row, func(clustering []byte) {
		for _, x := range d.indexes {
			x.AddRow(m.Token, m.Key, clustering == nil, clustering, &sc.row)
		}
	})
}
