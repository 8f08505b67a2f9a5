package config

import (
	"time"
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
