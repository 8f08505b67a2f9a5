package main

const simulatedMigration, migrationTest = "./cluster/migration", "TestSimulatedMigrations"

// migrationBugs are in the decisions of a live migration, which the simulator drives against a model of the origin.
var migrationBugs = []bug{
	{"move in: a write from the past is not compared again", migration + "mirror.go", "s.Timestamp < present ||", "s.Timestamp < present-1e12 ||", simulatedMigration, migrationTest},
	{"move in: a conditional deletion leaves no tombstone here", migration + "mirror.go", "missed = here()", "missed = nil", simulatedMigration, migrationTest},
	{"move in: a reconciliation deletes the whole row", migration + "pull.go", "		b.Liveness(l)\n",
		"if b.Liveness(l); theirs == nil {\nb.DeleteRow(row.Deletion{Timestamp: m.clock.Timestamp(), Local: m.now})\n}\n", simulatedMigration, migrationTest},
	{"move in: a truncation at the origin is reconciled row by row", migration + "truncation.go", "m.Emptying, m.Pass, m.Held, m.Census = with(m.Emptying), m.Pass+1,",
		"m.Emptying, m.Pass, m.Held, m.Census = map[bool][]schema.UUID{true: with(m.Emptying)}[m.Snapshots != nil], m.Pass+1,", simulatedMigration, migrationTest},
	{"move in: the clocks are not compared", migration + "clocks.go", "off > maxSkew {", "off > 10000*maxSkew {", simulatedMigration, migrationTest},
	{"move in: the switch does not wait for the other side's clock", migration + "clocks.go",
		"backoff.Sleep(ctx, lead+time.Millisecond)", "backoff.Sleep(ctx, 0)", simulatedMigration, migrationTest},
	{"move in: the switch needs no word for a copy by CQL", migration + "flaws.go", "|| !grave ||", "|| !grave || true ||", simulatedMigration, migrationTest},
	{"move in: a node that has restarted begins no new pass", migration + "service.go",
		"func() error { return r.newPass(ctx, m.ID) }", "func() error { r.verified.Store(m.Pass); return nil }", simulatedMigration, migrationTest},
	{"move in: a key closes although a write has come meanwhile", migration + "openkeys.go", "case found == 0 && !k.again:", "case found == 0:", simulatedMigration, migrationTest},
	{"move in: a key is forgotten for lack of room", migration + "openkeys.go", "r.doubts.Add(1)", "_ = r", simulatedMigration, migrationTest},
	{"move in: a read passes the hold of a step back", migration + "hold.go", "p.leaving.Store(q.Version)", "_ = q", simulatedMigration, migrationTest},
	{"move in: a failed write is not given time to arrive", migration + "mirror.go", "serial: w.Serial, inFlight: inFlightTime}", "serial: w.Serial}", simulatedMigration, "TestSwitchWaitsForFailedWrite"},
	{"move in: a hold does not wait for running writes", migration + "hold.go", "if !p.gate.awaitRequests(ctx) {", "if false {", simulatedMigration, migrationTest},
	{"move in: a conditional write does not wait for the write before", migration + "ballots.go", "min(longestGap, latest", "min(0, latest", simulatedMigration, "TestOrderOfConditionalWrites"},
	{"move in: a write beside a conditional one is overlooked", migration + "ballots.go", "deleted) > w.to:", "deleted) > 0:", simulatedMigration, "TestOrderOfConditionalWrites"},
	{"move in: foreign writes count only from verify on", migration + "truncation.go", "next.Baseline = census", "_ = census", simulatedMigration, "TestFlawsStopSwitchUntilNewCopy"},
	{"move in: verify does not wait for its corrections", migration + "verify.go", "suspect: isPass", "suspect: false", simulatedMigration, "TestStatusNamesStuckRows"},
	{"move in: the counts of foreign writes are not compared", migration + "census.go", "case !maps.Equal(was.Foreign, now.Foreign):", "case false:", simulatedMigration, migrationTest},
}
