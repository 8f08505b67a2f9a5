// Package migration tests helenus migrate with a running origin. The origin is a Helenus, unless MIGRATE_ORIGIN names a
// version of Cassandra. MIGRATE_SEEDS is the number of runs of TestLive.
package migration
