package operations

// PoolStats is the answer to tpstats.
type PoolStats struct {
	Pools []Pool     `json:"thread_pools"`
	Verbs []VerbWait `json:"messages"`
}

// Pool counts the tasks of one kind. Name is the name of the thread pool that runs such tasks in Cassandra.
type Pool struct {
	Name           string `json:"name"`
	Active         int64  `json:"active"`
	Pending        int64  `json:"pending"`
	Completed      int64  `json:"completed"`
	Blocked        int64  `json:"blocked"`
	BlockedAllTime int64  `json:"all_time_blocked"`
}

// VerbWait describes the internode messages of one type: how many were dropped, and how long they waited in the queue. The waiting times
// are in microseconds.
type VerbWait struct {
	Verb    string      `json:"verb"`
	Dropped int64       `json:"dropped"`
	Waited  Percentiles `json:"waited_micros"`
}
