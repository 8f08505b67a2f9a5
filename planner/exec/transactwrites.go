package exec

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// transaction collects the reads and writes of statements on transactional tables, and computes their changes. The keys are evaluated only
// once, before the first attempt, because they may call now() or uuid().
type transaction struct {
	request.Transaction
	m   *Modifier
	st  *writeState
	env *planner.Env
	// effect is Options.Effect.
	effect *cql.Effect
	// kept[i] holds a copy of the rows that Reads[i] has returned in the current attempt. Reads may be longer than this slice. The rows of
	// those further reads are not copied.
	kept   []keptRead
	writes []boundWrite
}

// keptRead is a read of one partition for a LET, or for operations that depend on stored values.
type keptRead struct {
	readRows
	limit int
}

// boundWrite is a statement with the partitions and rows that it changes.
type boundWrite struct {
	target
	env  *planner.Env
	keys [][]byte
	// reads[i] identifies the read for keys[i], as an index into transaction.kept. The slice is nil if no operation depends on stored
	// values.
	reads []int
}

// readBytes is the memory that is charged for each read of a transaction, not counting the partition key.
const readBytes = 512

// newTransaction begins a transaction. The caller must release its writeState.
func (m *Modifier) newTransaction(ctx context.Context, env *planner.Env, o *Options) *transaction {
	t := &transaction{m: m, st: m.states.Get().(*writeState), env: env, effect: o.Effect}
	t.Now, t.FixedNow = env.Now, o.FixedNow
	t.st.begin(ctx, env, o.Consistency, 0)
	return t
}

// MigratingError returns the error for a transaction on a table whose keyspace is being migrated.
func MigratingError(t *schema.Table) error {
	return cql.Invalidf("Table %s.%s cannot take part in transactions while its keyspace is being migrated", t.Keyspace, t.Name)
}

// checkTransactional returns an error if a request cannot write to a transactional table.
func checkTransactional(t *schema.Table, o *Options) error {
	if o.Mirror != nil {
		return MigratingError(t)
	}
	return nil
}

// refuseTimestamp returns an error if a write to a transactional table has USING TIMESTAMP, unless the timestamp's value is unset. The
// parameter "term" is that clause, or nil if there is none.
//
// Deviation: Cassandra accepts the timestamp, which can hide the writes of later transactions.
func refuseTimestamp(term planner.Term, env *planner.Env, t *schema.Table) error {
	if ts, err := timestampOf(term, env, row.NoTimestamp); err != nil || ts == row.NoTimestamp {
		return err
	}
	return cql.Invalidf("Cannot provide custom timestamp for table %s.%s, whose %s orders all writes", t.Keyspace, t.Name, schema.ModeOption)
}

// plainTransaction executes a statement without conditions on a transactional table.
func (m *Modifier) plainTransaction(ctx context.Context, p *planner.ModificationPlan, env *planner.Env, o *Options) (Result, error) {
	if err := checkWriteLevel(p.Table, o.Consistency); err != nil {
		return Result{}, err
	}
	t := m.newTransaction(ctx, env, o)
	defer m.release(t.st)
	if err := t.addWrite(p, env, o); err != nil {
		return Result{}, err
	}
	return t.run(ctx, o.Consistency, func([]row.Iterator) error { return t.change() })
}

// batchTransaction executes a batch without conditions that has a transactional table.
func (m *Modifier) batchTransaction(
	ctx context.Context, kind cql.BatchKind, list []batchStatement, timestamp planner.Term, env *planner.Env, o *Options,
) (Result, error) {
	t := m.newTransaction(ctx, env, o)
	defer m.release(t.st)
	for _, s := range list {
		if table := s.plan.Table; !table.Transactional() {
			// Deviation: Cassandra accepts such a batch, but does not apply its two parts atomically.
			return Result{}, cql.Invalidf("A batch cannot mix transactional tables with others, such as %s.%s", table.Keyspace, table.Name)
		}
		if err := t.addWrite(s.plan, s.env, o); err != nil {
			return Result{}, err
		}
	}
	if err := refuseTimestamp(timestamp, env, list[0].plan.Table); err != nil {
		return Result{}, err
	}
	res, err := t.run(ctx, o.Consistency, func([]row.Iterator) error {
		if err := t.change(); err != nil {
			return err
		}
		warnings, err := m.checkSize(t.st, kind)
		t.st.warnings = append(t.st.warnings, warnings...)
		return err
	})
	m.sizes[kind].Add(int64(len(t.st.parts)))
	return res, err
}

// conditionalTransaction executes a conditional statement or batch on a transactional table.
func (m *Modifier) conditionalTransaction(ctx context.Context, c *casRequest, o *Options, sink Sink) (Result, error) {
	err := checkTransactional(c.table, o)
	for _, s := range c.statements {
		err = cmp.Or(err, refuseTimestamp(s.plan.Timestamp, s.env, c.table))
	}
	if err != nil {
		return Result{}, err
	}
	t := m.newTransaction(ctx, c.env, o)
	defer m.release(t.st)
	c.st, c.warned = t.st, c.env.Guard.Mark()
	applied := false
	t.Reads, t.Writes = []*request.Read{c.Read()}, []request.Partition{{Table: c.table, Key: c.key}}
	t.Decide = func(rows []row.Iterator, timestamp int64) (ms []request.Mutation, err error) {
		c.env.Now = t.Now
		for _, s := range c.statements {
			s.env.Now = t.Now
		}
		ms, applied, err = c.Decide(rows[0], timestamp)
		return ms, err
	}
	if err = t.submit(ctx, o.Consistency); err == nil {
		err = c.answer(ctx, applied, o.Serial, sink)
	}
	return Result{Warnings: t.st.warnings}, err
}

// addWrite evaluates the keys of a statement, and adds the reads that its operations need.
func (t *transaction) addWrite(p *planner.ModificationPlan, env *planner.Env, o *Options) (err error) {
	if err := cmp.Or(checkTransactional(p.Table, o), refuseTimestamp(p.Timestamp, env, p.Table)); err != nil {
		return err
	}
	if p.JSON != nil {
		if env, err = p.JSON.Bind(env); err != nil {
			return err
		}
	}
	t.st.env = env
	keys, err := t.st.partitionKeys(p)
	if err != nil {
		return err
	}
	w := boundWrite{target: target{plan: p}, env: env}
	if err := t.st.target(&w.target); err != nil || w.none {
		return err
	}
	// The clustering of a single row is in a buffer that the next statement reuses, so it must be copied.
	if p.Row != nil && len(p.Table.Clustering) > 0 && len(w.clusterings) == 1 {
		w.clusterings = [][][]byte{slices.Clone(w.clusterings[0])}
	}
	var rd *request.Read
	if p.NeedsRead() {
		rd = readFor(p, &w.target, env)
	}
	for _, key := range keys {
		if err := env.Memory.Take(readBytes + len(key)); err != nil {
			return err
		}
		key = bytes.Clone(key)
		w.keys, t.Writes = append(w.keys, key), append(t.Writes, request.Partition{Table: p.Table, Key: key})
		if rd != nil {
			w.reads = append(w.reads, t.keep(ofPartition(rd, key), noLimit))
		}
	}
	t.writes = append(t.writes, w)
	return w.refusal
}

// ofPartition returns a copy of rd that reads only the partition with the given key.
func ofPartition(rd *request.Read, key []byte) *request.Read {
	one := *rd
	one.Keys = [][]byte{key}
	return &one
}

// sharedReads limits how many earlier reads the method transaction.keep examines. That method looks for an earlier read of the same row,
// so that it can merge a new read into it.
const sharedReads = 16

// This method adds the read request rd to the transaction, and returns the request's position in t.kept. Each attempt of the transaction
// copies the rows that the request returns, up to the given limit.
//
// An earlier request may select the same single row, as when a transfer tests a balance and then changes it. In that case the columns of
// rd are added to the earlier request, and the position of the earlier request is returned.
func (t *transaction) keep(rd *request.Read, limit int) int {
	for i, old := range t.Reads[:min(len(t.Reads), sharedReads)] {
		if sameRow(old, rd) {
			if old.Columns == nil || rd.Columns == nil {
				old.Columns = nil
			} else if len(rd.Columns) > 0 {
				old.Columns = slices.Concat(old.Columns, rd.Columns)
				slices.Sort(old.Columns)
				old.Columns = slices.Compact(old.Columns)
			}
			return i
		}
	}
	t.Reads, t.kept = append(t.Reads, rd), append(t.kept, keptRead{limit: limit})
	return len(t.kept) - 1
}

// sameRow reports whether two reads select the same single row, and so can be merged. Reads of a table with static columns are never
// merged, because that could change the result. If the row is missing, the selected static columns decide whether the partition is
// returned at all.
func sameRow(a, b *request.Read) bool {
	return a.Table == b.Table && bytes.Equal(a.Keys[0], b.Keys[0]) && a.ByName() && b.ByName() &&
		(len(a.Table.Clustering) == 0 || !a.Table.HasStatics() && slices.EqualFunc(a.Slices[0].Start.Values, b.Slices[0].Start.Values, bytes.Equal))
}

// This method executes the transaction. Each attempt first copies the rows of the reads that are listed in t.kept. The attempt then calls
// the callback "decide" with the iterators of the remaining reads.
func (t *transaction) run(ctx context.Context, cl cql.Consistency, decide func(others []row.Iterator) error) (Result, error) {
	warned, charged := t.env.Guard.Mark(), t.env.Memory.Mark()
	t.Decide = func(rows []row.Iterator, timestamp int64) (_ []request.Mutation, err error) {
		t.env.Guard.Rewind(warned)
		t.env.Memory.Rewind(charged)
		t.env.Now = t.Now
		for i := range t.writes {
			t.writes[i].env.Now = t.Now
		}
		t.st.again(t.env, timestamp)
		t.st.transaction = t.Explicit
		for i := range t.kept {
			k, it := &t.kept[i], rows[i]
			if k.readRows = (readRows{}); it.NextPartition() {
				k.readRows, err = t.st.keep(it, k.limit)
			}
			if err := cmp.Or(err, t.env.Memory.Account().Err(), it.Err()); err != nil {
				return nil, err
			}
		}
		if err := cmp.Or(decide(rows[len(t.kept):]), t.env.Memory.Account().Err()); err != nil {
			return nil, err
		}
		return t.st.mutations(), nil
	}
	var err error
	// An IN without values has left no partition to read or write, so no replica needs to be asked.
	if len(t.Reads)+len(t.Writes) == 0 {
		_, err = t.Decide(nil, 0)
	} else {
		err = t.submit(ctx, cl)
	}
	return Result{Warnings: t.st.warnings}, err
}

// submit hands the transaction to the cluster, and waits for its result.
func (t *transaction) submit(ctx context.Context, cl cql.Consistency) error {
	if len(t.Writes) > 0 {
		t.effect.Begin(cql.WriteCAS, cl)
	}
	err := t.m.w.Transact(ctx, &t.Transaction, cl)
	t.effect.End(err)
	return err
}

// change adds the changes of all the transaction's write statements to t.st.
func (t *transaction) change() error {
	st := t.st
	for i := range t.writes {
		w := &t.writes[i]
		st.env, st.params = w.env, writeParams{st: st, table: w.plan.Table, now: w.env.Now}
		if err := st.params.times(w.plan, w.env, st.timestamp); err != nil {
			return err
		}
		for j, key := range w.keys {
			if w.reads != nil {
				st.params.before = map[string]readRows{string(key): t.kept[w.reads[j]].readRows}
			}
			if err := st.change(w.plan, key, &w.target); err != nil {
				return err
			}
		}
	}
	return nil
}

// writtenCell identifies a column of one row. clustering is empty for the static row.
type writtenCell struct {
	partitionID
	clustering string
	column     schema.ColumnID
}

// cellWriter records the statement that changes a cell. The field "extends" is true if the change only appends or prepends elements to a
// list.
type cellWriter struct {
	write   *boundWrite
	extends bool
}

// checkOverlap returns an error if two statements change the same column of a row. Both cells would have the same timestamp, so the
// greater value would win instead of the later statement. Two statements may both add elements to the same list.
func (t *transaction) checkOverlap() error {
	if len(t.writes) < 2 {
		return nil
	}
	uses := make(map[partitionID]int)
	for _, p := range t.Writes {
		uses[partitionID{p.Table.ID, string(p.Key)}]++
	}
	if len(uses) == len(t.Writes) {
		return nil
	}
	defer t.env.Memory.Rewind(t.env.Memory.Mark())
	writers := map[writtenCell]cellWriter{}
	for i := range t.writes {
		w := &t.writes[i]
		rows := sliceutil.Map(w.clusterings, func(c [][]byte) string { return string(row.AppendValues(nil, c)) })
		for _, key := range w.keys {
			at := partitionID{w.plan.Table.ID, string(key)}
			if uses[at] < 2 {
				continue
			}
			err := t.noteCells(writers, w, w.plan.Static, writtenCell{partitionID: at})
			for j := 0; j < len(rows) && err == nil; j++ {
				err = t.noteCells(writers, w, w.plan.Regular, writtenCell{partitionID: at, clustering: rows[j]})
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *transaction) noteCells(writers map[writtenCell]cellWriter, w *boundWrite, list []planner.Operation, cell writtenCell) error {
	for i := range list {
		cell.column = list[i].Column.ID
		now := cellWriter{w, list[i].Kind == planner.OpAppend || list[i].Kind == planner.OpPrepend}
		was, found := writers[cell]
		if found && was.write != w && !(was.extends && now.extends) {
			return planner.ErrWrittenTwice
		}
		if found && !was.extends {
			continue
		}
		if err := t.env.Memory.Take(2*cellBytes + len(cell.clustering)); err != nil {
			return err
		}
		// The earlier statement stays recorded as this column's writer. If the current statement has another operation on the same column,
		// that operation is checked against the earlier statement too.
		if found && was.write != w {
			now.write = was.write
		}
		writers[cell] = now
	}
	return nil
}
