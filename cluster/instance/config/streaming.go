package config

import (
	"fmt"
	"strconv"
	"time"

	"go.yaml.in/yaml/v3"
)

// Streaming holds the settings for moving data between nodes. Rates are bytes per second, 0 for no limit.
type Streaming struct {
	Outbound, InterDC, EntireOutbound, EntireInterDC int64
	Entire                                           bool
	Connections                                      int
	KeepAlive                                        time.Duration
	JoinRing                                         bool
	TombstoneGC                                      string // repair or timeout
}

var defaultStreaming = Streaming{
	Outbound: 24 << 20, InterDC: 24 << 20, EntireOutbound: 24 << 20, EntireInterDC: 24 << 20, Entire: true, Connections: 1,
	KeepAlive: 15 * time.Second, JoinRing: true, TombstoneGC: "repair",
}

const maxStreamConnections = 64

var streamingSettings = []setting{
	inMegabits("stream_throughput_outbound", func(c *Config) *int64 { return &c.Streaming.Outbound }),
	inMegabits("inter_dc_stream_throughput_outbound", func(c *Config) *int64 { return &c.Streaming.InterDC }),
	rate("entire_sstable_stream_throughput_outbound", "", "", func(c *Config) *int64 { return &c.Streaming.EntireOutbound }),
	rate("entire_sstable_inter_dc_stream_throughput_outbound", "", "", func(c *Config) *int64 { return &c.Streaming.EntireInterDC }),
	truth("stream_entire_sstables", func(c *Config) *bool { return &c.Streaming.Entire }),
	{name: "streaming_connections_per_host", set: func(c *Config, v *yaml.Node, _ bool) (err error) {
		if c.Streaming.Connections, err = parseWhole(v); err == nil && (c.Streaming.Connections < 1 || c.Streaming.Connections > maxStreamConnections) {
			return fmt.Errorf("expected 1 to %d", maxStreamConnections)
		}
		return err
	}, shown: func(c *Config) string { return strconv.Itoa(c.Streaming.Connections) }},
	renamed("streaming_keep_alive_period_in_secs", seconds("streaming_keep_alive_period", func(c *Config) *time.Duration { return &c.Streaming.KeepAlive })),
	truth("join_ring", func(c *Config) *bool { return &c.Streaming.JoinRing }),
	choice("tombstone_gc", func(c *Config) *string { return &c.Streaming.TombstoneGC }, "", "repair", "timeout"),
}

// inMegabits returns a rate setting whose value under its old name is a number of megabits per second.
func inMegabits(name string, at func(*Config) *int64) setting {
	s := rate(name, name+"_megabits_per_sec", "B/s", at)
	set := s.set
	s.set = func(c *Config, v *yaml.Node, old bool) error {
		err := set(c, v, old)
		if err == nil && old {
			*at(c) = min(*at(c), 1<<31) * 125_000
		}
		return err
	}
	s.unit, s.shown = "", s.value
	return s
}
