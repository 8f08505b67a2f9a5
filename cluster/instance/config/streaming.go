package config

import (
	"fmt"
	"strconv"
	"time"

	"go.yaml.in/yaml/v3"
)

// Streaming holds the settings for moving data between nodes.
type Streaming struct {
	Entire      bool
	Connections int
	KeepAlive   time.Duration
	JoinRing    bool
	TombstoneGC string // repair or timeout
}

var defaultStreaming = Streaming{
	Entire: true, Connections: 1,
	KeepAlive: 15 * time.Second, JoinRing: true, TombstoneGC: "repair",
}

const maxStreamConnections = 64

var streamingSettings = []setting{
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
