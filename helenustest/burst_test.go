package helenustest_test

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/helenustest"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestBursts sends thousands of prepared statements at once on one connection, so that the nodes share them among their cores. Each write
// must be applied exactly once.
func TestBursts(t *testing.T) {
	harness.Tier2(t)
	const rounds, keys = 3, 500
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint("nodes=", nodes), func(t *testing.T) {
			must := func(r client.Result, err error) client.Result {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
				return r
			}
			db := helenustest.Start(t, helenustest.Nodes(nodes), helenustest.Setting("write_request_timeout", "60s"),
				helenustest.Setting("counter_write_request_timeout", "60s"), helenustest.Setting("read_request_timeout", "60s"))
			c, err := client.Dial(t.Context(), db.Address(), client.Options{})
			must(client.Result{}, err)
			defer c.Close()
			must(c.Query(fmt.Sprintf("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", nodes)))
			must(c.Query("CREATE TABLE k.lists (k int PRIMARY KEY, v list<int>)"))
			must(c.Query("CREATE TABLE k.counts (k int PRIMARY KEY, v counter)"))
			var burst []client.Request
			for _, text := range []string{"UPDATE k.lists SET v = v + [7] WHERE k = ?", "UPDATE k.counts SET v = v + 1 WHERE k = ?", "SELECT * FROM k.lists WHERE k = ?"} {
				id := must(c.Do(wire.OpPrepare, (&wire.Prepare{Text: []byte(text)}).Append(nil, c.Version()))).Prepared
				for k := range uint32(keys) {
					e := wire.Execute{ID: id, QueryParams: wire.QueryParams{Consistency: cql.All, Values: []wire.Value{{Bytes: binary.BigEndian.AppendUint32(nil, k)}}}}
					burst = append(burst, client.Request{Op: wire.OpExecute, Body: e.Append(nil, c.Version())})
				}
			}
			for range rounds {
				must(client.Result{}, c.SendAll(burst, func(_ int, refusal error) { must(client.Result{}, refusal) }))
			}
			for table, count := range map[string]func(v []byte) uint64{
				"lists": func(v []byte) uint64 { return uint64(binary.BigEndian.Uint32(v)) }, "counts": binary.BigEndian.Uint64,
			} {
				rows := must(c.Query("SELECT v FROM k." + table)).Rows
				if len(rows) != keys {
					t.Errorf("%s has %d rows, want %d", table, len(rows), keys)
				}
				for _, r := range rows {
					if got := count(r[0]); got != rounds {
						t.Fatalf("a row of %s has had %d writes, want %d", table, got, rounds)
					}
				}
			}
		})
	}
}
