package request

import "github.com/helenusdb/helenus/cql/schema"

// KeyText returns a partition key as Cassandra's tools print it, with colons between its components.
func KeyText(t *schema.Table, key []byte) string {
	var b []byte
	for i, c := range t.PartitionKey {
		if i > 0 {
			b = append(b, ':')
		}
		b = c.Type.AppendText(b, KeyComponent(t, key, i))
	}
	return string(b)
}
