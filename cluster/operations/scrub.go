package operations

// ScrubArguments are the arguments of scrub.
type ScrubArguments struct {
	RewriteArguments
	DryRun bool `json:"dry_run,omitempty"`
}

// GivenUp is what a scrub gives up in one table.
type GivenUp struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	// Partitions counts the unreadable partitions of each damaged SSTable.
	Partitions map[string]int `json:"partitions,omitempty"`
	// Ranges lists the token ranges with lost rows that have no other replica, each as "(START,END]".
	Ranges []string `json:"ranges,omitempty"`
	// Harm is set by a dry run if the scrub needs --skip-corrupted. It gives the reason as a clause, and then advice.
	Harm string `json:"harm,omitempty"`
}
