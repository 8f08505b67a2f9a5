package operations

// Handoff is the answer to statushandoff.
type Handoff struct {
	Running     bool     `json:"running"`
	Paused      bool     `json:"paused"`
	DisabledDCs []string `json:"disabled_data_centers,omitempty"`
	WindowMS    int64    `json:"window_ms"`
}

// PendingHints describes the hints stored for a node. Times are milliseconds since 1970.
type PendingHints struct {
	HostID     string `json:"host_id"`
	Address    string `json:"address"`
	Port       int    `json:"port"`
	Rack       string `json:"rack"`
	DataCenter string `json:"data_center"`
	Status     string `json:"status"` // UP or DOWN
	Files      int    `json:"total_files"`
	Newest     int64  `json:"newest"`
	Oldest     int64  `json:"oldest"`
}
