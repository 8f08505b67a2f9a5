package config

import (
	"strconv"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql/tuning"
)

var internodeSettings = section{"Between nodes", []setting{
	choice("internode_compression", func(c *Config) *string { return &c.Internode.Compression }, "", "none", "dc", "rack", "all").
		byDefault("rack").
		says("Which traffic between nodes is compressed: `all`, `rack` (between racks and between data centers), `dc` (only between data centers) or `none`."),
	// As in Cassandra 6, this setting is a block: auto_repair: {enabled: false}. The short form auto_repair: false has the same effect.
	fieldOf(func(c *Config) *bool { return &c.Internode.AutoRepair },
		setting{name: "auto_repair", set: func(c *Config, v *yaml.Node, _ bool) error {
			if v.Kind == yaml.MappingNode {
				for i := 0; i < len(v.Content); i += 2 {
					if name := v.Content[i].Value; name != "enabled" {
						c.idle = append(c.idle, name+" in auto_repair has no effect: the tables' gc_grace_seconds determines the schedule")
					}
				}
				if v = member(v, "enabled"); v == nil {
					return nil
				}
			}
			on, err := parseTruth(v)
			if err == nil {
				c.Internode.AutoRepair = on
			}
			return err
		}, shown: func(c *Config) string { return strconv.FormatBool(c.Internode.AutoRepair) }}).byDefault(true).
		says("Repair each token range automatically, at least once in half of `gc_grace_seconds`, so that deleted rows never come " +
			"back. A cluster of one node has nothing to repair. " +
			"Also compare materialized views with their tables, and rebuild those that differ."),
	tuned(tuning.FullRepairInterval),
	tuned(tuning.BatchlogStrategy),
	tuned(tuning.SyncConditionalWrites),
	tuned(tuning.RefuseWhenSick),
	tuned(tuning.HintedHandoff),
	setting{name: tuning.NoHintsFor, set: func(c *Config, v *yaml.Node, _ bool) error {
		dcs, err := words(v)
		c.Internode.Hints.DisabledDCs = dcs
		return err
	}}.
		says("The data centers for whose nodes no hints are stored."),
	text("hints_directory", func(c *Config) *string { return &c.Internode.Hints.Dir }).
		says("The folder of the hints. By default it is in the data folder."),
	tuned(tuning.HintWindow),
	duration("hints_flush_period", "hints_flush_period_in_ms", func(c *Config) *time.Duration { return &c.Internode.Hints.FlushPeriod }).
		says("How often hints go to disk. By default every 10 seconds, and sooner when their buffer fills."),
	size("max_hints_file_size", "max_hints_file_size_in_mb", "MiB", func(c *Config) *int64 { return &c.Internode.Hints.FileBytes }).
		says("The size at which a hints file is closed and the next one begun. By default 128 MiB."),
	size("max_hints_size_per_host", "max_hints_size_per_host_in_mb", "MiB",
		func(c *Config) *int64 { return &c.Internode.Hints.PerHostBytes }).
		says("The maximum size of the hints that are stored for one other node. By default only the free disk space limits them."),
	tuned(tuning.HintThrottle),
	inBytes("internode_application_send_queue_capacity", "", func(c *Config) *int64 { return &c.Internode.SendBytes }).
		says("How many bytes of outgoing messages may wait for one connection. By default 1/64 of `memory_limit`, and at most 4 MiB."),
	inBytes("internode_application_send_queue_reserve_endpoint_capacity", "", func(c *Config) *int64 { return &c.Internode.SendPeerBytes }).
		says("Extra bytes that the connections to one node may use when their send queues are full. By default an eighth of " +
			"`memory_limit`, and at most 128 MiB."),
	inBytes("internode_application_send_queue_reserve_global_capacity", "", func(c *Config) *int64 { return &c.Internode.SendAllBytes }).
		says("Extra bytes that the connections to all nodes together may use when their send queues are full. By default a quarter of " +
			"`memory_limit`, and at most 512 MiB."),
	inBytes("internode_application_receive_queue_capacity", "", func(c *Config) *int64 { return &c.Internode.ReceiveBytes }).
		says("How many bytes of messages from one connection may wait to be handled."),
	inBytes("internode_application_receive_queue_reserve_endpoint_capacity", "",
		func(c *Config) *int64 { return &c.Internode.ReceivePeerBytes }).
		says("Extra bytes that the connections from one node may use when their receive queues are full."),
	inBytes("internode_application_receive_queue_reserve_global_capacity", "",
		func(c *Config) *int64 { return &c.Internode.ReceiveAllBytes }).
		says("Extra bytes that the connections from all nodes together may use when their receive queues are full."),
	inBytes("internode_max_message_size", "", func(c *Config) *int64 { return &c.Internode.MaxMessageBytes }).
		says("The largest message between nodes. By default 128 MiB."),
	inBytes("internode_socket_send_buffer_size", "internode_send_buff_size_in_bytes",
		func(c *Config) *int64 { return &c.Internode.SendBufferBytes }).
		says("The size of the send buffer of each socket between nodes. By default the operating system chooses it."),
	inBytes("internode_socket_receive_buffer_size", "internode_recv_buff_size_in_bytes",
		func(c *Config) *int64 { return &c.Internode.ReceiveBufferBytes }).
		says("The size of the receive buffer of each socket between nodes. By default the operating system chooses it."),
	tuned(tuning.ConnectTimeout),
	tuned(tuning.UserTimeout),
}}
