package main

// viewBugs let a materialized view differ from its table, or remove what must stay.
var viewBugs = []bug{
	{"views: a row is judged by one SSTable", "storage/compaction/run.go", "p.MarkedElsewhere = b.hasMarker", "", engineTests, "TestCompactionKeepsRenewedViewRow"},
	{"views: a returning row uncovers deleted cells", "storage/derive.go", "if ms[i].Entering {", "if ms[i].Counter {", engineTests, "TestErasedValueStaysOutOfView"},
	{"views: a stale replica deletes cells", "storage/derive.go", "return now - int64(st.Schema().Options.GCGraceSeconds)", "return row.NoLocal", engineTests, "TestReturningRow"},
	{"views: a shorter life loses", "storage/internal/materialized/marker.go", "return v.superseding(c, next)", "return next", engineTests, "TestViewRowExpiresWithItsTableRow"},
	{"views: a purged column keeps its row", "storage/internal/materialized/marker.go", "old = max(old, purged)", "", engineTests, "TestPurgeKeepsNoRowInView"},
	{"views: a restore repeats later removals", "storage/archive/restore.go", " || removesAfter(m, limit.Time)", "", engineTests, "TestRestoreOfViewUpdates"},
	{"views: a start forgets an interrupted write", "storage/viewsteps.go", "&& !e.opts.Restored", "&& e.opts.Restored", engineTests, "TestInterruptedDeletion"},
}
