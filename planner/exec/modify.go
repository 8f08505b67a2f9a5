package exec

import (
	"context"
	"encoding/binary"
	"sync"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
)

// Modifier executes the plans that modify data. Each node has one. It is safe for concurrent use.
type Modifier struct {
	w        Writer
	unsynced UnsyncedWriter // nil unless w is one
	limits   BatchLimits
	states   sync.Pool // pools *writeState
	sizes    [cql.CounterBatch + 1]latency.Histogram
}

// NewModifier returns a Modifier that writes to w.
func NewModifier(w Writer, limits BatchLimits, overflow OverflowPolicy) *Modifier {
	m := &Modifier{w: w, limits: limits}
	m.unsynced, _ = w.(UnsyncedWriter)
	author := sync.OnceValue(func() uint32 { return authorOf(w) })
	m.states.New = func() any { return &writeState{w: w, overflow: overflow, author: author} }
	return m
}

// Modify executes an INSERT, UPDATE or DELETE. Only a conditional one returns rows. Source:
// org.apache.cassandra.cql3.statements.ModificationStatement.execute.
func (m *Modifier) Modify(
	ctx context.Context, p *planner.ModificationPlan, env *planner.Env, o *Options, sink Sink,
) (Result, error) {
	if p.Refusal != nil || p.Forgets {
		return Result{Forget: p.Forgets}, p.Refusal
	}
	// A single statement reports an invalid timestamp before other errors. In a batch, this check comes later.
	if _, err := timestampOf(p.Timestamp, env, 0); err != nil {
		return Result{}, err
	}
	if err := env.Guard.Levels(guardrail.WriteLevels, o.Consistency, o.Serial); err != nil {
		return Result{}, err
	}
	if p.If.Any() {
		return m.conditional(ctx, p, env, o, sink)
	}
	if p.Table.Transactional() {
		return m.plainTransaction(ctx, p, env, o)
	}
	if p.JSON != nil {
		bound, err := p.JSON.Bind(env)
		if err != nil {
			return Result{}, err
		}
		env = bound
	}
	if err := checkWriteLevel(p.Table, o.Consistency); err != nil {
		return Result{}, err
	}
	st := m.states.Get().(*writeState)
	defer m.release(st)
	st.beginPlain(ctx, env, o)
	if err := st.guardTimestamp(p, o.HasTimestamp); err != nil {
		return Result{}, err
	}
	if err := st.statement(p); err != nil {
		return Result{}, err
	}
	ms := st.mutations()
	if len(ms) == 0 {
		return Result{}, nil
	}
	return Result{Warnings: st.warnings}, m.write(ctx, st, ms, writeType(p.Table, len(ms)), o)
}

// beginPlain begins a write without conditions. Its default timestamp is the one that the client has sent, or else the node's.
func (st *writeState) beginPlain(ctx context.Context, env *planner.Env, o *Options) {
	st.begin(ctx, env, o.Consistency, o.Timestamp)
	st.mirrorTo(o.Mirror)
	if st.arrived, st.stamp = o.Now, o.NodeTimestamp; !o.HasTimestamp {
		st.timestamp = st.nodeTimestamp()
	}
}

// nodeTimestamp returns the node's timestamp for a plain write.
func (st *writeState) nodeTimestamp() int64 {
	if st.stamp == 0 {
		st.stamp = st.w.Timestamp(st.arrived)
	}
	return st.stamp
}

func (m *Modifier) release(st *writeState) {
	st.end()
	m.states.Put(st)
}

// writeType returns the write type to report if n mutations fail.
func writeType(t *schema.Table, n int) cql.WriteType {
	switch {
	case t.Counter:
		return cql.WriteCounter
	case n > 1:
		return cql.WriteUnloggedBatch
	}
	return cql.WriteSimple
}

// checkWriteLevel returns an error for consistency levels that a non-conditional write cannot have. Source:
// ConsistencyLevel.validateForWrite, validateCounterForWrite.
func checkWriteLevel(t *schema.Table, cl cql.Consistency) error {
	switch {
	case t.Counter && cl == cql.Any:
		return cql.Invalidf("Consistency level ANY is not yet supported for counter table %s", t.Name)
	case t.Counter && cl.IsSerial():
		return cql.Invalidf("Counter operations are inherently non-serializable")
	case cl.IsSerial():
		return cql.Invalidf("You must use conditional updates for serializable writes")
	}
	return nil
}

// writeState holds the working memory for executing a modification. Values of this type are pooled. When an execution ends, the writeState
// drops its references to other objects, so that the pool does not keep them alive. Only references to tables remain.
type writeState struct {
	w        Writer
	overflow OverflowPolicy
	// author returns the number that marks the list elements of this node.
	author func() uint32
	// warnings go to the client. The caller keeps the slice, so it is not reused.
	warnings []string
	ctx      context.Context
	env      *planner.Env
	level    cql.Consistency
	// timestamp is the default timestamp of the request in microseconds.
	timestamp int64
	// arrived and stamp are Options.Now and Options.NodeTimestamp of a plain write.
	arrived, stamp int64
	// conditional is true if the request's default timestamp comes from a Paxos ballot or from a transaction.
	conditional bool
	// This field counts the list elements that the write has added. listPath uses the count to keep the elements in order.
	elements uint32
	// transaction says that the writes belong to a BEGIN TRANSACTION statement, or are conditional writes on a transactional table.
	transaction bool
	params      writeParams
	parts       []*partition // in the order of first use; elements beyond len are kept for reuse
	ms          []request.Mutation
	keys        [][]byte
	key         []byte
	row         [][]byte
	rows        [][][]byte
	fields      [2]byte
	index       map[partitionID]*partition
	// This field is the part of the request's memory account that covers the mutations, and the rows that were read before the write.
	built ram.Tab
	// The flag "mirrored" is true during a live migration. The changes are then also recorded as statements, to be sent to the origin
	// cluster. The flag "blind" is true while this cluster's rows may still be incomplete. Everything that depends on stored rows is then
	// left to the origin.
	mirrored, blind bool
	statements      []Statement
}

// partition collects the changes to one partition while the mutation is being built.
type partition struct {
	table *schema.Table
	b     request.Builder
}

// A writeState that returns to the pool keeps buffers for at most maxPooledParts partitions, and for a key of at most maxPooledKey bytes.
const (
	maxPooledParts = 16
	maxPooledKey   = 4 << 10
)

func (st *writeState) begin(ctx context.Context, env *planner.Env, cl cql.Consistency, timestamp int64) {
	st.ctx, st.env, st.level, st.timestamp = ctx, env, cl, timestamp
	st.conditional, st.transaction, st.elements = false, false, 0
	st.built = env.Memory.Account().Tab()
}

// This method discards the changes collected so far, and begins a new attempt. The writes of that attempt use the given ballot as their
// timestamp.
func (st *writeState) again(env *planner.Env, ballot int64) {
	ctx, level := st.ctx, st.level
	st.end()
	st.begin(ctx, env, level, ballot)
	st.conditional = true
}

// These constants estimate the memory of a mutation. A partition, a row and a cell each take a fixed number of bytes besides their keys
// and values. Keys and values are counted byteCopies times. One copy is in the mutation's builder, and another is in the commit log record
// or the message to the replicas.
const (
	partitionBytes, rowBytes, cellBytes = 640, 32, 112
	byteCopies                          = 2
)

// chargeValues charges the memory account for n bytes of overhead, and for the copies that a mutation holds of the given values.
func (st *writeState) chargeValues(n int, values ...[]byte) error {
	for _, v := range values {
		n += byteCopies * len(v)
	}
	return st.built.Take(n)
}

func (st *writeState) end() {
	st.ctx, st.env, st.warnings, st.statements = nil, nil, nil, nil
	if cap(st.parts) > maxPooledParts || cap(st.keys) > maxPooledParts || st.built.Mark() > maxPooled {
		st.parts, st.ms, st.keys = nil, nil, nil
	}
	st.built.Close()
	st.built = ram.Tab{}
	clear(st.keys[:cap(st.keys)])
	clear(st.row)
	clear(st.rows)
	st.ms, st.keys, st.row, st.rows = st.ms[:0], st.keys[:0], st.row[:0], st.rows[:0]
	st.parts = st.parts[:0]
	if cap(st.key) > maxPooledKey {
		st.key = nil
	}
	st.params, st.index = writeParams{}, nil
}

// mutations returns one mutation for each changed partition. The first call completes the mutations, and later calls return the same ones.
// The mutations share memory with the builders in st.
func (st *writeState) mutations() []request.Mutation {
	if len(st.ms) > 0 {
		return st.ms
	}
	for _, p := range st.parts {
		st.ms = append(st.ms, p.b.Borrow())
	}
	return st.ms
}

// partition returns the collected changes to the partition of t that has the given key. It creates the entry if there is none.
func (st *writeState) partition(t *schema.Table, key []byte) *partition {
	if len(st.parts) > maxPooledParts {
		return st.indexed(t, key)
	}
	for _, p := range st.parts {
		if p.table.ID == t.ID && string(p.b.Key()) == string(key) {
			return p
		}
	}
	return st.newPartition(t, key)
}

// partitionID identifies a partition in a map.
type partitionID struct {
	table schema.UUID
	key   string
}

// This method returns the collected changes to a partition, and creates the entry if there is none. It looks the partition up in a map,
// and is used when there are too many partitions for a linear search.
func (st *writeState) indexed(t *schema.Table, key []byte) *partition {
	if len(st.index) == 0 {
		st.index = make(map[partitionID]*partition)
		for _, p := range st.parts {
			st.index[partitionID{p.table.ID, string(p.b.Key())}] = p
		}
	}
	p := st.index[partitionID{t.ID, string(key)}]
	if p == nil {
		p = st.newPartition(t, key)
		st.index[partitionID{t.ID, string(key)}] = p
	}
	return p
}

func (st *writeState) newPartition(t *schema.Table, key []byte) *partition {
	n := len(st.parts)
	if n < cap(st.parts) && st.parts[:n+1][n] != nil {
		st.parts = st.parts[:n+1]
	} else {
		st.parts = append(st.parts, &partition{})
	}
	p := st.parts[n]
	p.table = t
	p.b.ResetValidating(t, key, st.env.Partitioner.Token(key))
	return p
}

// statement adds the changes of a statement to st. The changes get the default timestamp, unless the statement has a USING TIMESTAMP clause.
func (st *writeState) statement(p *planner.ModificationPlan) error {
	keys, err := st.partitionKeys(p)
	if err != nil {
		return err
	}
	t := target{plan: p}
	if err := st.target(&t); err != nil || t.none {
		return err
	}
	st.params = writeParams{st: st, table: p.Table, now: st.env.Now}
	if p.NeedsRead() && !st.blind {
		if err := st.readBefore(p, keys, &t); err != nil {
			return err
		}
	}
	if err := st.params.times(p, st.env, st.timestamp); err != nil {
		return err
	}
	for _, key := range keys {
		if err := st.change(p, key, &t); err != nil {
			return err
		}
	}
	return nil
}

// maxKeyLength is the maximum length of a partition key and of a row's clustering, in bytes.
const maxKeyLength = 1<<16 - 1

func keyTooLong(n int) error {
	return cql.Invalidf("Key length of %d is longer than maximum of %d", n, maxKeyLength)
}

// partitionKeys evaluates the partition keys, which are valid until the next call.
func (st *writeState) partitionKeys(p *planner.ModificationPlan) ([][]byte, error) {
	st.keys = st.keys[:0]
	var err error
	if p.Key == nil {
		if st.keys, err = p.Where.AppendKeys(st.keys, st.env); err == nil {
			err = planner.CheckKeys(st.keys)
		}
		return st.keys, err
	}
	raw := 0
	for i, term := range p.Key {
		v, err := keyValue(term, p.Table.PartitionKey[i], st.env)
		if err != nil {
			return nil, err
		}
		st.keys = append(st.keys, v)
		raw += len(v)
	}
	if raw > maxKeyLength {
		return nil, keyTooLong(raw)
	}
	if len(p.Key) > 1 {
		st.key = st.key[:0]
		for _, v := range st.keys {
			st.key = binary.BigEndian.AppendUint16(st.key, uint16(len(v)))
			st.key = append(append(st.key, v...), 0)
		}
		st.keys = append(st.keys[:0], st.key)
	}
	switch key := st.keys[0]; {
	case len(key) == 0:
		return nil, cql.Invalidf("Key may not be empty")
	case len(key) > maxKeyLength:
		return nil, keyTooLong(len(key))
	}
	return st.keys, nil
}

// keyValue evaluates the value of a primary key column.
func keyValue(term planner.Term, c *schema.Column, env *planner.Env) ([]byte, error) {
	v, unset, err := term.Eval(env)
	switch {
	case err != nil:
		return nil, err
	case unset:
		return nil, cql.Invalidf("Invalid unset value for column %s", c.Name)
	case v == nil:
		return nil, cql.Invalidf("Invalid null value in condition for column %s", c.Name)
	}
	return v, nil
}
