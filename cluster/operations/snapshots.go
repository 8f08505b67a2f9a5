package operations

// Snapshot describes the snapshot of one table under one tag. Sizes are in bytes, and times are in milliseconds since 1970.
type Snapshot struct {
	Tag      string `json:"snapshot"`
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	// True is the snapshot's true size, which is the space that deleting the snapshot would free.
	True int64 `json:"true_size"`
	// Tables is the part of the snapshot's true size that SSTables take up, in bytes.
	Tables  int64 `json:"true_tables_size"`
	Size    int64 `json:"size_on_disk"`
	Created int64 `json:"creation_time"`
	Expires int64 `json:"expiration_time"` // 0: never
	// Held says that a backup is copying the snapshot, so that it cannot be cleared.
	Held bool `json:"held,omitempty"`
	// AwaitsRepair is always false, because no snapshot has to wait for a repair any more. Scripts may still read the key.
	AwaitsRepair bool `json:"awaits_repair"`
}
