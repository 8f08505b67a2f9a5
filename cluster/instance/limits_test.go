package instance_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

const ping = "SELECT key FROM system.local"

func TestRateLimit(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		const limited = "native_transport_rate_limiting_enabled: true\nnative_transport_max_requests_per_second: 4\n"
		s := startSite(t, 1, limited)
		c, began := s.Login(""), time.Now()
		s.Run(c, slices.Repeat([]string{ping}, 8)...)
		if took := time.Since(began); took < 900*time.Millisecond {
			t.Errorf("8 requests with a burst of 4 took %v", took)
		}
		harness.Await(t, "a warning", func() bool {
			return slices.Contains(s.Run(c, ping).Warnings, "Request breached global limit of 4 requests/second and triggered backpressure.")
		})

		c = startSite(t, 1, limited+"native_transport_throw_on_overload: true\n").Login("")
		var err error
		harness.Await(t, "a refusal", func() bool { _, err = c.Query(ping); return err != nil })
		contains(t, err, "4 requests/second. Server is currently in an overloaded state")
		harness.Await(t, "an answer", func() bool { _, err = c.Query(ping); return err == nil })
	})
}

func TestIdleTimeout(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "native_transport_idle_timeout: 3s\n")
		busy, idle := s.Login(""), s.Login("")
		harness.Await(t, "one connection", func() bool { return len(s.Run(busy, "SELECT port FROM system_views.clients").Rows) == 1 })
		if _, err := idle.Query(ping); err == nil {
			t.Error("the idle connection is open")
		}
	})
}

func TestStartWithoutClients(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "start_native_transport: false\ndefault_secondary_index_enabled: false\n")
		contains(t, s.Tool(0, "statusbinary"), "not running")
		s.Tool(0, "enablebinary")
		c := s.Login("")
		s.Run(c, createKeyspace, createTable)
		_, err := c.Query("CREATE INDEX ON ks.t (v)")
		contains(t, err, "Must specify index implementation via USING")
		s.Tool(0, "setcompactionthroughput 9")
		contains(t, fmt.Sprintf("%s", s.Run(c, "SELECT * FROM system_views.settings").Rows), "[compaction_throughput_mb_per_sec 9]")
	})
}
