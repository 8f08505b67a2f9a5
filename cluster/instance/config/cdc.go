package config

// CDC holds the settings of change data capture.
type CDC struct {
	Enabled, BlockWrites bool
	Dir                  string // "" means a folder in DataDir
	Bytes                int64  // 0 leaves it to the node
}

var cdcSettings = []setting{
	truth("cdc_enabled", func(c *Config) *bool { return &c.CDC.Enabled }),
	truth("cdc_block_writes", func(c *Config) *bool { return &c.CDC.BlockWrites }),
	text("cdc_raw_directory", func(c *Config) *string { return &c.CDC.Dir }),
	size("cdc_total_space", "cdc_total_space_in_mb", "MiB", func(c *Config) *int64 { return &c.CDC.Bytes }),
}
