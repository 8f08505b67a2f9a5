package schema

import "github.com/helenusdb/helenus/cql"

// Defaults holds the settings of a node for new tables and indexes.
type Defaults struct {
	// Compaction is the setting default_compaction, normalised by the function Compaction. nil means size-tiered compaction.
	Compaction map[string]string
	// Memtables lists the names of the memtable configurations. "default" always exists.
	Memtables []string
	// NoDefaultIndex says that CREATE INDEX needs USING.
	NoDefaultIndex bool
	// Masking and DropCompact are dynamic_data_masking_enabled and drop_compact_storage_enabled.
	Masking, DropCompact bool
	// SASI is sasi_indexes_enabled.
	SASI bool
	// Dialect is cql_dialect.
	Dialect cql.Dialect
}

// Compaction checks a compaction option and returns it as tables store it.
func Compaction(given map[string]string) (map[string]string, error) {
	m, err := parseCompaction(given)
	if err != nil {
		return nil, err
	}
	return m, checkCompaction(m)
}
