package cql

// Dialect selects the version of the CQL language that statements may use. It is the setting cql_dialect.
type Dialect string

// The dialects. The zero value means Dialect5.
const (
	Dialect5 Dialect = "5.0"
	// Dialect6 includes the additions of Cassandra 6.0, and also ScyllaDB's BYPASS CACHE.
	Dialect6 Dialect = "6.0"
)
