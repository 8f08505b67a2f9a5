package admin

import (
	"github.com/helenusdb/helenus/cluster/operations"
)

// These admin operations (verbs) control a live migration from a Cassandra cluster, which is called the origin. The node does not
// implement them, so their handlers come from Options.Extra.
var (
	MigrationStepVerb   = declare[operations.MigrationStep, operations.MigrationResult]("migrationstep", logged|lasting)
	MigrationStatusVerb = declare[Nothing, operations.MigrationStatus]("migrationstatus", relayedReport)
)
