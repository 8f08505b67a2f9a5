package config

import (
	"time"
)

// Streaming holds the settings for moving data between nodes.
type Streaming struct {
	Entire      bool
	Connections int
	KeepAlive   time.Duration
	JoinRing    bool
	TombstoneGC string // repair or timeout
	JointMoves  string // auto, always or never
}

const maxStreamConnections = 64
