package operations

// Verdict is the outcome of a check.
type Verdict string

// These are the verdicts of a check. Unknown means that nothing unsafe was found, but some information could not be obtained.
const (
	Safe    Verdict = "ok"
	Unknown Verdict = "unknown"
	Unsafe  Verdict = "unsafe"
)

// Checkup is the answer to nodetool checkup. Its field Verdict holds the worst verdict among the checks.
type Checkup struct {
	Verdict Verdict `json:"verdict"`
	Checks  []Check `json:"checks"`
}

// Check is one line of the checklist.
type Check struct {
	Name string `json:"name"`
	// Goal states the condition that the check tests. The condition holds if the check has no findings, or only safe ones.
	Goal     string    `json:"goal"`
	Verdict  Verdict   `json:"verdict"`
	Findings []Finding `json:"findings,omitempty"`
}

// Finding describes something that is unsafe or could not be checked, or gives a figure that is safe. Its Fix field says how to correct
// the problem. Its Command field holds the command to run for that, and may be empty.
type Finding struct {
	Verdict Verdict `json:"verdict"`
	Problem string  `json:"problem"`
	Fix     string  `json:"mend,omitempty"`
	Command string  `json:"command,omitempty"`
}

// Silence is the reason why a node has not answered. It is empty for a node that has answered.
type Silence string

// These are the reasons why a node may not answer.
const (
	Down           Silence = "down"
	EarlierVersion Silence = "earlier version"
	NoAnswer       Silence = "no answer"
)

// Vitals holds the key figures of a node at one moment. Sizes are in bytes, and counts are totals since the node started. Nodes of
// different versions exchange this struct, so a field must never change its name or meaning.
type Vitals struct {
	Version string `json:"version"`
	At      int64  `json:"at"`      // milliseconds since 1970
	Started int64  `json:"started"` // seconds since 1970
	Uptime  int64  `json:"uptime"`  // seconds

	// InMemory says that the node has no disk.
	InMemory bool  `json:"in_memory,omitempty"`
	DiskFree int64 `json:"disk_free"`
	// Encryption is left out if the node has neither keys nor encrypted files.
	Encryption Encryption `json:"encryption,omitzero"`
	// BackupAge is the age in seconds of the last complete backup. It is nil if the node knows of none.
	BackupAge *int64 `json:"backup_age,omitempty"`
	// Undo is left out if the node has no undo window.
	Undo Undo `json:"undo,omitzero"`
	// Hints is the size of the hints that the node stores for other nodes.
	Hints int64 `json:"hints"`

	Reads        Requests `json:"reads"`
	Writes       Requests `json:"writes"`
	Timeouts     int64    `json:"timeouts"`
	Unavailables int64    `json:"unavailables"`
	Failures     int64    `json:"failures"`
	// Errors counts all errors that clients have got, by the names of their codes. It is nil for a node of an earlier version.
	Errors map[string]int64 `json:"errors,omitzero"`

	// Heap is the heap size of the whole process.
	Heap          int64 `json:"heap"`
	Memtables     int64 `json:"memtables"`
	RequestMemory int64 `json:"request_memory"`
	MemoryLimit   int64 `json:"memory_limit"`

	Compactions CompactionStats `json:"compactions"`
}

// Requests holds the number of requests of one kind, and two percentiles of their latency. The percentiles cover the last few minutes and
// are in milliseconds. They are 0 if no latency was measured.
type Requests struct {
	Count int64   `json:"count"`
	P50   float64 `json:"p50"`
	P99   float64 `json:"p99"`
}
