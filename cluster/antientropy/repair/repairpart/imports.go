package repairpart

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/wake"
)

// ImportRepairs runs the repair that a table needs after an import of SSTables, if the table has materialized views. Every replica of the
// table derives view rows from its own data. So a stale replica produces stale view rows, and only a repair of that replica removes them.
// The need for the repair is stored on disk (see package tableevents), so it survives failures and restarts.
type ImportRepairs struct {
	repairs *Service
	failed  chan struct{} // wakes run
}

// NewImportRepairs returns an ImportRepairs that retries nothing until Run is called.
func NewImportRepairs(rs *Service) *ImportRepairs {
	return &ImportRepairs{repairs: rs, failed: make(chan struct{}, 1)}
}

// Now repairs a table at once, if an import has made that necessary. If the repair fails, the result is a warning for the
// operator, and ImportRepairs.run retries in the background.
func (ir *ImportRepairs) Now(t *schema.Table) (warning string) {
	err := ir.repair(t)
	if err == nil {
		return ""
	}
	wake.Up(ir.failed)
	return fmt.Sprintf("The views of %s.%s may show outdated rows until the table is repaired. That failed: %v. The node tries again until it succeeds",
		t.Keyspace, t.Name, err)
}

func (ir *ImportRepairs) repair(t *schema.Table) error {
	rs := ir.repairs
	known := rs.opts.Events.Records()
	brought := known.Millis(tableevents.Imported, t.ID)
	if len(t.Views) == 0 || !rs.opts.Cluster.HasPeers() || brought <= known.Millis(tableevents.ImportRepaired, t.ID) {
		return nil
	}
	if err := rs.repairTable(t); err != nil {
		return err
	}
	return rs.opts.Events.Note(tableevents.ImportRepaired, brought, t.ID)
}

// Run retries the repairs that imports have made necessary, if those repairs failed or were interrupted by a restart. It runs until the
// node stops.
func (ir *ImportRepairs) Run() {
	rs := ir.repairs
	// The pauses between attempts stay short. The repair may have failed because of a bad disk on any replica, and it should resume soon
	// after that disk works again.
	pause := backoff.Pause{First: time.Second, Most: 5 * time.Second}
	for {
		failed := false
		for _, t := range rs.opts.Engine.Tables() {
			if err := ir.repair(t); err != nil && rs.opts.Life.Err() == nil {
				failed = true
				rs.opts.Log.Warn("The views of an imported table wait for its repair", slog.String("table", t.Keyspace+"."+t.Name), slog.Any("reason", err))
			}
		}
		var again <-chan time.Time
		if failed {
			again = time.After(pause.Next())
		}
		select {
		case <-again:
		case <-ir.failed:
			pause.Reset()
		case <-rs.opts.Life.Done():
			return
		}
	}
}
