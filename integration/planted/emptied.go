package main

// emptiedBugs harm a table that is truncated or dropped, and then restored from its snapshots.
var emptiedBugs = []bug{
	{"emptied: a run of update writes after a TRUNCATE", "cmd/helenus/internal/bulk/replay.go", "server.Targets = r.watch.Guard(server.Targets)", "",
		bulkTests, "TestTruncatedTableComesBackWhole"},
	{"emptied: each node names its own snapshot", "storage/snapshot/snapshot.go", "sn.agreed.Store(id, millis)", "_ = id",
		guardTests, "TestImportTakesSnapshotsOfOneStatement"},
	{"emptied: delete misses a write that was on its way", "cmd/helenus/internal/bulk/edit.go", "changes.lookAgainAfter = r.Margin", "",
		bulkTests, "TestLateWriteLeavesNoHalfRow"},
}
