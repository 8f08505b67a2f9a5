package schema_test

import (
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
)

// TestVersionFollowsContent checks that each change alters the version, and that the way to a schema does not.
func TestVersionFollowsContent(t *testing.T) {
	_, changes := build(t, schema.NewSnapshot(), append(slices.Clip(sample),
		"alter type k.u add c int", "alter keyspace k with durable_writes = false", "drop table k.t", "drop type k.w", "drop keyspace k")...)
	s, seen := schema.NewSnapshot(), map[schema.UUID]bool{}
	for i, c := range changes {
		var err error
		if s, err = schema.Apply(s, c); err != nil {
			t.Fatal(err)
		}
		restored, err := schema.Restore(schema.NewSnapshot(), s.Changes(), 0)
		if err != nil || restored.Version != s.Version || seen[s.Version] {
			t.Fatalf("change %d: version %v, restored %v, seen before: %t, %v", i, s.Version, restored.Version, seen[s.Version], err)
		}
		seen[s.Version] = true
	}
	if s.Version != schema.NewSnapshot().Version {
		t.Error("the dropped keyspace has left a trace")
	}
}
