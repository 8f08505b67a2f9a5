package migrationbar

import (
	"slices"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
)

// RefuseWhileMigrating returns an error if a keyspace is being migrated. A TRUNCATE or a schema change has no timestamp, so it could not
// be ordered against the rows that the migration is copying.
func RefuseWhileMigrating(s *metadata.State, keyspace, what string) error {
	if m := &s.Migration; m.Moves(keyspace) && m.Phase != metadata.Aborting {
		return cql.Invalidf("Keyspace %s is being migrated, so %s must wait for helenus migrate finish", keyspace, what)
	}
	return nil
}

// RefuseLateTruncation checks another node's request to truncate a table, and returns an error if the table is being migrated. Such a
// request must have been delayed since before the migration, and would remove rows that were copied meanwhile. A truncation that the
// migration itself has ordered is allowed.
func RefuseLateTruncation(s *metadata.State, t *schema.Table) error {
	if slices.Contains(s.Migration.Emptying, t.ID) {
		return nil
	}
	return RefuseWhileMigrating(s, t.Keyspace, "TRUNCATE")
}

// RefuseImport returns an error if a keyspace is being migrated. Imported rows would not reach the origin cluster. When the migration
// later compares the two clusters, it would delete those rows from this cluster.
func RefuseImport(s *metadata.State, keyspace string) error {
	if err := RefuseWhileMigrating(s, keyspace, "an import or a restore"); err != nil {
		return operations.Refused("%v", err)
	}
	return nil
}

// CheckChangeWhileMigrating returns an error for a schema change in a keyspace that is being migrated. Only ALTER KEYSPACE is allowed, so
// that the replication can be changed.
func CheckChangeWhileMigrating(s *metadata.State, events []schema.Event) error {
	for _, e := range events {
		if err := RefuseWhileMigrating(s, e.Keyspace, "a schema change"); err != nil && (e.Target != "KEYSPACE" || e.Change != "UPDATED") {
			return err
		}
	}
	return nil
}
