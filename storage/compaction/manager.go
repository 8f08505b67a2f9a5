package compaction

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/throttle"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options configure a Manager.
type Options struct {
	FS vfs.FS
	// Throughput limits how many bytes per second all tasks together read from their inputs (compaction_throughput); 0 means no limit.
	Throughput int64
	// Concurrent is the number of concurrent tasks (concurrent_compactors); 0 means 2.
	Concurrent int
	// RowMemory limits the bytes of the rows that all tasks together hold from their inputs; 0 means no limit. See Manager.stepWithin.
	RowMemory int64
	// Scheduler, unless nil, makes tasks give way to clients.
	Scheduler *fair.Scheduler
	// Writer holds the options for writing SSTables. The manager sets the fields that describe their content.
	Writer sstable.WriterOptions
	// Now is the clock; nil means the system clock.
	Now func() time.Time
	// Bootstrapping reports whether the node is still receiving the data of its token ranges; nil means never.
	Bootstrapping func() bool
	// PurgeLimit can keep tombstones for longer than gc_grace_seconds.
	PurgeLimit PurgeLimit
	// ExpiryLimit, unless nil, returns a time in Unix seconds. Compactions leave a table's data alone that have expired after that time.
	ExpiryLimit func(*schema.Table) int64
	// AllowAggressive lets tables use the option unsafe_aggressive_sstable_expiration.
	AllowAggressive bool
	// LongestTTL returns the longest TTL that a table's values have had. If LongestTTL is nil, expired data are kept for as long as
	// tombstones are.
	LongestTTL func(table schema.UUID) int32
	// Obsolete, unless nil, returns a predicate for the rows of a table that need not be kept. It returns nil if all rows must be kept.
	Obsolete func(t *schema.Table) func(key []byte, r *row.Row) bool
	// Purging, unless nil, is called before a task replaces SSTables from which it has purged something. It gets the highest write timestamp
	// of the purged tombstones and expired cells. An error stops the task.
	Purging func(t *schema.Table, timestamp int64) error
	// Salvaging, unless nil, is called before a scrub replaces a damaged SSTable. An error ends the scrub.
	Salvaging func(s Store, l Live, lost []token.Range) error
	// Damaged, unless nil, is called when a task has found an SSTable damaged. It must not block.
	Damaged func(error)
	// Room returns the space that tasks may use in a folder, and the size of its volume, in bytes; nil means FS.Space.
	Room func(dir string) (room, total int64, err error)
	// Space, unless nil, measures the free space above the threshold at which the node refuses writes. Without it, no disk is crowded.
	Space func() (Space, error)
	// NoStripes makes each disk count as Roomy (compaction_stripes: false).
	NoStripes bool
	// LeastStripe is the size in bytes up to which a part of a table is never divided on a crowded disk; 0 means 2 MiB.
	LeastStripe int64
	// Log receives messages for operators; nil means the default logger.
	Log *slog.Logger
	// Paused disables background compaction until SetAuto enables it (autocompaction_on_startup_enabled: false).
	Paused bool
	// Completed, unless nil, is called after each completed task by the goroutine that ran it.
	Completed func(Entry)
	// Replacing, unless nil, is called before a task replaces SSTables of a table. It returns a function, which is called afterwards and
	// is told whether the replacement succeeded.
	Replacing func(table schema.UUID, t *Task, removed []*Table, added []Output) (done func(replaced bool))
	// Behind, unless nil, reports a table whose compaction is behind. It is first called when the table's backlog exceeds BacklogLimit,
	// and then each time the backlog changes. When the backlog has fallen to three quarters of the limit, it is called with 0. It must not
	// block.
	Behind       func(table schema.UUID, backlog int)
	BacklogLimit int
}

// historySize is the number of completed tasks to remember.
const historySize = 512

// The manager checks all tables for work at the interval lookEvery. After a background task has failed, the manager waits for retryAfter
// before it tries that table again.
const lookEvery, retryAfter = time.Minute, 5 * time.Second

// Manager runs the compactions of all stores. Methods are safe for concurrent use, but must not be called while holding
// a lock of a store. Source: org.apache.cassandra.db.compaction.CompactionManager.
type Manager struct {
	opts  Options
	limit *throttle.Limiter
	wake  chan struct{}
	wait  sync.WaitGroup
	// stop cancels ctx, which ends all jobs and the manager's loop.
	ctx  context.Context
	stop context.CancelCauseFunc

	mu sync.Mutex // guards the rest
	// changed is signalled when a job ends or a limit changes.
	changed *sync.Cond
	stores  map[schema.UUID]*member
	due     map[schema.UUID]bool // the stores that may have work
	// behind holds the last backlog that was passed to Options.Behind for each table, unless that was 0.
	behind     map[schema.UUID]int
	jobs       map[*Job]bool
	concurrent int
	// The counter "active" is the number of task slots in use. The counter "waiting" is the number of operator commands that wait for a
	// slot. These commands get a slot before any background task does.
	active, waiting int
	// Both maps hold SSTable ids by table. The map "running" has the SSTables that jobs have claimed, and the map "damaged" has the
	// SSTables that were found to be damaged.
	running, damaged map[schema.UUID]map[string]bool
	history          []Entry
	stats            Stats
	started, closed  bool
	paused           bool   // whether new stores begin without background compaction
	turns            uint64 // number of background tasks that were started
	steps            uint64 // number of steps that have ended
	rand             *rand.Rand
	disk             diskState
	// relieved is true if the last background task came from Manager.nextRelief. It belongs to the manager's loop.
	relieved bool
}

// member is a registered store. The manager's mutex guards its fields.
type member struct {
	Store
	auto bool
	// forced is true if an operator has enabled compaction although the table's options disable it.
	forced bool
	// held counts the operations that wait for the store's jobs to end. No other job starts meanwhile.
	held int
	// schema is the table definition from which the store's compaction strategies were created.
	schema     *schema.Table
	strategies *Strategies
	// retry is a timer that is started when a task fails. Background compaction of the store pauses until the timer fires.
	retry *time.Timer
	// turn is the sequence number of the store's last background task. The store with the lowest number is served first.
	turn uint64
	// written is the total size of the outputs that the store's tasks have written, in bytes.
	written int64
	// This is the number of running background tasks.
	background int
	// This flag is true if the last background task failed or lacked disk space.
	failing bool
	backlog backlog
	// cleanups holds the store's cleanups that are under way.
	cleanups []*cleanup
	// stripped is the store's Inventory.Stripped, and superseding is true during a call of Manager.Supersede.
	stripped    map[string]Strip
	superseding bool
	// linked is the result of Store.Linked at the time "listed". It is kept up to date only while SSTables of the store may be cut.
	linked map[string]bool
	listed time.Time
}

// NewManager returns a manager without stores. Start enables background compaction, and Close stops everything.
func NewManager(o Options) *Manager {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Concurrent <= 0 {
		o.Concurrent = 2
	}
	o.Log, o.LeastStripe = cmp.Or(o.Log, slog.Default()), cmp.Or(o.LeastStripe, defaultLeastStripe)
	m := &Manager{
		opts: o, limit: throttle.New(o.Throughput), wake: make(chan struct{}, 1), stores: map[schema.UUID]*member{},
		due: map[schema.UUID]bool{}, jobs: map[*Job]bool{}, concurrent: o.Concurrent, running: map[schema.UUID]map[string]bool{},
		damaged: map[schema.UUID]map[string]bool{}, behind: map[schema.UUID]int{}, paused: o.Paused,
		rand: rand.New(rand.NewPCG(uint64(o.Now().UnixNano()), 1)),
	}
	m.changed = sync.NewCond(&m.mu)
	m.ctx, m.stop = context.WithCancelCause(context.Background())
	return m
}

// Start enables background compaction.
func (m *Manager) Start() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.started || m.closed {
		return
	}
	m.started = true
	m.wait.Go(m.loop)
	wake.Up(m.wake)
}

// Close stops all jobs and waits until they have ended.
func (m *Manager) Close() {
	m.mu.Lock()
	m.closed = true
	m.stop(fmt.Errorf("%w: the engine closes", ErrStopped))
	m.changed.Broadcast()
	m.mu.Unlock()
	wake.Up(m.wake)
	m.wait.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	for len(m.jobs) > 0 || m.waiting > 0 {
		m.changed.Wait()
	}
}

// Add registers a store. It replaces one with the same id.
func (m *Manager) Add(s Store) {
	t := s.Schema()
	m.mu.Lock()
	m.stores[t.ID], m.due[t.ID] = &member{Store: s, auto: !m.paused}, true
	m.mu.Unlock()
	wake.Up(m.wake)
}

var errDropped = fmt.Errorf("%w: the table was dropped", ErrStopped)

// Remove unregisters a dropped store. It stops the store's jobs and waits until they have ended.
func (m *Manager) Remove(table schema.UUID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.stores, table)
	delete(m.damaged, table)
	// Wake the manager's loop, so that it stops slowing the table's writes if they were being slowed.
	wake.Up(m.wake)
	m.stopJobsLocked(table, errDropped)
	delete(m.running, table)
}

// Notify tells the manager that the SSTables of a store, or its definition, have changed.
func (m *Manager) Notify(table schema.UUID) {
	m.mu.Lock()
	if st := m.stores[table]; st != nil {
		m.due[table], st.retry = true, nil
		st.forced = st.forced && !AutoCompaction(st.Schema())
	}
	m.mu.Unlock()
	wake.Up(m.wake)
}

func (m *Manager) now() time.Time { return m.opts.Now() }

// purgeTime returns the time, in Unix seconds, as of which a table's data are purged.
func (m *Manager) purgeTime(t *schema.Table) int64 {
	if m.opts.ExpiryLimit == nil {
		return m.now().Unix()
	}
	return min(m.now().Unix(), m.opts.ExpiryLimit(t))
}

// grace returns the rules that say which tombstones of the table t can be purged now.
func (m *Manager) grace(t *schema.Table) merge.Purger {
	return m.opts.PurgeLimit.Purger(t, m.purgeTime(t))
}

// Cutoff says which tombstones of a table can be purged after the given time has passed, unless a repair ends meanwhile.
func (m *Manager) Cutoff(t *schema.Table, after time.Duration) Cutoff {
	p := m.opts.PurgeLimit.Purger(t, m.now().Add(after).Unix())
	return Cutoff{p.Now, p.Latest()}
}

// lapse returns the rule by which a table's expired data may be purged by age alone, without waiting for a repair.
func (m *Manager) lapse(t *schema.Table) merge.Lapse {
	if m.opts.LongestTTL == nil {
		return merge.Lapse{}
	}
	return merge.LapseOf(t, m.purgeTime(t), m.opts.LongestTTL(t.ID))
}

// loop starts background tasks while slots are free.
func (m *Manager) loop() {
	timer := time.NewTicker(lookEvery)
	defer timer.Stop()
	for {
		m.measureDisk()
		watched := m.watched()
		for m.background() {
		}
		m.publishWanted()
		for _, table := range watched {
			m.checkBacklog(table)
		}
		select {
		case <-m.wake:
		case <-timer.C:
			m.lookAgain()
		case <-m.ctx.Done():
			return
		}
	}
}

// lookAgain makes the loop check all stores, because tombstones and time windows also become due by age alone.
func (m *Manager) lookAgain() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id := range m.stores {
		m.due[id] = true
	}
}

// background starts one background task and reports whether it did.
func (m *Manager) background() bool {
	m.mu.Lock()
	if m.closed || m.waiting > 0 || m.active >= m.concurrent {
		m.mu.Unlock()
		return false
	}
	var candidates []*member
	for id := range m.due {
		if st := m.stores[id]; st == nil || !st.auto {
			delete(m.due, id)
		} else if st.held == 0 && st.retry == nil {
			candidates = append(candidates, st)
		}
	}
	if len(m.due) == 0 {
		// Replace the empty map, because iterating over a Go map costs as much as its largest past size.
		m.due = map[schema.UUID]bool{}
	}
	// Stores take turns, so that one with many tasks does not block the others.
	slices.SortFunc(candidates, func(a, b *member) int { return cmp.Compare(a.turn, b.turn) })
	m.active++
	m.mu.Unlock()
	st, job, task := m.choose(candidates)
	m.mu.Lock()
	defer m.mu.Unlock()
	if job == nil {
		m.active--
		m.changed.Broadcast()
		return false
	}
	st.background++
	m.wait.Go(func() {
		err := m.execute(job, task)
		m.mu.Lock()
		m.active--
		st.background--
		failed := err != nil && !errors.Is(err, ErrStopped) && !errors.Is(err, ErrGone)
		if st.failing = failed || job.reduced; failed {
			st.retry = time.AfterFunc(retryAfter, func() { m.resume(st) })
		}
		m.changed.Broadcast()
		m.mu.Unlock()
		wake.Up(m.wake)
	})
	return true
}

// choose claims the next background task. It returns a nil job if there is none. On a tight disk, the strategies of the given stores take
// turns with the merges that free space.
func (m *Manager) choose(candidates []*member) (st *member, job *Job, task *Task) {
	reliefFirst := !m.relieved
	if reliefFirst {
		if st, job, task = m.nextRelief(); job != nil {
			m.relieved = true
			return st, job, task
		}
	}
	for _, st := range candidates {
		if job, task = m.next(st); job != nil {
			m.relieved = false
			return st, job, task
		}
	}
	if reliefFirst {
		return nil, nil, nil
	}
	return m.nextRelief()
}

// resume ends the pause of a store whose task has failed.
func (m *Manager) resume(st *member) {
	m.mu.Lock()
	m.due[st.Schema().ID], st.retry = true, nil
	m.mu.Unlock()
	wake.Up(m.wake)
}

// This method asks a store's strategies for the next task, and claims the task's inputs. It returns nil if there is no task.
func (m *Manager) next(st *member) (*Job, *Task) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || st.held > 0 || !st.auto || m.stores[st.Schema().ID] != st {
		return nil, nil
	}
	// Remove the store from the set of stores to check for work. Any later change of the store adds it again.
	delete(m.due, st.Schema().ID)
	if !st.compacts() {
		return nil, nil
	}
	task := m.strategiesLocked(st).Next(m.inventoryLocked(st))
	if task == nil {
		st.failing = false
		return nil, nil
	}
	m.turns++
	m.due[st.Schema().ID], st.turn = true, m.turns
	return m.claimBackgroundLocked(st, task), task
}

// claimBackgroundLocked creates the job of a background task. On a crowded disk, it reserves the task's room before the next task is chosen.
func (m *Manager) claimBackgroundLocked(st *member, t *Task) *Job {
	job := m.claimLocked(st, t)
	if t.forRoom {
		job.capacity = m.disk.crowding.Capacity
	}
	if job.trying = t.attempt; m.disk.crowding.Stage > Roomy && !t.attempt && !t.Sliced {
		job.need = onDisk(without(t.Inputs, t.Expired)) + overhead(t.Bounds, m.opts.LeastStripe)
	}
	return job
}

// strategiesLocked returns a store's strategies. It creates new ones if the options have changed.
func (m *Manager) strategiesLocked(st *member) *Strategies {
	t := st.Schema()
	if st.strategies == nil || st.schema != t && !maps.Equal(st.schema.Options.Compaction, t.Options.Compaction) {
		st.strategies = NewStrategies(t)
		m.warnOfAggressive(t)
	}
	st.schema = t
	return st.strategies
}

// inventoryLocked returns the input for a store's strategies.
func (m *Manager) inventoryLocked(st *member) *Inventory {
	moment := st.Acquire()
	defer moment.Release()
	grace := m.grace(st.Schema())
	v := &Inventory{
		Now: grace.Now, GCBefore: grace.GCBefore, HoldBelow: grace.HoldBelow, Running: m.running[st.Schema().ID], MemtableMin: moment.MemtableMin(),
		FlushBytes: st.FlushBytes(), Rand: m.rand, Lapse: m.lapse(st.Schema()), Crowding: m.crowdingLocked(st),
	}
	v.DefaultTTL, v.OfView = st.Schema().Options.DefaultTTL, st.Schema().View != nil
	v.Aggressive, v.Stripped = m.aggressive(st.Schema()), st.stripped
	if grace.Ranges != nil {
		v.MostlyBefore = min(grace.Ceiling, grace.Ranges.Median)
	}
	if m.opts.Bootstrapping != nil {
		v.Bootstrapping = m.opts.Bootstrapping()
	}
	bad := m.damaged[st.Schema().ID]
	for _, l := range moment.Tables() {
		t := l.Table
		if l.Projection == nil || bad[t.ID] || l.Reader.Suspect() {
			known := *t
			known.Suspect = true
			t = &known
		}
		v.All = append(v.All, t)
	}
	v.Tables = v.All
	return v
}

// claimLocked creates the job of a task and marks its inputs as running.
func (m *Manager) claimLocked(st *member, t *Task) *Job {
	id := st.Schema().ID
	job := &Job{id: NewID(m.now()), kind: t.Kind, store: st.Store, started: m.now(), trying: true}
	set := m.running[id]
	if set == nil {
		set = map[string]bool{}
		m.running[id] = set
	}
	for _, x := range t.Inputs {
		set[x.ID] = true
		job.tables = append(job.tables, x.ID)
	}
	m.jobs[job] = true
	return job
}

// execute runs a claimed task and then releases its inputs. It logs what operators should know.
func (m *Manager) execute(job *Job, t *Task) error {
	ctx, cancel := context.WithCancelCause(m.ctx)
	defer cancel(nil)
	m.mu.Lock()
	job.cancel = cancel
	if job.stopped != nil {
		cancel(job.stopped)
	}
	m.mu.Unlock()
	err := m.run(ctx, job, job.store, t)
	if cause := context.Cause(ctx); err != nil && cause != nil {
		err = cause
	}
	if t.attempt && errors.Is(err, ErrSpace) { // an attempt is expected to fail at times
		err = fmt.Errorf("%w: %w", ErrStopped, err)
	}
	table := job.store.Schema()
	log := m.opts.Log.With(slog.String("kind", t.Kind.String()), slog.String("keyspace", table.Keyspace), slog.String("table", table.Name))
	switch {
	case err == nil:
	case errors.Is(err, ErrStopped), errors.Is(err, ErrGone):
		log.Info("compaction stopped", slog.Any("reason", err))
	default:
		if bad := damaged(err); bad != nil {
			m.suspect(table.ID, bad.ID, err)
		}
		log.Error("compaction failed", slog.Any("error", err))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range slices.Concat(job.tables, job.outputs) {
		delete(m.running[table.ID], id)
	}
	if st := m.stores[table.ID]; st != nil {
		for _, c := range st.cleanups {
			c.follow(job)
		}
		m.due[table.ID] = true // the SSTables of the job are free again
	}
	delete(m.jobs, job)
	m.steps++ // a job that was stopped before its first step has reserved room too
	if err != nil {
		m.stats.Aborted++
	} else if job.capacity > 0 {
		m.disk.unfreed.add(onDisk(t.Inputs), job.capacity)
	}
	m.changed.Broadcast()
	return err
}

// suspect records and reports that an SSTable is damaged.
func (m *Manager) suspect(table schema.UUID, id string, why error) {
	m.MarkDamaged(table, id)
	if m.opts.Damaged != nil {
		m.opts.Damaged(why)
	}
}

// finished records a completed task.
func (m *Manager) finished(s Store, e Entry) {
	t := s.Schema()
	e.Keyspace, e.Table = t.Keyspace, t.Name
	e.At = m.now()
	m.mu.Lock()
	m.stats.Completed++
	if len(m.history) == historySize {
		m.history = slices.Delete(m.history, 0, 1)
	}
	m.history = append(m.history, e)
	m.mu.Unlock()
	if m.opts.Completed != nil {
		m.opts.Completed(e)
	}
}
