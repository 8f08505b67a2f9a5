package main

const (
	replicaFolder                         = "cluster/requests/replica/"
	afterTruncation, afterPurge, lostDisk = "TestStoredWritesAfterTruncation", "TestStoredWritesAfterPurge", "TestReplicaWithLostDisk"
)

// replicaBugs take out safeguards of replica.Assemble, to show that the simulator runs them.
var replicaBugs = []bug{
	{"replica: a hint outlives a truncation", replicaFolder + "hints.go", " || made <= r.events.EmptiedAt(m.Table.ID)", "", replica, afterTruncation},
	{"replica: a batch outlives a truncation", replicaFolder + "assemble.go", "s.r.events.EmptiedAt(table)", "0", replica, afterTruncation},
	{"replica: a commit outlives a truncation", replicaFolder + "paxos.go", "a.r.events.EmptiedAt(table)", "0", replica, afterTruncation},
	{"replica: a batch outlives a purge", replicaFolder + "assemble.go", "s.r.events.PurgedAnywhere(t)", "0", replica, afterPurge},
	{"replica: Paxos state has no cutoff times", replicaFolder + "expiry.go", "if t == nil {\n\t\treturn l\n\t}", "if a != nil {\n\t\treturn l\n\t}", replica, afterPurge},
	{"replica: a commit outlives a purge", replicaFolder + "expiry.go", "return a.r.events.Purged(", "return 0 * a.r.events.Purged(", replica, afterPurge},
	{"replica: lost votes count as never given", replicaFolder + "paxos.go", "r.gaps.HasKey(a.table, q.Key)", "false", replica, lostDisk},
	{"replica: lost rows count as absent", "cluster/antientropy/refill/gaps.go",
		"Touches(rd *request.Read) bool {", "Touches(rd *request.Read) bool { g = nil;", replica, lostDisk},
}
