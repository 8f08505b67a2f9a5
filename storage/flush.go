package storage

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/table"
)

// This method returns the sequence number of the last commit log record. That record and all earlier ones have been applied to memtables.
// If writes can be running, the caller must block them by holding the write gate of table.Set exclusively.
func (e *Engine) sequence() uint64 {
	if seq := e.replayed.Load(); seq != 0 {
		return seq
	}
	return e.log.LastSequence()
}

// syncLog syncs the log up to the newest record that is in a memtable.
func (e *Engine) syncLog() error {
	if e.replayed.Load() != 0 {
		return nil // replay reads only synced records
	}
	return e.log.Sync()
}

// Flush flushes the given tables, or all tables if none are given. It returns when the tables are on disk, or as soon as a table's first
// flush attempt fails. After a failure, the engine retries by itself. The error ErrUnknownTable means that some tables are unknown, and
// that all others were flushed.
func (e *Engine) Flush(ctx context.Context, tables ...schema.UUID) error {
	if e.log == nil {
		return nil
	}
	if !e.ready.Load() {
		return ErrNotReplayed
	}
	var stores []*table.Store
	if len(tables) == 0 {
		stores = slices.Collect(e.tables.All().Values())
	}
	for _, id := range tables {
		if st := e.tables.Get(id); st != nil {
			stores = append(stores, st)
		}
	}
	if err := e.tables.Flush(ctx, stores); err != nil || len(stores) >= len(tables) {
		return err
	}
	return ErrUnknownTable // the others are flushed
}

// Writes returns a number that grows with each write, import and stream. It is 0 for an in-memory engine.
func (e *Engine) Writes() uint64 {
	if e.log == nil {
		return 0
	}
	return e.log.LastSequence() + e.exchanges.Load()
}
