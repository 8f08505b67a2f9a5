package admin

import "time"

// ClientStats is the answer to clientstats.
type ClientStats struct {
	Clients []Client     `json:"clients"`
	Seen    []SeenClient `json:"by_protocol"`
}

// Client is a connection. Cipher and Protocol are those of TLS.
type Client struct {
	Address  string            `json:"address"`
	Cipher   string            `json:"cipher"`
	Protocol string            `json:"protocol"`
	Version  int32             `json:"version"`
	User     string            `json:"user"`
	Keyspace string            `json:"keyspace"`
	Requests int64             `json:"requests"`
	Options  map[string]string `json:"options"`
}

// SeenClient is the last connection from an address with a protocol version.
type SeenClient struct {
	Version string    `json:"protocol_version"`
	Address string    `json:"address"`
	At      time.Time `json:"last_seen"`
}

// Seeds is the answer to getseeds and reloadseeds: the seeds other than this node.
type Seeds struct {
	Seeds []string `json:"seeds"`
}

// GCStats is the answer to gcstats: the pauses of the garbage collector since the last call, in milliseconds.
type GCStats struct {
	Interval    float64 `json:"interval_ms"`
	Max         float64 `json:"max_gc_elapsed_ms"`
	Total       float64 `json:"total_gc_elapsed_ms"`
	Deviation   float64 `json:"stdev_gc_elapsed_ms"`
	Reclaimed   uint64  `json:"gc_reclaimed_bytes"`
	Collections uint32  `json:"collections"`
}
