package main

// viewBugs let a materialized view differ from its table, or remove what must stay.
var viewBugs = []bug{
	{"views: a row is judged by one SSTable", "storage/compaction/run.go", "p.MarkedElsewhere = b.hasMarker", "", engineTests, "TestCompactionKeepsRenewedViewRow"},
	{"views: a returning row uncovers deleted cells", "storage/viewarrival.go", "if ms[i].Entering ||", "if ms[i].Counter ||", engineTests, "TestErasedValueStaysOutOfView"},
	{"views: a stale replica deletes cells", "storage/viewarrival.go", "return now - int64(st.Schema().Options.GCGraceSeconds)", "return row.NoLocal", engineTests, "TestReturningRow"},
	{"views: a shorter life loses", "storage/internal/materialized/marker.go", "return v.superseding(c, next)", "return next", engineTests, "TestViewRowExpiresWithItsTableRow"},
	{"views: a purged column keeps its row", "storage/internal/materialized/marker.go", "old = max(old, purged)", "", engineTests, "TestPurgeKeepsNoRowInView"},
	{"views: a compaction changes the winner of a tie", "storage/compaction/run.go", "p.MayTie = b.mayHave", "", engineTests, "TestTieSurvivesCompaction"},
	{"views: a hidden update asks for no check", "storage/viewarrival.go", "if m.Late &&", "if m.Counter &&", engineTests, "TestHiddenUpdateAsksForCheck"},
	{"views: a restore repeats later removals", "storage/archive/restore.go", " || removesAfter(m, limit.Time)", "", engineTests, "TestRestoreOfViewUpdates"},
	{"views: a start forgets an interrupted write", "storage/viewsteps.go", "&& !v.opts.Restored", "&& v.opts.Restored", engineTests, "TestInterruptedDeletion"},
	{"follow-up: a restore does not wake its repair", "cluster/tables/tableops/backup.go", "ops.followAll(restoreEnded,", "ops.followAll(scrubbed,",
		guardTests, "TestRestoreWakesItsRepair"},
	{"follow-up: a kill loses the check of a view", "cluster/tables/tableops/followup.go", "ops.opts.ViewChecks.Suspect(v)", "",
		guardTests, "TestFollowUpsSurviveKills"},
	{"follow-up: a kill forgets a scrub", "cluster/tables/tableops/scrub.go", "defer ops.beginChange(ctx, t)()", "", guardTests, "TestFollowUpsSurviveKills"},
	{"follow-up: a kill forgets a replay", "cluster/tables/tableops/import.go", "ops.beginChange(ctx, ops.opts.Engine.Tables()...)", "ops.beginChange(ctx)",
		guardTests, "TestFollowUpsSurviveKills"},
}
