package instance_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestLargeSearchesTakeTurns has 16 clients search at once, of which a few fit into the memory of requests. It needs real time, so that
// the searches wait for longer than read_request_timeout.
func TestLargeSearchesTakeTurns(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	s := startSite(t, 1, "memory_limit: 64MiB\nread_request_timeout: 100ms\nrange_request_timeout: 10m\n")
	c := s.Login("")
	s.Run(c, createKeyspace, "CREATE TABLE ks.t (k int PRIMARY KEY, b blob, v vector<float, 2>)", "CREATE INDEX ON ks.t (v) USING 'sai'")
	for k := range 1000 {
		s.Run(c, fmt.Sprintf("INSERT INTO ks.t (k, b, v) VALUES (%d, 0x%s, [1, %[1]d])", k, strings.Repeat("00", 1500)))
	}
	var clients sync.WaitGroup
	for range 16 {
		c := s.Login("")
		c.Timeout = 10 * time.Minute // under the race detector, a client waits long for its turn
		clients.Go(func() {
			for range 3 {
				if res, err := c.Query("SELECT k, b FROM ks.t ORDER BY v ANN OF [1, 1] LIMIT 1000"); err != nil || len(res.Rows) != 1000 {
					t.Errorf("%d rows: %v", len(res.Rows), err)
				}
			}
		})
	}
	clients.Wait()
}
