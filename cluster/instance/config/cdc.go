package config

// CDC holds the settings of change data capture.
type CDC struct {
	Enabled, BlockWrites bool
	Dir                  string // "" means a folder in DataDir
	// Bytes is the disk space for captured changes. With 0 the node chooses the size.
	Bytes int64
}
