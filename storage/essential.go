package storage

import (
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/storage/request"
)

// overridesFullDisk reports whether a write is accepted in spite of an error, as Options.Essential says.
func (env *environment) overridesFullDisk(err error, ms []request.Mutation) bool {
	return errors.Is(err, errDiskFull) && len(ms) == 1 && ms[0].Table.ID == env.opts.Essential
}

// flushUnlogged flushes the essential table if it has writes for which the log had no room.
func (e *Engine) flushUnlogged() error {
	st := e.store(e.opts.Essential)
	if st == nil {
		return nil
	}
	unlogged := func(m *flushable) bool { return m.unlogged.Load() }
	if v := st.state.Load(); !unlogged(v.mem) && !slices.ContainsFunc(v.frozen, unlogged) {
		return nil
	}
	return e.flushStores(context.Background(), []*store{st})
}
