package instance_test

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/bench"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestLoads runs the loads of helenus bench against a node and a ring. A burst must leave all rows as they were.
func TestLoads(t *testing.T) {
	harness.Tier2(t)
	const rows = 12_345
	for _, nodes := range []int{1, 3} {
		s := startSite(t, nodes, "write_request_timeout: 30s\nread_request_timeout: 30s\n")
		c := s.Login("")
		s.Run(c, "CREATE KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}")
		o := bench.Options{Addr: s.Nodes[0].Address().String(), Rows: rows, Width: 3, Workers: 4, Duration: 300 * time.Millisecond, Consistency: cql.One}
		run := func(o bench.Options, workload string) *bench.Report {
			o.Workload = workload
			r, err := bench.Run(harness.Context(t), o)
			if check(t, err); r.Errors > 0 || r.Operations == 0 {
				t.Errorf("%+v", r)
			}
			return r
		}
		run(o, "fill")
		text, burst, scan := o, o, o
		text.Unprepared = true
		run(text, "mixed")

		burst.Workload, burst.Rate = "mixed", 5e6
		b, err := bench.Burst(harness.Context(t), burst)
		if check(t, err); b.Answered.PerSecond == 0 {
			t.Errorf("%d nodes: %+v", nodes, b)
		}

		scan.Statement, scan.Workers = "SELECT * FROM bench.data", 1
		if r := run(scan, "query"); r.Rows != rows*r.Operations {
			t.Errorf("%d nodes: %d rows in %d scans", nodes, r.Rows, r.Operations)
		}
		if sum := binary.BigEndian.Uint64(s.Run(c, "SELECT sum(ck) FROM bench.data").Rows[0][0]); sum != rows*(rows-1)/2 {
			t.Errorf("%d nodes: the sum of the keys is %d", nodes, sum)
		}
	}
}
