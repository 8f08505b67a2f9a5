package reading

import (
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestSystemTombstones checks that the limits do not apply to system tables.
func TestSystemTombstones(t *testing.T) {
	rd := &Reader{opts: Options{Tombstones: TombstoneLimits{Warn: 1}}}
	for keyspace, want := range map[string]bool{"system": false, "system_schema": false, "system_auth": true, "ks": true} {
		table := &schema.Table{Keyspace: "ks", Clustering: []*schema.Column{{Type: types.TInt}}}
		table.Keyspace = keyspace
		if got := isLimited(rd, &request.Read{Table: table}); got != want {
			t.Errorf("%s: %v", keyspace, got)
		}
	}
	one := []row.Slice{{Start: row.Bound{Values: [][]byte{{1}}}, End: row.Bound{Values: [][]byte{{1}}}}}
	if table := (&schema.Table{Keyspace: "ks", Clustering: []*schema.Column{{Type: types.TInt}}}); isLimited(rd, &request.Read{Table: table, Keys: [][]byte{{1}}, Slices: one}) {
		t.Error("a single row is counted")
	}
}

func isLimited(rd *Reader, r *request.Read) bool {
	limits, _ := rd.limitsOf(r)
	return limits != TombstoneLimits{}
}
