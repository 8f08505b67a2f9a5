package compaction

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// A merge holds the largest row so far of each input, so its memory grows with its width, which is the number of its inputs. No statistic
// of an SSTable gives the size of its largest row: a large partition usually consists of small rows. So a merge begins at its full width,
// and is charged for each large row before it reads that row. Only a merge whose charge is refused is repeated in narrower steps.

// leastWidth is the number of inputs that a merge may have whatever the size of their rows, because a table must be able to shrink.
const leastWidth = 2

// tooWide is the error of a step whose rows have exceeded its share of Options.RowMemory. It lists the SSTables that the step was reading.
type tooWide struct{ inputs []*Table }

func (e tooWide) Error() string {
	return fmt.Sprintf("the rows of %d SSTables do not fit into the memory of one compaction", len(e.inputs))
}

// rowAccount returns the account that a merge of the given width is charged to.
func (m *Manager) rowAccount(width int) ram.Account {
	if m.opts.RowMemory == 0 || width <= leastWidth {
		return ram.Account{}
	}
	return new(ram.Ledger).Open(ram.NewPool(m.opts.RowMemory / int64(max(m.Concurrent(), 1))))
}

// stepWithin has the result of Manager.step, but keeps within Options.RowMemory. If the task is too wide, its smallest inputs are first
// merged with each other. These steps purge nothing, so the last step sees all tombstones together with the data that they hide. After an
// error, the finished steps remain.
func (m *Manager) stepWithin(ctx context.Context, job *Job, s Store, t *Task, entry *Entry) (*output, error) {
	for width := len(t.Inputs); ; {
		next, done := t, Entry{Merged: map[int]int64{}}
		if read := without(t.Inputs, t.Expired); len(read) > width {
			slices.SortFunc(read, bySize)
			// The output goes to level 0, which is the only level that allows overlaps.
			next = &Task{Kind: t.Kind, Inputs: read[:min(width, len(read)-width+1)], NoPurge: true}
		}
		out, err := m.step(ctx, job, s, next, &done)
		if wide, ok := errors.AsType[tooWide](err); ok {
			job.total.Store(0)
			job.completed.Store(0)
			if width = max(len(wide.inputs)/2, leastWidth); next == t {
				t = t.reading(wide.inputs)
			}
			continue
		}
		if err != nil {
			return nil, err
		}
		entry.add(done, next == t)
		if next == t {
			return out, nil
		}
		s.Reclaim()
		written := sliceutil.Filter(tablesOf(s), func(x *Table) bool {
			return slices.ContainsFunc(out.done, func(w written) bool { return w.Descriptor.String() == x.ID })
		})
		t = t.reading(append(without(without(t.Inputs, t.Expired), next.Inputs), written...))
	}
}

// reading returns a copy of the task that reads the given SSTables. The task's other expired inputs are still dropped unread.
func (t *Task) reading(tables []*Table) *Task {
	c := *t
	c.Expired = without(t.Expired, tables)
	c.Inputs = slices.Concat(tables, c.Expired)
	return &c
}

// add adds a step to the history entry of its task. Unless the step is the last, the task reads the step's outputs again, so they count
// neither as inputs nor as outputs.
func (e *Entry) add(step Entry, last bool) {
	e.BytesIn, e.Inputs = e.BytesIn+step.BytesIn, e.Inputs+step.Inputs
	if !last {
		e.BytesIn, e.Inputs = e.BytesIn-step.BytesOut, e.Inputs-step.Outputs
		return
	}
	e.BytesOut, e.Outputs = e.BytesOut+step.BytesOut, e.Outputs+step.Outputs
	for holders, partitions := range step.Merged {
		e.Merged[holders] += partitions
	}
}
