package cql

import "strings"

// reserved holds CQL's reserved words in lower case. Such a word must be quoted if it is used as a name. Source:
// org.apache.cassandra.cql3.reserved_keywords.txt.
var reserved = wordSet(`add allow alter and apply asc authorize batch begin by columnfamily create delete desc describe
	drop entries execute from full grant if in index infinity insert into is keyspace limit materialized modify nan
	norecursive not null of on or order primary rename revoke schema select set table to token truncate unlogged update use
	using view where with`)

// wordSet returns the set of words in a text.
func wordSet(words string) map[string]bool {
	m := make(map[string]bool)
	for w := range strings.FieldsSeq(words) {
		m[w] = true
	}
	return m
}

// QuoteIdent returns name as printed by DESCRIBE: unquoted if it matches [a-z][a-z0-9_]* and is not reserved, otherwise
// in double quotes. Source: org.apache.cassandra.cql3.ColumnIdentifier.maybeQuote.
func QuoteIdent(name string) string {
	bare := name != "" && name[0] >= 'a' && name[0] <= 'z' && !reserved[name]
	for i := 0; bare && i < len(name); i++ {
		c := name[i]
		bare = c == '_' || c >= 'a' && c <= 'z' || c >= '0' && c <= '9'
	}
	if bare {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

// IsReserved reports whether word must be quoted as a name, ignoring case.
func IsReserved(word string) bool { return reserved[strings.ToLower(word)] }
