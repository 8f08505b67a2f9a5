package instance_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestCostlyHashes checks that a superuser can copy any hash from Cassandra, and that no other role can make its logins expensive.
func TestCostlyHashes(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withLogins)
		root := s.Login("cassandra")
		s.Run(root, createAlice)
		alice, err := s.Dial(0, client.Options{User: "alice", Password: "alice"})
		check(t, err)
		setCost := func(cost int) string {
			return fmt.Sprintf("ALTER ROLE alice WITH HASHED PASSWORD = '$2a$%d$%s'", cost, strings.Repeat("e", 53))
		}
		s.Run(alice, setCost(14))
		_, err = alice.Query(setCost(15))
		contains(t, err, "Only a superuser")
		s.Run(root, setCost(15), setCost(30))
		_, err = root.Query(setCost(31))
		contains(t, err, "Invalid hashed password value")
	})
}

// TestDeepestType checks that the deepest type of a schema can be used in the spelling of DESCRIBE and system_schema, in which each level
// is frozen. Imports and restores read that spelling.
func TestDeepestType(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const depth = 64
		s := startSite(t, 1, "")
		c := s.Login("")
		spelled := strings.Repeat("frozen<list<", depth) + "int" + strings.Repeat(">>", depth)
		literal := strings.Repeat("[", depth) + "7" + strings.Repeat("]", depth)
		s.Run(c, createKeyspace, "CREATE TABLE ks.t (k int PRIMARY KEY, v "+spelled+")", "INSERT INTO ks.t (k, v) VALUES (1, "+literal+")")
		if got := s.Run(c, "SELECT toJson(v) FROM ks.t").Rows[0][0]; string(got) != literal {
			t.Errorf("the value is %s", got)
		}
		stored := s.Run(c, "SELECT type FROM system_schema.columns WHERE keyspace_name = 'ks' AND table_name = 't' AND column_name = 'v'").Rows[0][0]
		if parsed, err := types.Parse(string(stored), nil); err != nil || parsed.String() != spelled {
			t.Errorf("%s is read as %v: %v", stored, parsed, err)
		}
		_, err := c.Query("ALTER TABLE ks.t ADD deeper list<" + spelled + ">")
		contains(t, err, "64 deep")
	})
}
