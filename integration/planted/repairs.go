package main

const (
	pins     = "cluster/internal/autorepair/pins.go"
	pinning  = "cluster/repair_pins.go"
	arrivals = "storage/arrivals/arrivals.go"
	nodes    = "./cluster"
	months   = "TestRepairedIsTrue"
	mishaps  = "TestLossNeverGuesses"
	watching = "cluster/refill_unconfirmed.go"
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
	{"repaired: a missed write counts as deleted", coordinator + "lone.go", "w.c.misses.Write(w.body, w.absent)", "", nodes, months},
	{"repaired: a silent replica counts as having the write", coordinator + "write.go", "err != nil {\n\t\tw.absent", "err != nil && !silent {\n\t\tw.absent", nodes, "TestLossKeepsMissedWrite"},
	{"repaired: a restored log counts as spread", "cluster/tables_import.go", "stats.Mutations > 0", "stats.Mutations < 0", nodes, "TestLossKeepsMissedWrite"},
	{"repaired: an import without a snapshot counts as spread", pruning, "fetched || t.lacksRepairAfter(p.keepUntil)", "fetched", nodes, "TestLossKeepsMissedWrite"},
	{"repaired: one witness outvotes a quorum", pruning, "(timestamp, t.silent, p.reportsFrom(t))", "(timestamp, 1, p.reportsFrom(t))", nodes, "TestTwoLossesKeepQuorumWrite"},
	{"repaired: a write that a witness had is protected", pruning, "(timestamp, t.silent, p.reportsFrom(t))", "(timestamp, 2, p.reportsFrom(t))", nodes, "TestMissedWriteStaysDeleted"},
	{"repaired: a missed write is protected forever", pruning, "(timestamp, t.silent, p.reportsFrom(t))", "(timestamp, t.silent, 0)", nodes, "TestMissedWriteStaysDeleted"},
	{"repaired: a move forgets the missed writes", "cluster/refill_events.go", "theirs.Missed(t.ID)", "theirs.Missed(t.ID)[:0]", nodes, "TestMissedWriteMoves"},
	{"repaired: missed writes are only in the commit log", "cluster/refill.go", "rf.background.Go(rf.missed.flushReports)", "", nodes, "TestMissedWriteOutlivesLog"},
	{"repaired: a huge timestamp counts as old", "cluster/internal/backdated/backdated.go", " && at < row.Timeless", "", nodes, "TestLossKeepsTimeless"},
	{"repaired: a node without its records guesses", pruning, "p.mustAsk && p.verdict == undecided", "false", nodes, "TestLostRecordOfBackdated"},
	{"repaired: a replica does not watch a peer's lone write", "cluster/internal/replica/serve.go", "r.opts.Lone(q.From, ms)", "", nodes, mishaps},
	{"repaired: a coordinator does not watch its own lone write", coordinator + "lone.go", "w.c.lone(w.c.self.Internode, ms)", "", nodes, mishaps},
	{"repaired: a restarted coordinator confirms", "cluster/internal/missed/watch.go", "c.Uptime < time.Since(x.opened)", "c.Uptime < 0", nodes, mishaps},
	{"repaired: a running write is confirmed", "cluster/internal/missed/confirm.go", "running <= round", "running > round", nodes, mishaps},
	{"repaired: a start forgets the unconfirmed writes", watching, "len(spans) == 0 ||", "!upgraded ||", nodes, mishaps},
	{"repaired: two damaged replicas guess", pruning, "t.silent > 1", "t.silent > 2", nodes, mishaps},
	{"repaired: two damaged replicas keep a huge timestamp", pruning, "-1 || !schema.IsSystem(w.table.Keyspace)", "-1", nodes, mishaps},
	{"repaired: a missed write stays after its grace", pruning, " && (p.graceless || !p.NeedsConsent(p.table))", "", nodes, mishaps},
	{"repaired: the operator cannot keep rows", pruning, "p.verdict == keepRows", "p.verdict > keepRows", nodes, mishaps},
	{"repaired: an older version's rows count as spread", "cluster/node_engine.go", "last != nil && !n.clock.Previous().Watched", "false", nodes, "TestLossAfterUpgrade"},
	{"repaired: a failed start ends the doubt about an upgrade", "cluster/internal/clock/past.go", "c.previous.Watched || c.watched", "true", nodes, "TestLossAfterUpgrade"},
	{"repaired: the doubt about an upgrade is only in the commit log", watching, "mw.engine.FlushEssential(mw.life)", "mw.engine.Sync()", nodes, "TestLossAfterUpgrade"},
	{"repaired: a flush overtakes its records", "storage/table/flush.go", "err = ts.flushAhead(m)", "", "./storage", "TestFlushFirst"},
	{"repaired: a restore is recorded only at its end", "cluster/node_engine.go", "= n.Refills.missed.uncoordinated", "= nil", nodes, "TestCrashInRestore"},
	{"repaired: backdated writes are only in the commit log", "cluster/refill_backdated.go", "return recordTables", "return recordTables[:1]", nodes, "TestBackdatedOutlivesLog"},
	{"repaired: an import is only in the commit log", "storage/hooks.go", "e.FlushEssential(context.Background())", "context.Background().Err()", nodes, "TestEvidenceSurvives"},
	{"repaired: inherited records are only in the commit log", "cluster/internal/mover/data.go", ", d.Engine.FlushEssential(ctx)", "", nodes, "TestMovedRecordOutlivesLog"},
	{"repaired: a lost disk takes records unnoticed", "storage/essential.go", "!e.opts.DiskLost", "true", nodes, "TestEvidenceSurvives"},
	{"repaired: a longer grace ends the doubt", pruning, "return t.repaired\n", "return 1 << 62\n", nodes, "TestEvidenceSurvives"},
	{"repaired: a move leaves old rows on one replica if no repair is known", "cluster/internal/tableevents/backdated.go", "return last >= ", "return !oldest.IsZero() && last >= ", nodes, "TestMoveSpreadsUnrepaired"},
	{"repaired: a move confirms a write", "cluster/refill_events.go", "theirs.Unconfirmed()", "theirs.Unconfirmed()[:0]", nodes, "TestUnconfirmedWriteMoves"},
	{"repaired: a write overtakes its record on a full disk", "storage/essential.go", "p.waiting.Store(true)", "", "./storage", "TestEssentialWritesKeepOrder"},
	{"repaired: an old copy's rows count as new", watching, "min(mw.clock.Previous()", "max(mw.clock.Previous()", nodes, "TestCopyFromBeforeUpgrade"},
	{"repaired: a lone conditional write is not watched", coordinator + "round.go", "w.watchHere(ms)", "_ = ms", "./cluster/internal/agetest", "TestLoneWritesSurviveLoss"},
	{"repaired: a transaction reports no miss", "cluster/internal/transaction/run.go", "x.c.Misses().Commit(p.change, n); ", "", "./cluster/internal/agetest", "TestTransactionSurvivesLoss"},
	{"repaired: a hint counts as spread", "cluster/node_engine.go", " Hinted: n.Refills.missed.uncoordinated,", "", nodes, "TestHintIsDoubted"},
	{"repaired: unconfirmed writes are only in the commit log", "cluster/refill_backdated.go", "return recordTables", "return recordTables[1:]", nodes, "TestUnconfirmedOutlivesLog"},
	{"repaired: backdated partitions are not compared", "cluster/repair_changes.go", "since, c.backdatedIn(t, all)", "since, nil", nodes, months},
	{"repaired: a baseline outlives the grace of a new tombstone", arrivals, "!b.mayPurge(cutoff)", "cutoff.Now > 0", "./storage", "TestArrivals"},
	{"repaired: a baseline outlives the purge of a new tombstone", arrivals, "b.mayPurge(task.Cutoff) || ", "", "./storage", "TestArrivals"},
	{"repaired: a hidden tombstone deletes a copied row on one replica", coordinator + "shadowed.go", "old && hasValues {", "old && hasValues && m == nil {", nodes, months},
	{"repaired: a repair overlooks a missing file", "storage/sstable/missing.go", "name); !found {", "name); !found && r.Suspect() {", nodes, months},
	{"repaired: the time of being off does not count", "cluster/repair_auto.go", "Trusted: rs.clock.Trusted,", "", nodes, "TestTimeOffCounts"},
}
