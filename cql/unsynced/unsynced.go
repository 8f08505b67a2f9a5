// Package unsynced describes a write that has been applied, but must not be acknowledged before the commit log is synced.
//
// The layers that apply the write pass this description up to the CQL server, which holds the answer back. So no goroutine waits for the
// disk, and the writes that arrive together share one sync.
package unsynced

import "github.com/helenusdb/helenus/cql"

// Sync is a sync of the commit log. The writes that wait for the same sync have equal values. A call of either method starts the sync.
type Sync interface {
	// Wait returns the result of the sync.
	Wait() error
	// Then passes the result to f, and does not wait. It may call f before it returns. The function f should not block.
	Then(f func(error))
}

// Wait takes the results of a function that applies a write, and waits for the sync if there is one.
func Wait(s Sync, err error) error {
	if err != nil || s == nil {
		return err
	}
	return s.Wait()
}

// Then is like Wait, but passes the result to f.
func Then(s Sync, err error, f func(error)) {
	if err != nil || s == nil {
		f(err)
		return
	}
	s.Then(f)
}

// Write is a write that lacks only its sync. If Sync is nil, the write is complete.
type Write struct {
	Sync Sync
	// Kind and Level are reported to the client if the sync fails or is late.
	Kind  cql.WriteType
	Level cql.Consistency
	// Ended is called before the client gets its answer, with the error in that answer or nil. It must not block.
	Ended func(error)
}
