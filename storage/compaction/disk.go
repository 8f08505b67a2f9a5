package compaction

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/wake"
)

// Space describes the free space of the data directories together, in bytes.
type Space struct {
	// Spare is how much more can be written before the node refuses writes. It is negative on a full disk.
	Spare int64
	// Loan is how far unfinished outputs may exceed Spare without making the node refuse writes. Only cuts and the short steps on a
	// crowded disk use it, so that they still fit when a burst of writes has taken their room.
	Loan int64
	// Unflushed is the space that the memtables and the commit log take from Spare, and that a flush gives back.
	Unflushed int64
	// Transient is the space that replaced SSTables take until their last reader has ended, and index files while they are written.
	Transient int64
	// Total is the size of the volumes.
	Total int64
	// Refusing is true while the node refuses writes for lack of space.
	Refusing bool
}

// relistAfter is the time for which the list of a table's linked SSTables is used.
const relistAfter = 2 * time.Second

// diskState is what the manager knows about the disk.
type diskState struct {
	// crowding is the result of the last measurement. The manager's mutex guards it and unfreed.
	crowding Crowding
	unfreed  unfreed
	// The disk is measured again when Space.Spare falls below measureBelow, because the next flush may come too late for a cut.
	measureBelow atomic.Int64
	// unfinished is the size of the outputs of all running steps, in bytes.
	unfinished atomic.Int64
	// wanted is the room in bytes that writes must leave to compaction, or 0 if compaction has no use for it. slowZone is Crowding.slowZone.
	wanted, slowZone atomic.Int64
}

// Stage returns the stage of the disk, and whether cuts and merges for space have stopped because they free nothing.
func (m *Manager) Stage() (stage Stage, unfreed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.disk.crowding.Stage, m.disk.crowding.Unfreed
}

// UnfinishedDuring calls a function that measures the disk, and returns the bytes that the outputs of the running tasks took meanwhile. A
// step that ends during the call still counts, because the measurement may have seen both its inputs and its outputs.
func (m *Manager) UnfinishedDuring(measure func()) int64 {
	before := m.disk.unfinished.Load()
	measure()
	return max(before, m.disk.unfinished.Load())
}

// Squeeze says how close the writes are to taking the room that compaction needs on a crowded disk. The result is 0 while they are far
// from it, and 1 when they have reached it. The argument is Space.Spare plus the unfinished outputs. Squeeze does not block.
func (m *Manager) Squeeze(spare int64) float64 {
	if spare < m.disk.measureBelow.Load() {
		m.disk.measureBelow.Store(math.MinInt64)
		wake.Up(m.wake)
	}
	wanted, within := m.disk.wanted.Load(), m.disk.slowZone.Load()
	if wanted == 0 {
		return 0
	}
	return min(max(1-float64(spare-wanted)/float64(max(within, 1)), 0), 1)
}

// measureDisk finds out how crowded the disk is. If the free space is unknown, the last result stays.
func (m *Manager) measureDisk() {
	if m.opts.Space == nil || m.opts.NoStripes {
		return
	}
	m.mu.Lock()
	stores, was, steps := slices.Collect(maps.Values(m.stores)), m.disk.crowding.Stage, m.steps
	m.mu.Unlock()
	c, err := m.crowdingOf(stores, was)
	if err != nil {
		return
	}
	for _, st := range stores {
		if c.Stage > Capped {
			m.listLinked(st)
		} else if c.Stage == Capped && st.Size() > c.Largest { // one of its SSTables may be about to stop fitting
			m.listLinked(st)
			m.mu.Lock()
			m.due[st.Schema().ID] = true
			m.mu.Unlock()
		}
	}
	m.setCrowding(c, steps)
}

// crowdingOf measures the disk that the given stores share. The parameter "was" is its previous stage.
func (m *Manager) crowdingOf(stores []*member, was Stage) (Crowding, error) {
	stored := sliceutil.Sum(stores, (*member).Size)
	if stored < m.opts.LeastStripe { // a node whose SSTables would all fit into one stripe has nothing to gain
		return Crowding{}, nil
	}
	space, unfinished, err := m.measure()
	if err != nil {
		return Crowding{}, err
	}
	spare := space.Spare + unfinished
	c := Crowding{Capacity: stored + max(spare+space.Unflushed, 0), Transient: space.Transient, LeastStripe: m.opts.LeastStripe}
	c.Full = space.full(unfinished)
	c.setStage(was, stored, spare)
	if m.disk.measureBelow.Store(spare - c.slack()); c.Stage == Roomy {
		return Crowding{}, nil
	}
	if !c.Full {
		c.Loan = space.Loan + min(space.Spare, 0)
	}
	largest := slices.MaxFunc(stores, func(a, b *member) int { return cmp.Compare(a.Size(), b.Size()) })
	_, volume, err := m.opts.FS.Space(largest.Dir())
	if err == nil {
		c.Room, err = m.room(largest)
	}
	c.LaterRoom = c.Room + unfinished
	c.setSizes(max(int64(math.Round(float64(space.Total)/float64(max(volume, 1)))), 1))
	return c, err
}

// measure returns the free space, and the size of the unfinished outputs that the measurement may have seen.
func (m *Manager) measure() (s Space, unfinished int64, err error) {
	unfinished = m.UnfinishedDuring(func() { s, err = m.opts.Space() })
	return s, unfinished, err
}

// full reports whether the node refuses writes for lack of space, or would do so even without the given bytes of unfinished outputs.
func (s Space) full(unfinished int64) bool { return s.Refusing || s.Spare+unfinished < 0 }

// listLinked brings the list of a store's linked SSTables up to date, unless the store is too small to matter.
func (m *Manager) listLinked(st *member) {
	m.mu.Lock()
	fresh := time.Since(st.listed) < relistAfter
	m.mu.Unlock()
	if fresh || st.Size() < m.opts.LeastStripe/gainPart {
		return
	}
	linked := st.Linked()
	m.mu.Lock()
	defer m.mu.Unlock()
	st.linked, st.listed = linked, time.Now()
}

var errCrowded = fmt.Errorf("%w, because the disk has become crowded", ErrStopped)

// setCrowding records the result of a measurement, and lets the strategies look for a task that has become due. The parameter
// "steps" is Manager.steps from before the measurement.
func (m *Manager) setCrowding(c Crowding, steps uint64) {
	m.mu.Lock()
	old := m.disk.crowding
	// Other files may have taken the space just when a rewrite ended, so a disk that becomes full gets another try.
	if c.Stage == Roomy || c.Full && !old.Full {
		m.disk.unfreed = unfreed{}
	}
	// The end of a step distorts a measurement, which may then count its outputs twice.
	if c.Unfreed = old.Unfreed && m.disk.unfreed.replaced > 0; m.steps == steps {
		c.Unfreed = m.disk.unfreed.check(c.Capacity)
	}
	m.disk.crowding = c
	for j := range m.jobs {
		if len(j.removed) == 0 {
			j.capacity = min(j.capacity, c.Capacity)
		}
		// By the time that a large merge ends, there may be no room left to cut its output.
		if old.Stage == Roomy && c.Stage > Roomy && !j.trying && j.need > c.Largest && c.large(j.need) {
			j.stop(errCrowded)
		}
	}
	m.mu.Unlock()
	if c.Stage != old.Stage || c.Full != old.Full || c.Unfreed != old.Unfreed || c.LaterRoom > old.LaterRoom+c.SmallStripe/gainPart {
		m.lookAgain()
	}
	if old.Stage < Striped && c.Stage >= Striped {
		m.opts.Log.Info("The disk is crowded, so large tables are now compacted in small parts of the token range", slog.Int64("capacity_bytes", c.Capacity))
	} else if old.Stage >= Striped && c.Stage < Striped {
		m.opts.Log.Info("The disk is no longer crowded. nodetool compact joins the parts of a table again")
	}
	if c.Unfreed && !old.Unfreed {
		m.opts.Log.Warn("Compaction frees no disk space, so the node has stopped rewriting SSTables for room. Remove any snapshot of the file system")
	}
}

// crowdingLocked describes the disk to the strategies of a store.
func (m *Manager) crowdingLocked(st *member) Crowding {
	c := m.disk.crowding
	c.Linked = st.linked
	if promised, any := m.promisedLocked(nil); any {
		c.Room -= promised + c.slack() + c.Loan // the loan is for a task that could not start even alone
	}
	return c
}

// publishWanted tells Squeeze how much room the running and waiting background tasks need. Only the manager's loop calls it.
func (m *Manager) publishWanted() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.disk.crowding.Stage == Roomy {
		m.disk.wanted.Store(0)
		return
	}
	r, _ := m.reliefLocked()
	var running int64 // these steps need their room at the same time
	for j := range m.jobs {
		if !j.trying {
			running += j.need
		}
	}
	if r.need = max(r.need, running); !r.due && running == 0 {
		r.need = 0
	}
	// A large SSTable that misses its cut may never fit again. Only a store whose compaction is at work counts, so this wait has an end.
	for _, st := range m.stores {
		if st.background > 0 {
			s, v := m.strategiesLocked(st), m.inventoryLocked(st)
			r.need = max(r.need, s.roomForCuts(divide(v, s.o), v))
		}
	}
	m.disk.slowZone.Store(m.disk.crowding.slowZone())
	m.disk.wanted.Store(r.need)
}
