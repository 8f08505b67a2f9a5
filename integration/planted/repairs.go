package main

const (
	pins     = "cluster/antientropy/repair/autorepair/pins.go"
	pinning  = "cluster/antientropy/repair/repairpart/pins.go"
	arrivals = "storage/arrivals/arrivals.go"
	nodes    = "./cluster/node"
	months   = "TestRepairedIsTrue"
)

// repairBugs break the rules that decide which data count as repaired.
var repairBugs = []bug{
	{"repaired: imported tombstones are not pinned", "storage/pins.go", "if pin == nil || from == row.NoLocal {", "if pin == nil || from > 0 {", nodes, months},
	{"repaired: a late hint's tombstone is not pinned", pinning, "return age > int64(", "return age < 0 && age > int64(", nodes, months},
	{"repaired: a repair that began before the arrival ends a pin", pins, "if slices.Contains(pin.repairs, repair) {", "if pin != nil {", nodes, months},
	{"repaired: the repair of one range ends a pin", pins, "pin.Ranges.Within(shared).Without(repaired)", "nil", nodes, months},
	{"repaired: no repair ends a pin", pins, "if pin.arriving == 0 {", "if pin.arriving < 0 {", nodes, months},
	{"repaired: a restart forgets the pins", pinning, ".Pins.Load(rs.opts.Events.Pins())", ".Pins.Load(nil)", nodes, "TestLossIsNotRepaired"},
	{"repaired: refilled data count as repaired", pinning, "\treturn rs.opts.Retention.distrust(t)\n", "\treturn nil\n", nodes, "TestLossIsNotRepaired"},
	{"repaired: an incremental repair trusts imported SSTables", pinning, "c.allData[id] = true", "c.allData[id] = false", nodes, "TestImportIsNotRepaired"},
	{"repaired: an incremental repair overlooks an early purge", pinning, " || rs.mayHavePurgedEarly(id, token.Union(rs.opts.Partitioner, note.Ranges...))", "", nodes, "TestIncrementalAfterEarlyPurge"},
	{"repaired: a longer grace hides an early purge", pinning, "&& rt.ledger.ByTime(was)", "&& !rt.ledger.ByTime(was)", nodes, "TestIncrementalAfterEarlyPurge"},
	{"repaired: a write overtakes its record on a full disk", "storage/essential.go", "p.waiting.Store(true)", "", "./storage", "TestEssentialWritesKeepOrder"},
	{"repaired: backdated partitions are not compared", "cluster/antientropy/repair/repairpart/changes.go", "since, c.backdatedIn(t, all)", "since, nil", nodes, months},
	{"repaired: a baseline outlives the grace of a new tombstone", arrivals, "!b.mayPurge(cutoff)", "cutoff.Now > 0", "./storage", "TestArrivals"},
	{"repaired: a baseline outlives the purge of a new tombstone", arrivals, "b.mayPurge(task.Cutoff) || ", "", "./storage", "TestArrivals"},
	{"repaired: a hidden tombstone deletes a copied row on one replica", repairFolder + "shadowed.go", "old && hasValues {", "old && hasValues && m == nil {", nodes, months},
	{"repaired: a repair overlooks a missing file", "storage/sstable/missing.go", "name); !found {", "name); !found && r.Suspect() {", nodes, months},
	{"repaired: the time of being off does not count", "cluster/antientropy/repair/repairpart/auto.go", "Trusted: rs.opts.Clock.Trusted,", "", nodes, "TestTimeOffCounts"},
}
