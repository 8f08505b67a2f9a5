package build

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/table"
)

// indexJob is the build of one SSTable's index file.
type indexJob struct {
	*Indexer
	file      *table.File
	how       updating
	info      compaction.Info
	completed atomic.Int64
	// These fields record the table's state when the job began: how often it had been truncated, and how many indexes it had.
	truncations int64
	indexes     int
}

func (ix *Indexer) begin(f *table.File, total int64, unit string, how updating) *indexJob {
	t, now := f.Store().Schema(), time.Now()
	j := &indexJob{Indexer: ix, file: f, how: how, truncations: f.Store().Truncations(), info: compaction.Info{
		ID: compaction.NewID(now), Kind: compaction.IndexBuild, Keyspace: t.Keyspace, Table: t.Name, Total: total, Unit: unit, Started: now,
		Tables: []string{f.Descriptor().String()}, Directory: f.Dir(),
	}}
	j.indexes = max(len(f.Store().Current().Attached), 1)
	ix.mu.Lock()
	defer ix.mu.Unlock()
	ix.running = append(ix.running, j)
	return j
}

func (j *indexJob) end() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.running = slices.DeleteFunc(j.running, func(x *indexJob) bool { return x == j })
}

// step notes progress, and returns an error if the work should end.
func (j *indexJob) step(n int) error {
	j.completed.Add(int64(n))
	st := j.file.Store()
	switch {
	case j.bg.Stopped(), j.file.Obsolete(), j.tables.Get(st.ID) != st, st.Truncations() != j.truncations:
		return errObsolete
	case len(st.Current().Attached) < j.indexes: // an index was dropped, so a new job will follow
		return errObsolete
	case j.how.stop != nil:
		return j.how.stop()
	}
	return nil
}

// awaitTurn waits until no other graph is being built, and takes the semaphore Indexer.graphing. The caller must release it.
func (j *indexJob) awaitTurn() error {
	for {
		select {
		case j.graphing <- struct{}{}:
			return nil
		case <-time.After(50 * time.Millisecond):
			if err := j.step(0); err != nil {
				return err
			}
		}
	}
}

// Running describes the running index builds in the form that is used for compactions.
func (ix *Indexer) Running() (list []compaction.Info) {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	for _, j := range ix.running {
		info := j.info
		info.Completed = min(j.completed.Load(), info.Total)
		list = append(list, info)
	}
	return list
}

// This type holds the options of Indexer.update, which brings an SSTable's index file in line with the table's indexes.
type updating struct {
	graphs bool // also build the graphs
	anew   bool // copy nothing from the previous index file
	// This callback, unless nil, is polled during the work. If it returns an error, the work ends with that error.
	stop func() error
}

// errObsolete ends the work on a file that nobody will read.
var errObsolete = errors.New("the index file is no longer needed")
