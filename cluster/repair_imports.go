package cluster

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cql/backoff"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/wake"
)

// importRepairs repairs a table that has materialized views after SSTables were imported into it. A view holds rows that were derived from
// every replica of the table. View rows that came from a stale replica are removed only when that replica is repaired. The need for the
// repair is stored on disk (see package tableevents), so it survives failures and restarts.
type importRepairs struct {
	repairs *repairService
	failed  chan struct{} // wakes run
}

func newImportRepairs(rs *repairService) *importRepairs {
	return &importRepairs{repairs: rs, failed: make(chan struct{}, 1)}
}

// now repairs a table at once, if an import has made that necessary. If the repair fails, the result is a warning for the operator, and
// importRepairs.run retries in the background.
func (ir *importRepairs) now(t *schema.Table) (warning string) {
	err := ir.repair(t)
	if err == nil {
		return ""
	}
	wake.Up(ir.failed)
	return fmt.Sprintf("The views of %s.%s may show outdated rows until the table is repaired. That failed: %v. The node tries again until it succeeds",
		t.Keyspace, t.Name, err)
}

func (ir *importRepairs) repair(t *schema.Table) error {
	rs := ir.repairs
	known := rs.events.Records()
	brought := known.Millis(tableevents.Imported, t.ID)
	if len(t.Views) == 0 || !rs.HasPeers() || brought <= known.Millis(tableevents.ImportRepaired, t.ID) {
		return nil
	}
	if err := rs.repairTable(t); err != nil {
		return err
	}
	return rs.events.Note(tableevents.ImportRepaired, brought, t.ID)
}

// run retries the repairs after imports that have failed or that a restart has interrupted. It runs until the node stops.
func (ir *importRepairs) run() {
	rs := ir.repairs
	// The pauses stay short, because the cause may be the disk of any replica, and the repair must go on soon after that disk works again.
	pause := backoff.Pause{First: time.Second, Most: 5 * time.Second}
	for {
		failed := false
		for _, t := range rs.engine.Tables() {
			if err := ir.repair(t); err != nil && rs.life.Err() == nil {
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
		case <-rs.life.Done():
			return
		}
	}
}
