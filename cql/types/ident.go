package types

import "github.com/helenusdb/helenus/cql"

// QuoteIdent returns an identifier as DESCRIBE prints it (see cql.QuoteIdent).
func QuoteIdent(name string) string { return cql.QuoteIdent(name) }
