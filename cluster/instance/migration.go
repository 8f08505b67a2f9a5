package instance

import (
	"context"
	"fmt"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/migration"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
)

// migrationControl offers the verbs of a live migration.
type migrationControl struct{ *migration.Service }

func (migrationControl) settings() map[string]string { return nil }

func (m migrationControl) verbs() []admin.Handler {
	status := func(ctx context.Context, _ admin.Nothing) (operations.MigrationStatus, error) { return m.Status(ctx) }
	return []admin.Handler{admin.MigrationStepVerb.By(m.Step), admin.MigrationStatusVerb.By(status)}
}

// addMigration adds the figures of a live migration, if there is one.
func addMigration(figures *metrics.Node, p operations.MigrationProgress) {
	if p.Phase == "" {
		return
	}
	figures.Own(fmt.Sprintf("migration_phase,phase=%q", p.Phase), "1 for the phase of the live migration.", 1)
	figures.Own("migration_done_percent", "The finished part of this node's copy or comparison.", int64(100*p.Done))
	figures.Own("migration_left_seconds", "How long that will still take; 0 if unknown.", p.SecondsLeft)
	figures.Own("migration_open_keys", "Rows and partitions that may differ from the origin's.", p.OpenKeys)
	figures.Own("migration_mends_total", "Corrections of rows that differed.", p.Reconciled)
}
