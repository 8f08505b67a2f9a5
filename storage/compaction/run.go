package compaction

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// run executes a task, in one step or in slices, and records it in the history.
func (m *Manager) run(ctx context.Context, job *Job, s Store, t *Task) (err error) {
	if t.refill != nil {
		return m.supersede(ctx, job, s, t)
	}
	entry := Entry{ID: job.id, Kind: t.Kind, Merged: map[int]int64{}}
	if t.Sliced {
		job.planned.Store(totalSize(t.Inputs))
		err = (&slicer{m: m, job: job, store: s, task: *t, entry: &entry}).compact(ctx, t.Inputs, 0)
	} else {
		_, err = m.stepWithin(ctx, job, s, t, &entry)
	}
	if err == nil && entry.Inputs > 0 {
		m.finished(s, entry)
	}
	return err
}

// step runs one compaction. It reads, merges and purges the task's inputs, writes the outputs, and replaces the inputs with the outputs in
// the store. It adds its statistics to the given history entry. The result is nil if no input had to be read. After an error nothing has
// changed and no files remain. A damaged input ends the task and is marked as suspect. Source:
// org.apache.cassandra.db.compaction.CompactionTask.runMayThrow.
func (m *Manager) step(ctx context.Context, job *Job, s Store, t *Task, entry *Entry) (out *output, err error) {
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	defer m.release(job) // this runs last, when the step no longer holds its inputs
	live, unread, release, err := m.open(s, t)
	if err != nil {
		return nil, err
	}
	defer release()
	t.purged = row.NoTimestamp
	for _, x := range unread {
		t.purged = max(t.purged, x.MaxTimestamp)
	}
	if t.Kind == Cleanup {
		switch all, none := keptOf(live[0], t.Ranges); {
		case all:
			return nil, nil
		case none:
			unread = t.Inputs
		}
	}
	dropped := setOf(unread)
	read := slices.DeleteFunc(slices.Clone(live), func(l Live) bool { return dropped[l.ID] })
	if t.Relabel && len(read) == 1 && len(unread) == 0 {
		return nil, s.Relabel([]Output{{read[0].Reader.Descriptor(), t.Level, max(read[0].RepairedAt, t.RepairedAt)}})
	}
	kept, err := m.fit(ctx, job, t, read)
	if err != nil {
		return nil, err
	}
	if n := len(read) - len(kept); n > 0 {
		m.mu.Lock()
		job.reduced = true
		m.stats.Reduced++
		m.stats.Dropped += int64(n)
		m.mu.Unlock()
		read = kept
	}
	removed := append(sliceutil.Map(read, func(l Live) *Table { return l.Table }), unread...)
	if len(removed) == 0 {
		return nil, nil
	}
	var outputs []Output
	var bytesOut int64
	if len(read) > 0 {
		if out, err = m.rewrite(ctx, job, s, t, read, entry.Merged); err == nil {
			outputs, bytesOut, err = out.outputs(), out.size(), context.Cause(ctx)
		}
	}
	if err == nil {
		err = m.announcePurge(s, t)
	}
	if err == nil {
		err = m.exchange(job, s, t, removed, outputs)
	}
	if err != nil {
		if out != nil {
			err = errors.Join(err, out.abort())
		}
		return nil, err
	}
	bytesIn := sliceutil.Sum(read, func(l Live) int64 { return l.Size })
	entry.BytesIn, entry.BytesOut = entry.BytesIn+bytesIn, entry.BytesOut+bytesOut
	entry.Inputs, entry.Outputs = entry.Inputs+len(removed), entry.Outputs+len(outputs)
	m.mu.Lock()
	defer m.mu.Unlock()
	job.past.Add(job.total.Swap(0))
	job.completed.Store(0)
	m.stats.Bytes += bytesIn
	if st := m.stores[s.Schema().ID]; st != nil {
		st.written += bytesOut
	}
	return out, nil
}

// announcePurge calls Options.Purging. Its error is not wrapped, because damage that the callback has met is not in the task's inputs.
func (m *Manager) announcePurge(s Store, t *Task) error {
	if t.purged == row.NoTimestamp || m.opts.Purging == nil {
		return nil
	}
	if err := m.opts.Purging(s.Schema(), t.purged); err != nil {
		return fmt.Errorf("%w, because its purge cannot be recorded: %s", ErrStopped, err.Error())
	}
	return nil
}

// exchange replaces SSTables of a store with the outputs of a job. The job claims its outputs before they become live, so that no other
// job can take them.
func (m *Manager) exchange(job *Job, s Store, t *Task, removed []*Table, added []Output) (err error) {
	ids := sliceutil.Map(removed, func(x *Table) string { return x.ID })
	m.mu.Lock()
	before := len(job.outputs)
	job.outputs = sliceutil.Append(job.outputs, added, func(o Output) string { return o.Descriptor.String() })
	running := m.running[s.Schema().ID]
	for _, id := range job.outputs[before:] {
		running[id] = true
	}
	m.mu.Unlock()
	if m.opts.Replacing != nil {
		done := m.opts.Replacing(s.Schema().ID, t, removed, added)
		defer func() { done(err == nil) }()
	}
	if err := s.Exchange(ids, added); err != nil {
		return err
	}
	m.noteStripped(s, t, added)
	m.mu.Lock()
	defer m.mu.Unlock()
	job.removed = append(job.removed, ids...)
	return nil
}

// This method returns the input SSTables of a task, and lists which of them have fully expired. The inputs stay readable until the caller
// calls the returned function "release". A task can take hours, so it holds on to its inputs only, and not to the table's current
// memtables and other SSTables.
func (m *Manager) open(s Store, t *Task) (inputs []Live, expired []*Table, release func(), err error) {
	moment := s.Acquire()
	defer moment.Release()
	if inputs, err = find(moment, t.Inputs); err != nil {
		return nil, nil, nil, err
	}
	return inputs, stillExpired(moment, t, t.purging(m.grace(s.Schema())), m.aggressive(s.Schema())), moment.Keep(inputs), nil
}

// find looks up the task's inputs among the live SSTables in a state of the store. It fails if an input is missing or unreadable.
func find(moment Moment, inputs []*Table) ([]Live, error) {
	byID := map[string]Live{}
	for _, l := range moment.Tables() {
		byID[l.ID] = l
	}
	var out []Live
	for _, t := range inputs {
		l, ok := byID[t.ID]
		switch {
		case !ok:
			return nil, fmt.Errorf("%s: %w", t.ID, ErrGone)
		case l.Projection == nil:
			return nil, fmt.Errorf("%s: %w", t.ID, l.Err)
		}
		out = append(out, l)
	}
	return out, nil
}

// stillExpired checks the SSTables that a task wants to drop unread, and returns those that are still fully expired.
// Data written since the decision may be older than their tombstones.
func stillExpired(moment Moment, t *Task, p merge.Purger, aggressive bool) []*Table {
	if len(t.Expired) == 0 || t.NoPurge {
		return nil
	}
	all := sliceutil.Append(nil, moment.Tables(), func(l Live) *Table { return l.Table })
	return droppable(t.Expired, without(overlapping(t.Expired, all), t.Expired), p, moment.MemtableMin(), aggressive)
}

// rewrite reads the inputs and writes the outputs of a task. It returns the output even after an error. In the map "merged", it counts the
// partitions by how many inputs contained them.
func (m *Manager) rewrite(ctx context.Context, job *Job, s Store, t *Task, inputs []Live, merged map[int]int64) (_ *output, err error) {
	if t.border != 0 && t.half == nil {
		return m.rewriteHalves(ctx, job, s, t, inputs, merged)
	}
	table := inputs[0].Projection.Table()
	layout := row.NewLayout(table)
	out := newOutput(m.opts.FS, s, t, inputs, m.writerOptions())
	mt := &meter{ctx: ctx, job: job, limit: m.limit, pace: m.opts.Scheduler.Background(), merged: merged}
	memory := m.rowAccount(len(inputs))
	rows := &row.Meter{Tab: memory.Tab()}
	defer func() {
		if memory.Err() != nil { // an input has ended early, so the output is incomplete
			err = tooWide{sliceutil.Map(inputs, func(l Live) *Table { return l.Table })}
		}
	}()
	var sources []row.Source
	for _, l := range inputs {
		if t.Kind != Scrub {
			in := newInput(layout, l, len(inputs))
			sstable.Metered(in.scan, rows)
			mt.inputs, sources = append(mt.inputs, in), append(sources, in)
			continue
		}
		found, err := m.probe(ctx, layout, l)
		if err == nil && (found.Lost > 0 || l.Reader.Suspect()) && m.opts.Salvaging != nil {
			m.MarkDamaged(table.ID, l.ID)
			err = m.opts.Salvaging(s, l, found.Ranges)
		}
		if err != nil {
			return out, err
		}
		t.lost = Damage{ID: l.ID, Lost: found.Lost, Ranges: found.Ranges}
		for _, source := range found.Sources() {
			in := inputOf(l, source)
			mt.inputs, sources = append(mt.inputs, in), append(sources, in)
		}
	}
	mt.src = merge.Sources(layout, sources)
	defer mt.src.Close()
	tables := sliceutil.Map(inputs, func(l Live) *Table { return l.Table })
	watch := m.newSpaceWatch(job, tables)
	mt.watch = func() error {
		size, buffered := out.progress()
		return watch.check(t.written+size+int64(len(out.done))*m.opts.LeastStripe/blocksPart, buffered)
	}
	bounds := newPurgeBounds(s, tables)
	defer bounds.close()
	bounds.deadBefore = t.strip.before
	var src row.Source = metered{mt}
	// Use a separate purgeBounds to read the SSTables outside of the task. The purgeBounds that decides about purging may release these
	// SSTables in the middle of a partition. But the rows that are read from these SSTables must stay valid until the partition ends.
	others := newPurgeBounds(s, tables)
	defer others.close()
	if t.Provide != ProvideNone {
		src = newGarbage(layout, src, others, t.Provide == ProvideCell)
	}
	src = m.trim(src, t, table)
	_, direct := src.(metered) // nothing but the purge needs to see the rows
	terms := row.AnyRow
	if !t.NoPurge {
		purger := m.purger(t, table, tables, bounds)
		purger.Narrow(&terms)
		src = merge.Purge(src, purger)
	}
	if direct {
		mt.pass = func(p *row.Partition) int64 {
			bounds.letGo()
			return out.of(p).pass(p, &terms)
		}
	}
	next := func() *row.Partition {
		bounds.letGo()
		others.letGo()
		return src.Next()
	}
	for p := next(); p != nil; p = next() {
		if to := out.of(p); to != nil {
			if err := to.append(p); err != nil {
				return out, err
			}
		}
	}
	if err := src.Err(); err != nil {
		return out, err
	}
	if err := mt.tick(); err != nil {
		return out, err
	}
	watch.finishing()
	return out, out.finishAll()
}

// purger returns the purge rules of a task.
func (m *Manager) purger(t *Task, table *schema.Table, inputs []*Table, b *purgeBounds) merge.Purger {
	p := t.purging(m.grace(table))
	p.IgnoreGrace, p.Overlap, p.Lapse, p.Highest = t.IgnoreGrace, b.of, m.lapse(table), &t.purged
	p.MarkedElsewhere = b.hasMarker
	// Deviation: in Cassandra a compaction can change the winner of a tie. A table and its views would not do that at the same time.
	p.KeepsExpiring = table.View != nil
	if len(table.Views) > 0 {
		p.MayTie = b.mayHave
	}
	if p.OnlyRepaired = t.AllRepaired; t.AllRepaired {
		p.OldestUnrepaired = math.MinInt64
		if allRepaired(inputs) {
			p.OldestUnrepaired = math.MaxInt64
		}
	}
	return p
}
