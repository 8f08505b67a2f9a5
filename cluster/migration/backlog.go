package migration

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/internal/backoff"
)

// backlog is a set of tasks that clients' requests leave to the background. The zero value is empty, and is safe for concurrent use.
type backlog[T comparable] struct {
	mu    sync.Mutex // guards tasks
	tasks map[T]bool
}

// maxBacklog limits the memory of a backlog while its tasks fail, for example because a replica is down.
const maxBacklog = 1 << 16

// add returns false if the backlog has no room for the task.
func (b *backlog[T]) add(task T) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.tasks == nil {
		b.tasks = map[T]bool{}
	}
	if len(b.tasks) < maxBacklog {
		b.tasks[task] = true
	}
	return b.tasks[task]
}

func (b *backlog[T]) clear() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.tasks = nil
}

// work calls f for each task, and stops at the first error. A task stays listed until f has reported it done, so that a concurrent call
// cannot return while the task is unfinished.
func (b *backlog[T]) work(ctx context.Context, f func(context.Context, T) (done bool, err error)) error {
	b.mu.Lock()
	tasks := slices.Collect(maps.Keys(b.tasks))
	b.mu.Unlock()
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(reconcilers)
	for _, task := range tasks {
		g.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			done, err := f(ctx, task)
			if done && err == nil {
				b.mu.Lock()
				defer b.mu.Unlock()
				delete(b.tasks, task)
			}
			return err
		})
	}
	return g.Wait()
}

// watchBacklogs works the backlogs off until ctx ends. It checks a conditional write once the writes beside it have had time to arrive.
func (r *run) watchBacklogs(ctx context.Context) {
	for backoff.Sleep(ctx, restTime) == nil {
		// After an error the tasks stay listed, and the switch reports the error.
		_ = r.workBacklogs(ctx, lateAfter)
	}
}

// workBacklogs commits the pending flaws, and checks the conditional writes that have at least the given age.
func (r *run) workBacklogs(ctx context.Context, age time.Duration) error {
	return cmp.Or(
		r.tellLatecomers(ctx),
		r.pendingFlaws.work(ctx, func(ctx context.Context, f pendingFlaw) (bool, error) { return true, r.noteFlaws(ctx, f.table, f.flaw) }),
		r.windows.work(ctx, func(ctx context.Context, w *window) (bool, error) {
			if time.Since(w.ended) < age {
				return false, nil
			}
			// A switch checks young windows too, but it may fail, and then further writes can arrive.
			return time.Since(w.ended) >= lateAfter, r.checkWindow(ctx, w)
		}))
}
