package testdb

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// thousand returns the numbers from 0 to 999, with commas between them.
func thousand() string {
	var list []string
	for i := range 1000 {
		list = append(list, fmt.Sprint(i))
	}
	return strings.Join(list, ",")
}

// queueBehind makes a queue whose only entry lies behind so many thousand tombstones.
func (r *rig) queueBehind(thousands int) {
	r.do("CREATE TABLE q (k int, a int, b int, PRIMARY KEY (k, a, b))", "INSERT INTO q (k, a, b) VALUES (1, 1000, 0)")
	all := thousand()
	for a := range thousands {
		r.do(fmt.Sprintf("DELETE FROM q WHERE k = 1 AND a = %d AND b IN (%s)", a, all))
	}
}

// TestTombstonesFailAsInCassandra checks that a test meets the error that its application would meet on Cassandra.
func TestTombstonesFailAsInCassandra(t *testing.T) {
	harness.Tier2(t)
	onOneAndThree(t, "", func(t *testing.T, r *rig) {
		r.do("CREATE TABLE t (k int, c int, s int STATIC, tags set<int>, PRIMARY KEY (k, c))")
		all := thousand()
		for c := range 101 {
			r.do(fmt.Sprintf("UPDATE t SET tags -= {%s} WHERE k = 1 AND c = %d", all, c))
		}
		for _, text := range []string{"SELECT * FROM t WHERE k = 1 LIMIT 1", "SELECT * FROM t", "UPDATE t SET s = 1 WHERE k = 1 IF s = 0"} {
			if _, err := r.try(text); !hasCode(err, cql.CodeReadFailure) || !strings.Contains(err.Error(), "READ_TOO_MANY_TOMBSTONES") {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
}

// TestPageEndsBeforeItsTimeout reads the head of a queue over links that are too slow for one page. Only a client that
// has asked for short pages gets several.
func TestPageEndsBeforeItsTimeout(t *testing.T) {
	harness.Tier2(t)
	onOneAndThree(t, "tombstone_failure_policy=continue tombstone_failure_threshold=10 read_request_timeout=120ms", func(t *testing.T, r *rig) {
		r.queueBehind(55)
		for _, n := range r.Nodes {
			n.SlowLink(20 * time.Millisecond)
		}
		for _, c := range []struct {
			short       bool
			using       string
			least, most int // pages
		}{{true, "", 3, 6}, {true, " USING TIMEOUT 10s", 1, 1}, {false, "", 1, 1}} {
			conn := r.connect(0, client.Options{ShortPages: c.short}).conn
			q := wire.Query{Text: []byte("SELECT a FROM k.q WHERE k = 1 LIMIT 1" + c.using), QueryParams: wire.QueryParams{Consistency: cql.Quorum, PageSize: 5000}}
			pages, rows := 0, 0
			for ; pages == 0 || q.PagingState != nil && pages < 10; pages++ {
				res, err := conn.Do(wire.OpQuery, q.Append(nil, conn.Version()))
				if r.must(err); len(res.Warnings) != 1 && len(r.Nodes) > 1 { // a local read counts the rows of one write as one tombstone
					t.Errorf("%+v: page %d has the warnings %q", c, pages, res.Warnings)
				}
				q.PagingState, rows = res.PagingState, rows+len(res.Rows)
			}
			if len(r.Nodes) == 1 { // a local read takes no virtual time
				c.least, c.most = 1, 1
			}
			if rows != 1 || pages < c.least || pages > c.most {
				t.Errorf("%+v: %d rows in %d pages", c, rows, pages)
			}
		}
	})
}
