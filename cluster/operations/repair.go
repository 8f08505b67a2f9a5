package operations

// RepairSchedule lists a node's automatic repairs.
type RepairSchedule struct {
	State string `json:"state"` // running, paused or off
	// Parts are the ranges that this node is responsible for, most urgent first.
	Parts []ScheduledRepair `json:"parts"`
}

// ScheduledRepair is one unit of the repair schedule: the tables of one keyspace in one token range.
type ScheduledRepair struct {
	Keyspace string `json:"keyspace"`
	Start    string `json:"start_token"`
	End      string `json:"end_token"`
	Every    int64  `json:"every_seconds"`  // the repair interval
	Last     int64  `json:"last,omitempty"` // start of the last successful repair, in Unix milliseconds
	// Due is the deadline for the next successful repair.
	Due     int64 `json:"due"`
	Running bool  `json:"running,omitempty"`
	// Failure is the error of the last attempt, if that attempt failed.
	Failure string `json:"failure,omitempty"`
	// Obstacle is the reason why the range could not be repaired now, if there is one.
	Obstacle string `json:"obstacle,omitempty"`
}

// RepairOptions select the ranges and replicas of a repair.
type RepairOptions struct {
	Names
	PrimaryRange bool `json:"primary_range,omitempty"`
	// Start and End are the tokens that bound the range to repair. Either both are set, or neither is.
	Start       string   `json:"start_token,omitempty"`
	End         string   `json:"end_token,omitempty"`
	DataCenters []string `json:"data_centers,omitempty"`
	Hosts       []string `json:"hosts,omitempty"`
	LocalDC     bool     `json:"local_dc,omitempty"`
	// Parallelism is "" for all replicas at once, "sequential" or "dc_parallel".
	Parallelism string `json:"parallelism,omitempty"`
	JobThreads  int    `json:"job_threads,omitempty"` // 0 means one thread
	Preview     bool   `json:"preview,omitempty"`
	Force       bool   `json:"force,omitempty"`
	// Full makes the repair compare all data. Validate makes it only check that the replicas agree on the data that are marked as
	// repaired. If neither field is set, the repair is incremental and compares the unrepaired data.
	Full     bool `json:"full,omitempty"`
	Validate bool `json:"validate,omitempty"`
	// Pull streams differences only to this node, and leaves the other replicas unchanged.
	Pull bool `json:"pull,omitempty"`
	// PaxosOnly finishes undecided conditional writes and compares nothing.
	PaxosOnly bool `json:"paxos_only,omitempty"`
	// IgnoreUnreplicated skips ranges that no other node has.
	IgnoreUnreplicated bool `json:"ignore_unreplicated,omitempty"`
}

// RepairProgress is the new output of a repair.
type RepairProgress struct {
	Lines []RepairLine `json:"lines"`
	Ended bool         `json:"ended"`
	Error string       `json:"error,omitempty"`
	// Done is the number of tables that are repaired so far, out of Total. A table that is partly repaired counts as a fraction.
	Done  float64 `json:"done,omitempty"`
	Total float64 `json:"total,omitempty"`
}

// RepairLine is one message of a repair.
type RepairLine struct {
	At   int64  `json:"at"` // milliseconds since 1970
	Text string `json:"text"`
}

// RepairSession is a running repair of one keyspace.
type RepairSession struct {
	ID           string   `json:"id"`
	State        string   `json:"state"`
	LastActivity int64    `json:"last_activity"` // seconds ago
	Coordinator  string   `json:"coordinator"`
	Participants []string `json:"participants"`
	// Done is the number of tables that the whole repair has finished so far, out of Total. A table that is partly repaired counts as a
	// fraction.
	Done  float64 `json:"done,omitempty"`
	Total float64 `json:"total,omitempty"`
}

// RepairSummary says how far a table is repaired on this node.
type RepairSummary struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	// Each token range of the table has a time at which it was last repaired. Oldest is the earliest of these times, and Newest is the
	// latest. They are in Unix milliseconds, and 0 means never.
	Oldest int64 `json:"min_repaired"`
	Newest int64 `json:"max_repaired"`
	// Sessions is the number of running incremental repairs. PendingSSTables and PendingBytes give the number and the size of the SSTables
	// that these repairs may mark as repaired.
	Sessions        int   `json:"pending_sessions"`
	PendingSSTables int   `json:"pending_sstables"`
	PendingBytes    int64 `json:"pending_bytes"`
}
