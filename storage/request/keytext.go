package request

import (
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
)

// KeyText returns a partition key as Cassandra's tools print it. A composite key has colons between its components. A colon within a
// component gets a backslash in front, and a component that ends with a backslash or "!" gets a further "!", so that no two keys look the
// same. Source: org.apache.cassandra.db.marshal.AbstractCompositeType.escape.
func KeyText(t *schema.Table, key []byte) string {
	var parts []string
	for i, c := range t.PartitionKey {
		parts = append(parts, string(c.Type.AppendText(nil, KeyComponent(t, key, i))))
	}
	if len(parts) == 1 {
		return parts[0]
	}
	return joinKeyText(parts)
}

func joinKeyText(parts []string) string {
	escaped := make([]string, len(parts))
	for i, part := range parts {
		escaped[i] = strings.ReplaceAll(part, ":", `\:`)
		if strings.HasSuffix(part, `\`) || strings.HasSuffix(part, "!") {
			escaped[i] += "!"
		}
	}
	return strings.Join(escaped, ":")
}

// SplitKeyText returns the components in the text of a composite key, without the escapes that KeyText adds.
func SplitKeyText(text string) (parts []string) {
	start := 0
	for end := range len(text) + 1 {
		if end == len(text) || text[end] == ':' && !strings.HasSuffix(text[:end], `\`) {
			part := strings.ReplaceAll(text[start:end], `\:`, ":")
			parts = append(parts, strings.TrimSuffix(part, "!"))
			start = end + 1
		}
	}
	return parts
}
