package main

const (
	refill   = "cluster/antientropy/refill/"
	marks    = "cluster/antientropy/tableevents/marks.go"
	marking  = "cluster/antientropy/refill/refillpart/marks.go"
	promise  = "TestRefillKeepsPromise"
	evidence = "TestNothingGoesWithoutEvidence"
	ageTests = "./internal/nodetests/agetest"
)

// refillBugs break the rules by which a replica that has lost tombstones keeps or removes rows.
var refillBugs = []bug{
	{"refill: a purge leaves no mark", "cluster/node/node_engine.go", "refillpart.NotePurge(n.life, n.events, t, timestamp)", "nil", nodes, promise},
	{"refill: an SSTable that is dropped unread leaves no mark", "storage/compaction/run.go", "t.purged = max(t.purged, x.MaxTimestamp)", "_ = x", "./storage", "TestPurgeIsAnnounced"},
	{"refill: the rows of a damaged SSTable are not fetched", refill + "refillpart/salvage.go", "if !s.opts.Cluster.HasPeers() {\n\t\treturn nil", "if true {\n\t\treturn nil", nodes, "TestDamageIsRepaired"},
	{"refill: a wrong clock decides whether a node has missed a TRUNCATE", "cluster/antientropy/tableevents/records.go",
		"if m.Epoch == 0 || firstStart.Epoch == 0 {", "if true {", nodes, "TestCopyWithFastClockMissesTruncate"},
	{"refill: a power cut takes the mark", marks, "g.Engine.Sync())", "nil)", nodes, promise},
	{"refill: old imported tombstones leave no mark", "storage/pins.go", "purged = max(purged, t.MaxTimestamp)", "", nodes, promise},
	{"refill: an upgrade leaves no mark", "cluster/node/node_engine.go", "err = n.Refills.TakeOver()", "", nodes, promise},
	{"refill: a node without marks has purged nothing", marking, "; !keeps {", "; false {", nodes, promise},
	{"refill: marks are not passed on", "cluster/antientropy/tableevents/peers.go", "&& g.Exists(id) {", "&& !g.Exists(id) {", nodes, promise},
	{"refill: marks stay low after a rolling upgrade", marks, "err := g.cover(t.ID); err != nil", "err := error(nil); t == nil", nodes, promise},
	{"refill: marks leave with a node", mover + "bootstrap.go", "d.learnMarks(ctx, streaming)", "d.learnMarks(ctx, streaming[:0])", nodes, "TestPurgeDuringMove"},
	{"refill: marks of counters are ordinary", marking, "if t.Counter {", "if false {", ageTests, "TestRefillOfEachKind"},
	{"refill: marks in memory count as saved", marks, "ok && timestamp <= saved.(int64)", "ok && saved == nil || timestamp <= known.PurgeMark(table)", "./cluster/antientropy/tableevents", "TestMarkAfterFullDisk"},
	{"refill: tombstones that can be purged are not fetched", repairFolder + "repair.go", " || r.surplus != nil {", " {", nodes, promise},
	{"refill: rows above the mark are removed", refill + "settle.go", "UpTo: mark}", "UpTo: 1 << 62}", nodes, promise},
	{"refill: the range is not fetched again", refill + "settle.go", "w.fetch(ctx, x.Range, x.sources)", "w.fetch(ctx, x.Range, nil)", nodes, promise},
	{"refill: no snapshot is taken", refill + "settle.go", "return w.Snapshot(ctx, w.table)", "return nil", nodes, promise},
	{"refill: a restored replica counts as whole", pinning, "events.NoteRestored(t.ID)", "nil", nodes, promise},
	{"refill: a refilled replica counts as restored", marks, "(olderVersion || theirs[restored].Has(table))", "true", nodes, promise},
	{"refill: a replica without data counts as whole", marks, "bare > 0 {", "bare < 0 {", "./cluster/antientropy/tableevents", "TestIncompleteAfterBareJoin"},
	{"refill: a dead replica counts as whole", marking, "incomplete = append(incomplete, common(x)...)", "", nodes, promise},
	{"refill: rows that are imported meanwhile are removed", "cluster/tables/tableops/hooks.go", "errors.Join(opts.Gaps.Spare(t.ID), ", "errors.Join(", nodes, promise},
	{"refill: rows that this node owes are removed", marking, "t.Keyspace, metadata.Owed)", "t.Keyspace, metadata.Released)", nodes, "TestLossBesideEmptyReplica"},
	{"refill: a second loss is no doubt", refill + "decide.go", "case f.secondLoss:", "case false:", "./" + refill, evidence},
	{"refill: a file without tombstones causes a removal", refill + "decide.go", "f.lostTombstones && (", "(", "./" + refill, evidence},
	{"refill: new rows cause a removal", refill + "decide.go", "case f.oldest > f.mark:", "case false:", "./" + refill, evidence},
	{"refill: the gap of an older version causes a removal", refill + "decide.go", " || !f.discards", "", "./" + refill, evidence},
	{"refill: a write in flight is not awaited", refill + "settle.go", "w.Coordinator.Timeouts().Write", "0", "./" + refill, "TestWriteInFlightReturns"},
	{"refill: static cells stay", "storage/compaction/trimmed.go", "s.part.Static = s.remains(p, p.Static)", "", ageTests, "TestRefillOfEachKind"},
	{"refill: a regained range is served at once", "cluster/node/node_metadata.go", "n.Refills.CloseRegained(next)", "", nodes, "TestForcedMoveHidesDoubtfulRows"},
	{"refill: a regained range is served on a full disk", "cluster/antientropy/refill/refillpart/refill.go", "rf.opts.Gaps.LoseInMemory(gaps...)", "", nodes, "TestForcedMoveHidesDoubtfulRows"},
	{"refill: a damaged holder delivers", refill + "filler.go", "if w.gap.LostTombstones() {", "if false {", nodes, "TestDamagedHolderDeliversNothing"},
}
