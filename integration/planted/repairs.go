package main

const (
	pins     = "cluster/internal/autorepair/pins.go"
	pinning  = "cluster/repair_pins.go"
	arrivals = "storage/arrivals/arrivals.go"
	nodes    = "./cluster"
	months   = "TestRepairedIsTrue"
	pruning  = "cluster/internal/refill/prune.go"
)

// repairBugs break the rules that decide which data count as repaired.
var repairBugs = []bug{
	{"repaired: imported tombstones are not pinned", "storage/pins.go", "if pin == nil || from == row.NoLocal {", "if pin == nil || from > 0 {", nodes, months},
	{"repaired: a late hint's tombstone is not pinned", pinning, "return age > int64(", "return age < 0 && age > int64(", nodes, months},
	{"repaired: a repair that began before the arrival ends a pin", pins, "if slices.Contains(pin.repairs, repair) {", "if pin != nil {", nodes, months},
	{"repaired: the repair of one range ends a pin", pins, "pin.Ranges.Within(shared).Without(repaired)", "nil", nodes, months},
	{"repaired: no repair ends a pin", pins, "if pin.arriving == 0 {", "if pin.arriving < 0 {", nodes, months},
	{"repaired: a restart forgets the pins", pinning, "rs.pins.Load(rs.events.Pins())", "rs.pins.Load(nil)", nodes, "TestLossIsNotRepaired"},
	{"repaired: refilled data count as repaired", pinning, "\treturn rs.distrust(t)\n", "\treturn nil\n", nodes, "TestLossIsNotRepaired"},
	{"repaired: an incremental repair trusts imported SSTables", "cluster/repair_command.go", "case c.o.Full, c.allData:", "case c.o.Full:", nodes, "TestImportIsNotRepaired"},
	{"repaired: an incremental repair overlooks an early purge", pinning, " || rs.mayHavePurgedEarly(id)", "", nodes, "TestIncrementalAfterEarlyPurge"},
	{"repaired: a longer grace hides an early purge", pinning, "&& rs.ledger.ByTime(was)", "&& !rs.ledger.ByTime(was)", nodes, "TestIncrementalAfterEarlyPurge"},
	{"repaired: an import protects deleted rows", "cluster/internal/refill/imports.go", "m.unknown = at", "_ = at", nodes, "TestLossAfterImport"},
	{"repaired: imported rows count as deleted", "storage/answer/surplus.go", " && !isLate(timestamp)", "", nodes, "TestLossAfterImport"},
	{"repaired: backdated writes count as deleted", "cluster/node_engine.go", "hooks.Arriving = n.Refills.arriving", "", nodes, months},
	{"repaired: restored writes count as deleted", "storage/apply.go", "return e.hooks.Load().arriving(ms) }", "return nil }", nodes, "TestLossKeepsBackdated"},
	{"repaired: a backdated write is protected forever", "cluster/internal/backdated/backdated.go", "arrival >= micros", "arrival >= 0", nodes, "TestOldCopyWithBackdated"},
	{"repaired: an import is protected forever", "cluster/internal/refill/imports.go", "f.At*1000 < since", "f.At < 0", nodes, "TestOldCopyWithBackdated"},
	{"repaired: a move leaves backdated rows on one node", "cluster/internal/mover/data.go", "d.spreadBackdated(ctx, pieces)", "nil", nodes, "TestMoveSpreadsBackdated"},
	{"repaired: the snapshot of an import can be cleared", "cluster/tables_snapshots.go", "picked && shown.AwaitsRepair", "!picked", nodes, "TestLossAfterImport"},
	{"repaired: a missed write counts as deleted", coordinator + "write.go", "w.c.misses.Write(w.body, w.absent)", "", nodes, months},
	{"repaired: a silent replica counts as having the write", coordinator + "write.go", "err != nil {\n\t\tw.absent", "err != nil && !silent {\n\t\tw.absent", nodes, "TestLossKeepsMissedWrite"},
	{"repaired: a restored log counts as spread", "cluster/tables_import.go", "stats.Mutations > 0", "stats.Mutations < 0", nodes, "TestLossKeepsMissedWrite"},
	{"repaired: an import without a snapshot counts as spread", pruning, "fetched || t.lacksRepairAfter(p.keepUntil)", "fetched", nodes, "TestLossKeepsMissedWrite"},
	{"repaired: one witness outvotes a quorum", pruning, "(at, t.silent, spread)", "(at, 1, spread)", nodes, "TestTwoLossesKeepQuorumWrite"},
	{"repaired: a write that a witness had is protected", pruning, "(at, t.silent, spread)", "(at, 2, spread)", nodes, "TestMissedWriteStaysDeleted"},
	{"repaired: a missed write is protected forever", pruning, "(at, t.silent, spread)", "(at, t.silent, 0)", nodes, "TestMissedWriteStaysDeleted"},
	{"repaired: a move forgets the missed writes", "cluster/refill_events.go", ", theirs.Missed(t.ID)...", "", nodes, "TestMissedWriteMoves"},
	{"repaired: missed writes are only in the commit log", "cluster/refill.go", "rf.background.Go(rf.missed.keepFlushed)", "", nodes, "TestMissedWriteOutlivesLog"},
	{"repaired: a huge timestamp counts as old", "cluster/internal/backdated/backdated.go", " && at < row.Timeless", "", nodes, "TestLossKeepsTimeless"},
	{"repaired: a node without its records guesses", pruning, "p.mustAsk && !p.settled", "false", nodes, "TestLostRecordOfBackdated"},
	{"repaired: backdated partitions are not compared", "cluster/repair_changes.go", "since, c.backdatedIn(t, all)", "since, nil", nodes, months},
	{"repaired: a baseline outlives the grace of a new tombstone", arrivals, "!b.mayPurge(cutoff)", "cutoff.Now > 0", "./storage", "TestArrivals"},
	{"repaired: a baseline outlives the purge of a new tombstone", arrivals, "b.mayPurge(task.Cutoff) || ", "", "./storage", "TestArrivals"},
	{"repaired: a hidden tombstone deletes a copied row on one replica", coordinator + "shadowed.go", "old && hasValues {", "old && hasValues && m == nil {", nodes, months},
	{"repaired: a repair overlooks a missing file", "storage/sstable/missing.go", "name); !found {", "name); !found && r.Suspect() {", nodes, months},
	{"repaired: the time of being off does not count", "cluster/repair_auto.go", "Trusted: rs.clock.Trusted,", "", nodes, "TestTimeOffCounts"},
}
