package types

import "github.com/helenusdb/helenus/cql"

// QuoteIdent returns name as printed by DESCRIBE; see cql.QuoteIdent.
func QuoteIdent(name string) string { return cql.QuoteIdent(name) }
