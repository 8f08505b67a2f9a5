package storage

import "context"

// ErrDrained is the error of writes after Drain.
var ErrDrained = overloaded("the node was drained: it accepts no writes until it is restarted")

// notTaking returns the reason why writes are refused.
func (e *Engine) notTaking() error {
	if e.ready.Load() {
		return ErrDrained
	}
	return ErrNotReplayed
}

// Drain leaves nothing for the next start to replay. It stops writes and compactions, flushes all tables, and then archives and releases
// the commit log. Reads still work. If Drain fails or is cancelled, the log keeps the writes that were not flushed, and Drain can be
// called again. Source: org.apache.cassandra.service.StorageService.drain.
func (e *Engine) Drain(ctx context.Context) error {
	if !e.ready.Load() {
		return ErrNotReplayed
	}
	e.taking.Store(false)
	if e.log == nil {
		return nil
	}
	// A compaction that cannot write the manifest keeps trying until the engine closes, so the wait must end with the context.
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		e.tables.AwaitWrites()
		e.compactions.Close()
	}()
	select {
	case <-stopped:
	case <-ctx.Done():
		return ctx.Err()
	}
	for e.dirty() {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := e.Flush(ctx); err != nil {
			return err
		}
	}
	e.bg.Report(e.runs.NoteFlushed(), "record of the drain")
	e.counterIDs.Stop(e.log.LastSequence())
	e.saver.SaveAll()
	e.bg.Report(e.notices.Save(e.log.LastSequence()), "checkpoint of the change feeds")
	if e.archiver != nil {
		e.archiver.CatchUp(ctx, true)
	}
	// A log without records is in nobody's way if its volume is hidden, and comes back later.
	e.bg.Report(e.log.Roll(), "closing of the commit log's last segment")
	if e.archiver != nil {
		e.archiver.CatchUp(ctx, false)
	}
	return e.releaseLog()
}

// This method reports whether a memtable holds a write that is not on disk. Entries of an index under construction do not count, because
// the next start rebuilds that index.
func (e *Engine) dirty() bool {
	for st := range e.tables.All().Values() {
		if v := st.Current(); !v.Mem.Clean() || len(v.Frozen) > 0 {
			return true
		}
	}
	return false
}
