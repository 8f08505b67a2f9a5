package admin

// These verbs ask all nodes of the cluster. They are answered above the node, through Options.Extra.
var (
	CheckupVerb = declare[Nothing, Checkup]("checkup", 0)
	VitalsVerb  = declare[Nothing, ClusterVitals]("vitals", harmless).offered("Print each node's version, uptime, free disk, hints, clock, requests and memory")
)

// Verdict is the outcome of a check.
type Verdict string

// The verdicts. Unknown means that nothing unsafe was found, but something could not be asked.
const (
	Safe    Verdict = "ok"
	Unknown Verdict = "unknown"
	Unsafe  Verdict = "unsafe"
)

// Checkup is the answer to checkup. Its verdict is the worst of its checks.
type Checkup struct {
	Verdict Verdict `json:"verdict"`
	Checks  []Check `json:"checks"`
}

// Check is one line of the checklist.
type Check struct {
	Name string `json:"name"`
	// Goal says what holds if the check has no findings.
	Goal     string    `json:"goal"`
	Verdict  Verdict   `json:"verdict"`
	Findings []Finding `json:"findings,omitempty"`
}

// Finding is something that is unsafe, or that could not be asked. Command is a part of the mend, or "".
type Finding struct {
	Verdict Verdict `json:"verdict"`
	Problem string  `json:"problem"`
	Fix     string  `json:"mend,omitempty"`
	Command string  `json:"command,omitempty"`
}

// Silence says why a node has not answered. It is "" for a node that has.
type Silence string

// The reasons for silence.
const (
	Down           Silence = "down"
	EarlierVersion Silence = "earlier version"
	NoAnswer       Silence = "no answer"
)

// ClusterVitals is the answer to vitals, ordered by address.
type ClusterVitals struct {
	Nodes []NodeVitals `json:"nodes"`
}

// NodeVitals is a member of the cluster, and what it has told.
type NodeVitals struct {
	Address string  `json:"address"`
	HostID  string  `json:"host_id"`
	Self    bool    `json:"self,omitempty"`
	Silence Silence `json:"silence,omitempty"`
	// ClockAheadMS is how far its clock is at least ahead of that of the node that was called. It is nil if unknown.
	ClockAheadMS *int64  `json:"clock_ahead_ms,omitempty"`
	Vitals       *Vitals `json:"vitals,omitempty"`
}

// Vitals is a node at one moment. Sizes are in bytes, and counts are totals since its start. Nodes of different versions
// exchange it, so a field keeps its name and meaning.
type Vitals struct {
	Version string `json:"version"`
	At      int64  `json:"at"`      // milliseconds since 1970
	Started int64  `json:"started"` // seconds since 1970
	Uptime  int64  `json:"uptime"`  // seconds

	// InMemory says that the node has no disk.
	InMemory bool  `json:"in_memory,omitempty"`
	DiskFree int64 `json:"disk_free"`
	// Hints is what the node keeps for others.
	Hints int64 `json:"hints"`

	Reads        Requests `json:"reads"`
	Writes       Requests `json:"writes"`
	Timeouts     int64    `json:"timeouts"`
	Unavailables int64    `json:"unavailables"`
	Failures     int64    `json:"failures"`

	// Heap is that of the whole process.
	Heap          int64 `json:"heap"`
	Memtables     int64 `json:"memtables"`
	RequestMemory int64 `json:"request_memory"`
	MemoryLimit   int64 `json:"memory_limit"`

	Compactions CompactionStats `json:"compactions"`
}

// Requests has a count, and the latencies of the last minutes in milliseconds: 0 if none was measured.
type Requests struct {
	Count int64   `json:"count"`
	P50   float64 `json:"p50"`
	P99   float64 `json:"p99"`
}
