package config

import (
	"fmt"
	"time"

	"go.yaml.in/yaml/v3"
)

// Clients holds limits on the connections and requests of clients.
type Clients struct {
	// Start says that the node serves clients as soon as it has started.
	Start                        bool
	TLSPort                      int           // a second port that requires TLS; 0 means none
	IdleTimeout                  time.Duration // 0 means none
	RateLimited, ThrowOnOverload bool
	RequestsPerSecond            int
	ParallelLogins               int
	// QueueBytes limits the total size of the requests in flight on one connection.
	QueueBytes                   int64
	ReadThresholds               bool
	ReadWarnBytes, ReadFailBytes int64 // 0 means no limit
	TraceTTL                     time.Duration
}

var defaultClients = Clients{Start: true, ParallelLogins: 2, RequestsPerSecond: 1_000_000, QueueBytes: 1 << 20, TraceTTL: 24 * time.Hour}

var clientSettings = []setting{
	truth("start_native_transport", func(c *Config) *bool { return &c.Clients.Start }),
	atLeast(0, "native_transport_port_ssl", func(c *Config) *int { return &c.Clients.TLSPort }),
	duration("native_transport_idle_timeout", "native_transport_idle_timeout_in_ms", func(c *Config) *time.Duration { return &c.Clients.IdleTimeout }),
	truth("native_transport_rate_limiting_enabled", func(c *Config) *bool { return &c.Clients.RateLimited }),
	atLeast(1, "native_transport_max_requests_per_second", func(c *Config) *int { return &c.Clients.RequestsPerSecond }),
	truth("native_transport_throw_on_overload", func(c *Config) *bool { return &c.Clients.ThrowOnOverload }),
	inBytes("native_transport_receive_queue_capacity", "", func(c *Config) *int64 { return &c.Clients.QueueBytes }),
	truth("read_thresholds_enabled", func(c *Config) *bool { return &c.Clients.ReadThresholds }),
	size("coordinator_read_size_warn_threshold", "", "", func(c *Config) *int64 { return &c.Clients.ReadWarnBytes }),
	size("coordinator_read_size_fail_threshold", "", "", func(c *Config) *int64 { return &c.Clients.ReadFailBytes }),
	renamed("tracetype_query_ttl", seconds("trace_type_query_ttl", func(c *Config) *time.Duration { return &c.Clients.TraceTTL })),
}

// atLeast returns a numeric setting with a lower bound.
func atLeast(least int, name string, at func(*Config) *int) setting {
	s := number(name, at)
	set := s.set
	s.set = func(c *Config, v *yaml.Node, old bool) error {
		if err := set(c, v, old); err != nil || *at(c) >= least {
			return err
		}
		return fmt.Errorf("expected at least %d, not %d", least, *at(c))
	}
	return s
}

// idleLimits returns a warning for each limit that is set but has no effect, because the setting that enables it is off.
func (c *Config) idleLimits() (warnings []string) {
	need := func(name, other string, on bool) {
		if c.Given[name] != "" && !on {
			warnings = append(warnings, name+" has no effect without "+other+": true")
		}
	}
	need("native_transport_max_requests_per_second", "native_transport_rate_limiting_enabled", c.Clients.RateLimited)
	need("coordinator_read_size_warn_threshold", "read_thresholds_enabled", c.Clients.ReadThresholds)
	need("coordinator_read_size_fail_threshold", "read_thresholds_enabled", c.Clients.ReadThresholds)
	return warnings
}
