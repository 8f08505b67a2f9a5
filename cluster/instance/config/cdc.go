package config

// CDC holds the settings of change data capture.
type CDC struct {
	Enabled, BlockWrites bool
	Dir                  string // "" means a folder in DataDir
	// Bytes is the disk space for captured changes. With 0 the node chooses the size.
	Bytes int64
}

var cdcSettings = []setting{
	truth("cdc_enabled", func(c *Config) *bool { return &c.CDC.Enabled }),
	truth("cdc_block_writes", func(c *Config) *bool { return &c.CDC.BlockWrites }),
	text("cdc_raw_directory", func(c *Config) *string { return &c.CDC.Dir }),
	size("cdc_total_space", "cdc_total_space_in_mb", "MiB", func(c *Config) *int64 { return &c.CDC.Bytes }),
}
