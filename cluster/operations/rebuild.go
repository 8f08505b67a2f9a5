package operations

// RebuildOptions say which data a node streams in a rebuild, and from which nodes. An empty field sets no restriction.
type RebuildOptions struct {
	DataCenter     string   `json:"data_center,omitempty"`
	ExcludeLocalDC bool     `json:"exclude_local_dc,omitempty"`
	Sources        []string `json:"sources,omitempty"`
	Keyspace       string   `json:"keyspace,omitempty"`
	Tokens         string   `json:"tokens,omitempty"` // as "(1,2],(5,9]"
}
