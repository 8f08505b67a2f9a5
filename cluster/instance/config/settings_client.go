package config

import (
	"time"

	"github.com/helenusdb/helenus/cql/tuning"
)

var clientSettings = section{"Limits on clients", []setting{
	truth("start_native_transport", func(c *Config) *bool { return &c.Clients.Start }).byDefault(true).
		says("Serve clients as soon as the node has started. If false, the node serves no clients until you run `nodetool " +
			"enablebinary`."),
	duration("native_transport_idle_timeout", "native_transport_idle_timeout_in_ms",
		func(c *Config) *time.Duration { return &c.Clients.IdleTimeout }).
		says("Close a client connection that has been idle for this long. By default idle connections stay open."),
	truth("native_transport_rate_limiting_enabled", func(c *Config) *bool { return &c.Clients.RateLimited }).
		says("Limit the clients' requests to `native_transport_max_requests_per_second`."),
	atLeast(1, "native_transport_max_requests_per_second", func(c *Config) *int { return &c.Clients.RequestsPerSecond }).
		byDefault(1_000_000).
		says("How many requests per second the node accepts from all clients together, if `native_transport_rate_limiting_enabled` is " +
			"true. Requests above that rate are delayed, and the client gets a warning."),
	truth("native_transport_throw_on_overload", func(c *Config) *bool { return &c.Clients.ThrowOnOverload }).
		says("If true, an overloaded node refuses requests with the error Overloaded instead of delaying them. A driver can override " +
			"this setting for its own connection."),
	inBytes("native_transport_receive_queue_capacity", "", func(c *Config) *int64 { return &c.Clients.QueueBytes }).byDefault(1 << 20).
		says("How many bytes of unanswered requests one client connection may have."),
	truth("read_thresholds_enabled", func(c *Config) *bool { return &c.Clients.ReadThresholds }).
		says("Apply `coordinator_read_size_warn_threshold` and `coordinator_read_size_fail_threshold` to reads of user tables."),
	size("coordinator_read_size_warn_threshold", "", "", func(c *Config) *int64 { return &c.Clients.ReadWarnBytes }).
		says("A read gives a warning if the values in one page of its result add up to more than this size. The check needs " +
			"`read_thresholds_enabled`."),
	size("coordinator_read_size_fail_threshold", "", "", func(c *Config) *int64 { return &c.Clients.ReadFailBytes }).
		says("A read fails if the values in one page of its result add up to more than this size. The check needs " +
			"`read_thresholds_enabled`."),
	seconds("trace_type_query_ttl", func(c *Config) *time.Duration { return &c.Clients.TraceTTL }).
		formerly("tracetype_query_ttl").
		byDefault(tuning.DefaultTraceTTL).
		mustBe("between 1s and 365d", func(d time.Duration) bool { return d >= time.Second && d <= 365*24*time.Hour }).
		says("How long traces are kept."),
}}
