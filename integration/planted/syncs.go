package main

const (
	replicaFiles = "cluster/requests/replica/"
	sweepTests   = "./internal/nodetests/sweep"
	bulkTests    = "./cmd/helenus/internal/bulk"
	eachKind     = "TestPowerCutKeepsEachKindOfWrite"
)

// syncBugs answer before a sync, or wait for one that is not needed.
var syncBugs = []bug{
	{"syncs: a single node answers a plain write at once", "planner/session/execute.go", "case k.unsynced.Sync != nil:", "case k == nil:", sweepTests, eachKind},
	{"syncs: a replica answers at once", replicaFiles + "serve.go", "err != nil || s == nil", "r != nil || s == nil", sweepTests, eachKind},
	{"syncs: the coordinator's own replica answers at once", coordinator + "write.go", "c.replaying); err != nil || s == nil", "c.replaying); c != nil", sweepTests, eachKind},
	{"syncs: a single node answers a condition at once", coordinator + "cas.go", "c.local.Tail(w.Read.Table)", "nil", sweepTests, eachKind},
	{"syncs: the commit of a conditional write is answered at once", replicaFiles + "paxos.go", "r.awaited(commit, ms)", "nil", sweepTests, eachKind},
	{"syncs: an increment is answered at once", replicaFiles + "replica.go", "r.awaited(commit, ms)", "r.awaited(commit, nil)", sweepTests, eachKind},
	{"syncs: a batch is answered at once", coordinator + "write.go", "l.endAfterSync()", "if l.w != nil { l.w.end(c.self, nil) }", sweepTests, eachKind},
	{"syncs: a write with a view is answered at once", "storage/views.go", "\treturn commit, err\n}\n\nconst leftOutOfView", "\treturn Commit{}, err\n}\n\nconst leftOutOfView", sweepTests, eachKind},
	{"syncs: a single node answers a transaction at once", "cluster/requests/transaction/alone.go", "return true, c.AwaitSync(v.pending.of(partitions), cl, cql.WriteCAS)", "return true, nil", sweepTests, eachKind},
	{"syncs: the rows of a load are answered at once", "planner/session/execute.go", "case k.unsynced.Sync != nil:", "case k == nil:", bulkTests, "TestPowerCutKeepsLoadedRows"},
	{"syncs: a change of the schema is answered at once", "storage/commitlog/journal.go",
		"b, j.end)\n\tif err == nil {", "b, j.end)\n\tif j == nil {", sweepTests, "TestPowerCutKeepsSchemaChanges"},
	{"syncs: a buffered hint meets ANY", coordinator + "write.go", "|| !w.savesHints", "|| w != nil", sweepTests, "TestPowerCutKeepsHintsAtAny"},
	{"syncs: a serial read returns unsynced rows", coordinator + "syncedrows.go", "err != nil || s.synced", "s != nil", sweepTests, "TestWhatWasReadSurvives"},
	{"syncs: a read returns rows that a kill loses", "storage/commitlog/log.go",
		"l.last.Load()\n\tif l.written.Load() >= last", "l.last.Load()\n\tif l.opts.Mode != Periodic || l.written.Load() >= last", sweepTests, "TestWhatWasReadSurvives"},
	{"syncs: each promise is synced", replicaFiles + "paxos.go", "need = noSync", "need = ownSync", sweepTests, "TestSyncsInARow"},
	{"syncs: a late sync is never reported", "cql/server/janitor.go", "c.expireAcks(now)", "", sweepTests, "TestHeldSync"},
}
