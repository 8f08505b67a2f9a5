package instance_test

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

const ping = "SELECT key FROM system.local"

func TestRateLimit(t *testing.T) {
	t.Parallel()
	const limited = "native_transport_rate_limiting_enabled: true\nnative_transport_max_requests_per_second: 4\n"
	s := startSite(t, 1, limited)
	c, began := s.login(""), time.Now()
	s.run(c, slices.Repeat([]string{ping}, 8)...)
	if took := time.Since(began); took < 900*time.Millisecond {
		t.Errorf("8 requests with a burst of 4 took %v", took)
	}
	eventually(t, "a warning", func() bool {
		return slices.Contains(s.run(c, ping).Warnings, "Request breached global limit of 4 requests/second and triggered backpressure.")
	})

	c = startSite(t, 1, limited+"native_transport_throw_on_overload: true\n").login("")
	var err error
	eventually(t, "a refusal", func() bool { _, err = c.Query(ping); return err != nil })
	contains(t, err, "4 requests/second. Server is currently in an overloaded state")
	eventually(t, "an answer", func() bool { _, err = c.Query(ping); return err == nil })
}

func TestIdleTimeout(t *testing.T) {
	t.Parallel()
	s := startSite(t, 1, "native_transport_idle_timeout: 3s\n")
	busy, idle := s.login(""), s.login("")
	eventually(t, "one connection", func() bool { return len(s.run(busy, "SELECT port FROM system_views.clients").Rows) == 1 })
	if _, err := idle.Query(ping); err == nil {
		t.Error("the idle connection is open")
	}
}

func TestStartWithoutClients(t *testing.T) {
	s := startSite(t, 1, "start_native_transport: false\ndefault_secondary_index_enabled: false\n")
	contains(t, s.tool(0, "statusbinary"), "not running")
	s.tool(0, "enablebinary")
	c := s.login("")
	s.run(c, createKeyspace, createTable)
	_, err := c.Query("CREATE INDEX ON ks.t (v)")
	contains(t, err, "Must specify index implementation via USING")
	s.tool(0, "setcompactionthroughput 9")
	contains(t, fmt.Sprintf("%s", s.run(c, "SELECT * FROM system_views.settings").Rows), "[compaction_throughput_mb_per_sec 9]")
}
