package compaction

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/fair"
)

// Refill is the handle of the work that Manager.Supersede runs. It is for one goroutine.
type Refill struct {
	m    *Manager
	job  *Job
	pace *fair.Task
}

// Read counts bytes that the work has read. It waits as compaction_throughput demands, and gives way to clients.
func (r *Refill) Read(ctx context.Context, bytes int64) error {
	if err := r.pace.Step(ctx); err != nil {
		return err
	}
	return r.m.limit.Wait(ctx, bytes)
}

// Need returns an error that wraps ErrSpace unless the disk has room for the given number of bytes.
func (r *Refill) Need(bytes int64) error {
	room, err := r.m.room(r.job.store)
	if err == nil && bytes > room {
		err = fmt.Errorf("%w of %s: about %d bytes are missing", ErrSpace, r.job.store.Schema().Name, bytes-room)
	}
	return err
}

// Supersede removes all present SSTables of a store, once the callback has durably written all that is still needed of them into new
// SSTables. That is how a classic index or a view is rebuilt. The old SSTables are claimed meanwhile, so that no compaction carries their
// content into a new one. After an error they all stay.
//
// The work is a job of the kind IndexBuild or ViewBuild. It takes no task slot, because the new SSTables must be compacted meanwhile. Calls
// for the same store run one after another.
func (m *Manager) Supersede(ctx context.Context, table schema.UUID, refill func(context.Context, *Refill) error) error {
	st, err := m.beginSuperseding(ctx, table)
	if err != nil {
		return err
	}
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		st.superseding = false
		m.changed.Broadcast()
	}()
	kind := IndexBuild
	if st.Schema().View != nil {
		kind = ViewBuild
	}
	for {
		tasks, jobs, err := m.claimPlan(table, true, func(v *Inventory, _ *Strategies) []*Task {
			return []*Task{{Kind: kind, Inputs: v.Tables, refill: refill}}
		})
		if err != nil {
			return err
		}
		end := context.AfterFunc(ctx, func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			jobs[0].stop(fmt.Errorf("%w: %w", ErrStopped, context.Cause(ctx)))
		})
		err = m.execute(jobs[0], tasks[0])
		end()
		// Begin again after another operation on the store, but let it finish first.
		if m.Notify(table); !errors.Is(err, errGaveWay) || !m.awaitOperations(ctx, st) {
			return err
		}
	}
}

// beginSuperseding waits until no other call of Supersede works on a store, and then marks the store.
func (m *Manager) beginSuperseding(ctx context.Context, table schema.UUID) (*member, error) {
	defer context.AfterFunc(ctx, m.wakeAll)()
	m.mu.Lock()
	defer m.mu.Unlock()
	for ctx.Err() == nil {
		st := m.stores[table]
		if st == nil {
			return nil, ErrUnknownStore
		}
		if !st.superseding {
			st.superseding = true
			return st, nil
		}
		m.changed.Wait()
	}
	return nil, context.Cause(ctx)
}

// awaitOperations waits until a store has no jobs except for background compactions. It returns false if ctx ends first.
func (m *Manager) awaitOperations(ctx context.Context, st *member) bool {
	for ctx.Err() == nil {
		m.mu.Lock()
		jobs := 0
		for j := range m.jobs {
			if j.store == st.Store {
				jobs++
			}
		}
		busy := st.held > 0 || jobs > st.background
		if m.mu.Unlock(); !busy {
			return true
		}
		select {
		case <-time.After(operationPoll):
		case <-ctx.Done():
		}
	}
	return false
}

// operationPoll is how often Supersede checks whether the operation to which it has given way is over.
const operationPoll = 100 * time.Millisecond

// supersede runs a task of Supersede.
func (m *Manager) supersede(ctx context.Context, job *Job, s Store, t *Task) error {
	if err := t.refill(ctx, &Refill{m, job, m.opts.Scheduler.Background()}); err != nil || len(t.Inputs) == 0 {
		return err
	}
	// An input is gone only if the table was truncated, which has removed the other inputs too.
	if err := m.exchange(job, s, t, t.Inputs, nil); !errors.Is(err, ErrGone) {
		s.Reclaim()
		return err
	}
	return nil
}
