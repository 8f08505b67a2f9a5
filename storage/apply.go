package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sampler"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// bloatCheck applies to tables that are kept only in memory. After every bloatCheck writes, such a table's indexes are checked for entries
// of overwritten values.
const bloatCheck = 4096

// scratch holds the buffers of one write. The engine pools them.
type scratch struct {
	record   []byte
	buffers  table.WriteBuffers
	mutation request.Mutation // used by replay
}

// keepRecord is the size limit, in bytes, for a record buffer that is returned to the pool.
const keepRecord = 1 << 20

// Apply writes mutations, for any tables, as one atomic commit log record. When Apply returns, the mutations are in memory, and the caller
// can wait on the Commit until they are durable. After an error nothing was applied, except that a write with many view updates may be
// completed later. Counter mutations go through ApplyCounter.
//
// Deviation: tables of keyspaces with durable_writes = false are logged too.
func (e *Engine) Apply(ms []request.Mutation) (Commit, error) {
	return e.write(ms, newWrite)
}

// ApplyDecided applies a write that can no longer be taken back, such as the commit of a transaction or a hint. Refusing such a write
// would block whatever waits for it. So ApplyDecided skips the limits of Check. It may also use the disk space that change data capture
// keeps in reserve. A row whose key would be too long in a view is left out of that view. The call still fails while the node can write
// nothing.
func (e *Engine) ApplyDecided(ms []request.Mutation) (Commit, error) {
	return e.writePinned(ms, e.hooks.Load().Delayed)
}

// Check returns an error if Apply would refuse the mutations regardless of the stored data. That happens if a value is invalid, if the
// mutations are too large, or if a value is too long for the key of a view. Check reads no rows.
func (e *Engine) Check(ms []request.Mutation) error {
	if err := cmp.Or(request.Invalid(ms), e.checkSizes(ms)); err != nil {
		return err
	}
	return e.checkViewKeys(ms)
}

// writeKind says whether a write may be refused because of its content, such as its size.
type writeKind uint8

const (
	// newWrite comes from Apply, and must pass the limits of Check.
	newWrite writeKind = iota
	// decidedWrite is not checked. It comes from ApplyDecided, or is derived from a write that has passed Check.
	decidedWrite
)

func (e *Engine) write(ms []request.Mutation, kind writeKind) (Commit, error) {
	if err := request.Invalid(ms); err != nil && kind == newWrite {
		return Commit{}, err
	}
	// A decided write goes on without its invalid values, once their bytes are safe.
	for i := range ms {
		if err := e.root.SetMutationAside(&ms[i]); err != nil {
			return Commit{}, err
		}
	}
	commit, hasViews, err := e.apply(e.views.withLeftovers(ms, false), kind, viewCheck{refuse: true})
	if hasViews {
		return e.applyWithViews(ms, kind)
	}
	return commit, err
}

// viewCheck says what the caller of Engine.apply has assumed about the materialized views of the written tables. apply writes only if that
// assumption still holds. The zero value checks nothing.
type viewCheck struct {
	// refuse is true if the caller derived no view updates. The write then goes ahead only if none of its tables has a view.
	refuse bool
	// bases describes the tables from which the caller has derived view updates.
	bases []basis
}

// apply writes the mutations as one commit log record. The parameter "views" says which materialized views the caller has assumed. If that
// assumption no longer holds, apply writes nothing, and the result "changed" is true.
func (e *Engine) apply(ms []request.Mutation, kind writeKind, views viewCheck) (commit Commit, changed bool, err error) {
	if !e.taking.Load() {
		return Commit{}, false, e.notTaking()
	}
	if p := e.throttle.pressure.Load(); p != nil && !e.opts.isEssential(ms) {
		if err := e.throttle.admit(p, ms); err != nil {
			return Commit{}, false, err
		}
	}
	if brakes := e.throttle.backlogs.brakes.Load(); brakes != nil {
		e.throttle.backlogs.delay(*brakes, ms)
	}
	var captured []byte
	if e.changes != nil {
		if captured, err = e.capture(ms, kind); err != nil {
			return Commit{}, false, err
		}
	}
	var noted notice.Write
	if e.notices.Active() {
		noted = e.notices.Begin(ms, e.views.rowsToHide)
		defer noted.End()
	}
	defer e.tables.BeginWrite().End()
	if !e.taking.Load() { // a drain has begun meanwhile, and waits only for the writes that had got this far
		return Commit{}, false, e.notTaking()
	}
	stores := e.tables.All()
	for _, b := range views.bases {
		if stores.At(b.store.ID) != b.store || basisOf(stores, b.store) != b {
			return Commit{}, true, nil
		}
	}
	var st, sampled *table.Store
	var begun time.Time
	for i := range ms {
		if ms[i].Counter {
			return Commit{}, false, errors.New("a counter mutation must go through ApplyCounter")
		}
		if st = stores.At(ms[i].Table.ID); st == nil || !st.Serves(ms[i].Table) {
			return Commit{}, false, unknownTable(ms[i].Table)
		}
		if views.refuse && len(st.Current().Layout.Table.Views) > 0 {
			return Commit{}, true, nil
		}
		if i == 0 && st.Metrics.SamplesWrite() {
			sampled, begun = st, time.Now()
		}
	}
	sc := e.pool.Get().(*scratch)
	var seq uint64
	if kind == newWrite {
		err = e.checkSizes(ms)
	}
	if err == nil && captured == nil {
		seq, commit, err = e.append(noted.Logged(ms), sc)
	} else if err == nil {
		seq, commit, err = e.appendCaptured(noted.Logged(ms), sc, captured)
	}
	if errors.Is(err, errDiskFull) && e.opts.isEssential(ms) {
		// The commit log had no room, so this write has no record yet. Give the write the log's next sequence number. With a lower
		// number, the write's memtable would appear to need earlier log records, and those records could not be deleted.
		seq, err = e.log.LastSequence()+1, nil
		e.postponed.add(st, ms)
	}
	if err == nil {
		for i := range ms {
			if len(ms) > 1 { // a single mutation's table is known from the loop above
				st = stores.At(ms[i].Table.ID)
			}
			if e.undo != nil {
				st.NoteRecord(seq)
			}
			if err = st.Apply(&ms[i], seq, &sc.buffers); err != nil {
				break
			}
			if st.Metrics.CountWrite()%bloatCheck == 0 && e.dir == "" {
				e.indexer.Check(st)
			}
			if e.samplers.Active() {
				e.samplers.Add(sampler.Writes, ms[i].Table, ms[i].Key, 1)
				e.samplers.Add(sampler.WriteSize, ms[i].Table, ms[i].Key, int64(request.EncodedSize(ms[i:i+1])))
			}
		}
		e.notices.Add(ms, &noted)
	}
	if cap(sc.record) <= keepRecord {
		e.pool.Put(sc)
	}
	if sampled != nil {
		sampled.Metrics.WriteTook(time.Since(begun))
	}
	return commit, false, err
}

func unknownTable(t *schema.Table) error {
	return fmt.Errorf("%s.%s: %w", t.Keyspace, t.Name, ErrUnknownTable)
}

// checkSizes returns an error if a mutation exceeds max_mutation_size, or if all together do not fit into a commit log segment.
func (e *Engine) checkSizes(ms []request.Mutation) error {
	total := 0
	for i := range ms {
		size := request.EncodedSize(ms[i : i+1])
		if size > e.opts.MaxMutation {
			return e.opts.tooLarge(ms[i:i+1], size)
		}
		total += size
	}
	if e.log != nil && total > commitlog.MaxRecordIn(e.opts.SegmentSize) {
		return e.opts.tooLarge(ms, total)
	}
	return nil
}

// append writes mutations to the commit log.
func (e *Engine) append(ms []request.Mutation, sc *scratch) (uint64, Commit, error) {
	if e.log == nil {
		return 0, Commit{}, nil
	}
	var tail []byte
	sc.record, tail = request.EncodeInTwo(sc.record[:0], ms)
	seq, commit, err := e.postponed.appendBehind(e.log, sc.record, tail)
	switch {
	case err == nil:
	case errors.Is(err, commitlog.ErrTooLarge):
		err = e.opts.tooLarge(ms, request.EncodedSize(ms))
	case vfs.IsFull(err):
		// Report the full disk now, even if the maintenance loop has not noticed it yet.
		err = errDiskFull
	}
	return seq, commit, err
}

// maxTopKeys limits the length, in bytes, of the key list in the error message for an oversized mutation.
const maxTopKeys = 1024

// tooLarge returns the error for a mutation above max_mutation_size, or a batch that does not fit into a commit log
// segment. Source: org.apache.cassandra.exceptions.MutationExceededMaxSizeException.
func (o *Options) tooLarge(ms []request.Mutation, size int) error {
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
	return cql.Invalidf("Encountered an oversized mutation (%d/%d) for keyspace: %s. Top keys are: %s", size, o.MaxMutation,
		ms[0].Table.Keyspace, keys)
}

// applyMakingRoom applies a decided write of any age.
func (e *Engine) applyMakingRoom(ctx context.Context, ms []request.Mutation) error {
	always := func(*schema.Table, int64) bool { return true }
	_, err := e.writePinned(ms, always)
	_, interrupted := errors.AsType[interruptedError](err)
	if full, ok := errors.AsType[*cql.Error](err); interrupted || ok && full.Code == cql.CodeOverloaded {
		if err = e.Flush(ctx); err == nil {
			_, err = e.writePinned(ms, always)
		}
	}
	return err
}
