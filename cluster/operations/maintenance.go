package operations

// Verify says how to check SSTables.
type Verify struct {
	Extended     bool `json:"extended,omitempty"`
	Quick        bool `json:"quick,omitempty"`
	CheckVersion bool `json:"check_version,omitempty"`
	CheckTokens  bool `json:"check_tokens,omitempty"`
	// MarkUnrepaired says that an SSTable is marked as unrepaired if it turns out to be damaged.
	MarkUnrepaired bool `json:"mark_unrepaired,omitempty"`
	// FailurePolicy says that the disk failure policy is applied if an SSTable turns out to be damaged.
	FailurePolicy bool `json:"failure_policy,omitempty"`
}

// CacheKind is one of the caches.
type CacheKind string

// The caches that can be emptied.
const (
	KeyCache CacheKind = "key"
	RowCache CacheKind = "row"
)

// Import describes an import of SSTable folders into a table.
type Import struct {
	Directories []string `json:"directories"`
	// Snapshot names a snapshot of the table that the node copies in, instead of Directories.
	Snapshot string `json:"snapshot,omitempty"`
	// KeepLevel and KeepRepaired preserve the SSTables' level and repair state.
	KeepLevel    bool `json:"keep_level,omitempty"`
	KeepRepaired bool `json:"keep_repaired,omitempty"`
	NoVerify     bool `json:"no_verify,omitempty"`
	NoTokens     bool `json:"no_tokens,omitempty"`
	Extended     bool `json:"extended_verify,omitempty"`
	Copy         bool `json:"copy_data,omitempty"`
	KeepCaches   bool `json:"no_invalidate_caches,omitempty" noeffect:"nodetool import -c"`
	// SkipDropped accepts SSTables whose values stay hidden because their column was dropped and added again.
	SkipDropped bool `json:"skip_dropped,omitempty"`
	// Refresh imports the SSTables that were put into the table's own folder, as nodetool refresh does.
	Refresh bool `json:"refresh,omitempty"`
}

// ImportResult is the result of an import.
type ImportResult struct {
	Imported int `json:"imported"` // SSTables
	// Failed lists the directories that were not imported. The key is the directory, and the value is the reason.
	Failed map[string]string `json:"failed,omitempty"`
	// Warning describes work that the node still has to do after the import.
	Warning string `json:"warning,omitempty"`
}
