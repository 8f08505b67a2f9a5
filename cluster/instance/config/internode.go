package config

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"go.yaml.in/yaml/v3"
)

// Internode holds the settings for connections between nodes. A size or time of 0 means the default.
type Internode struct {
	Compression                            string // none, dc or all
	SendBytes, SendPeerBytes, SendAllBytes int64  // maximum size of unsent data per connection, per peer, and in total
	// ReceiveBytes, ReceivePeerBytes and ReceiveAllBytes limit the received data that wait to be processed: per connection, per peer, and
	// in total.
	ReceiveBytes, ReceivePeerBytes, ReceiveAllBytes int64
	MaxMessageBytes                                 int64
	SendBufferBytes, ReceiveBufferBytes             int64
	Encryption                                      Encryption
	SecretFile                                      string
	SecretOptional                                  bool // nodes without the secret are accepted too
	Hints                                           Hints
	BatchlogStrategy                                string
	AutoRepair                                      bool // nodes schedule their own repairs
	RefuseWhenSick                                  bool
	FullRepairInterval                              time.Duration // auto_repair_full_interval
}

// Hints holds the settings for hinted handoff.
type Hints struct {
	Dir                     string // "" means a folder in DataDir
	FlushPeriod             time.Duration
	FileBytes, PerHostBytes int64 // a PerHostBytes of 0 means no limit
	DisabledDCs             []string
}

// internodeSettings lists the settings for connections between nodes, hints and automatic repair.
var internodeSettings = []setting{
	choice("internode_compression", func(c *Config) *string { return &c.Internode.Compression }, "", "none", "dc", "all"),
	inBytes("internode_application_send_queue_capacity", "", func(c *Config) *int64 { return &c.Internode.SendBytes }),
	inBytes("internode_application_send_queue_reserve_endpoint_capacity", "", func(c *Config) *int64 { return &c.Internode.SendPeerBytes }),
	inBytes("internode_application_send_queue_reserve_global_capacity", "", func(c *Config) *int64 { return &c.Internode.SendAllBytes }),
	inBytes("internode_application_receive_queue_capacity", "", func(c *Config) *int64 { return &c.Internode.ReceiveBytes }),
	inBytes("internode_application_receive_queue_reserve_endpoint_capacity", "",
		func(c *Config) *int64 { return &c.Internode.ReceivePeerBytes }),
	inBytes("internode_application_receive_queue_reserve_global_capacity", "", func(c *Config) *int64 { return &c.Internode.ReceiveAllBytes }),
	inBytes("internode_max_message_size", "", func(c *Config) *int64 { return &c.Internode.MaxMessageBytes }),
	inBytes("internode_socket_send_buffer_size", "internode_send_buff_size_in_bytes",
		func(c *Config) *int64 { return &c.Internode.SendBufferBytes }),
	inBytes("internode_socket_receive_buffer_size", "internode_recv_buff_size_in_bytes",
		func(c *Config) *int64 { return &c.Internode.ReceiveBufferBytes }),
	choice("batchlog_endpoint_strategy", func(c *Config) *string { return &c.Internode.BatchlogStrategy }, "",
		"random_remote", "prefer_local", "dynamic_remote", "dynamic"),
	truth("refuse_clients_when_sick", func(c *Config) *bool { return &c.Internode.RefuseWhenSick }),
	{name: "hinted_handoff_disabled_datacenters", set: func(c *Config, v *yaml.Node, _ bool) error {
		dcs, err := words(v)
		c.Internode.Hints.DisabledDCs = dcs
		return err
	}},
	text("hints_directory", func(c *Config) *string { return &c.Internode.Hints.Dir }),
	duration("hints_flush_period", "hints_flush_period_in_ms", func(c *Config) *time.Duration { return &c.Internode.Hints.FlushPeriod }),
	size("max_hints_file_size", "max_hints_file_size_in_mb", "MiB", func(c *Config) *int64 { return &c.Internode.Hints.FileBytes }),
	size("max_hints_size_per_host", "max_hints_size_per_host_in_mb", "MiB", func(c *Config) *int64 { return &c.Internode.Hints.PerHostBytes }),
	// As in Cassandra 6, this setting is a block: auto_repair: {enabled: false}. The short form auto_repair: false has the same effect.
	{name: "auto_repair", set: func(c *Config, v *yaml.Node, _ bool) error {
		if v.Kind == yaml.MappingNode {
			for i := 0; i < len(v.Content); i += 2 {
				if name := v.Content[i].Value; name != "enabled" {
					return fmt.Errorf("%s is not supported: the tables' gc_grace_seconds determines the schedule", name)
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
	}, shown: func(c *Config) string { return strconv.FormatBool(c.Internode.AutoRepair) }},
	duration("auto_repair_full_interval", "", func(c *Config) *time.Duration { return &c.Internode.FullRepairInterval }),
	text("internode_secret_file", func(c *Config) *string { return &c.Internode.SecretFile }),
	truth("internode_secret_optional", func(c *Config) *bool { return &c.Internode.SecretOptional }),
	encryption("server_encryption_options", func(c *Config) *Encryption { return &c.Internode.Encryption }),
}

// inBytes returns a size setting that also has an old name. Under the old name, the value is a plain number of bytes. If the parameter
// "old" is empty, the old name is the new name plus the suffix _in_bytes.
func inBytes(name, old string, at func(*Config) *int64) setting {
	old = cmp.Or(old, name+"_in_bytes")
	return size(name, old, "B", at)
}
