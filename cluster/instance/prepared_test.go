package instance_test

import (
	"crypto/md5"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestPreparedView checks that a schema change computes its values with the memory of the request that executes it. The
// request that has prepared it is over.
func TestPreparedView(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "materialized_views_enabled: true\n")
		first, second := s.Login(""), s.Login("")
		s.Run(second, createKeyspace, "CREATE TABLE ks.t (k int, c blob, PRIMARY KEY (k, c))")
		text := []byte("CREATE MATERIALIZED VIEW ks.v AS SELECT * FROM ks.t WHERE k IS NOT NULL AND c > textAsBlob('" +
			strings.Repeat("x", 30_000) + "') PRIMARY KEY (c, k)")
		_, err := first.Do(wire.OpPrepare, (&wire.Prepare{Text: text}).Append(nil, cql.V4))
		check(t, err)
		id := md5.Sum(text)
		_, err = second.Do(wire.OpExecute, (&wire.Execute{ID: id[:], QueryParams: wire.QueryParams{Consistency: cql.One}}).Append(nil, cql.V4))
		check(t, err)
		s.Run(second, "SELECT * FROM ks.v")
	})
}
