package report

import (
	"path"

	"github.com/helenusdb/helenus/cluster/operations/checkup"
)

// blockers returns the SSTables that keep the expired SSTables of time-window tables from being dropped.
func (rep *Reporter) blockers() (found []checkup.Blocker) {
	m := rep.opts.Engine.Compactions()
	if m == nil {
		return nil
	}
	for _, t := range rep.opts.Engine.Tables() {
		if b, ok := m.Blocker(t.ID); ok {
			found = append(found, checkup.Blocker{Keyspace: t.Keyspace, Table: t.Name, File: path.Join(b.Dir, b.ID+"-Data.db"), Blocked: b.Blocked, Bytes: b.Bytes})
		}
	}
	return found
}
