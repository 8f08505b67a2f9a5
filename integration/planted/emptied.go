package main

// emptiedBugs harm a table that is truncated or dropped, and then restored from its snapshots.
var emptiedBugs = []bug{
	{"emptied: a run of update writes after a TRUNCATE", "cmd/helenus/internal/bulk/replay.go", "server.Targets = r.watch.Guard(server.Targets)", "",
		bulkTests, "TestTruncatedTableComesBackWhole"},
}
