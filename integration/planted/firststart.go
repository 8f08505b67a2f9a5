package main

const firstStart = "./cmd/helenus/internal/firststart"

// firstStartBugs let a new cluster be ready too early, or keep it from going on after an interruption.
var firstStartBugs = []bug{
	{"first start: nobody waits for the founder", "cluster/metadata/search.go", "Init{m.disk.host, InitStatements}", "Init{m.disk.host, InitDone}", firstStart, "TestFirstStarts"},
	{"first start: an interrupted statement runs as it is", firstStart + "/firststart.go", "batch.Repeats = s.mark.interrupted", "", firstStart, "TestFirstStarts"},
	{"first start: the progress is saved before its rows", firstStart + "/mark.go", "m.syncRows()", "error(nil)", firstStart, "TestProgressFollowsItsRows"},
	{"first start: replicas miss rows", firstStart + "/firststart.go", "s.node.Node.Founding.Spread(ctx)", "error(nil)", firstStart, "TestAbsentReplica"},
	{"first start: a restart passes over a wrong statement", firstStart + "/mark.go", "m.rejected = true", "", firstStart, "TestWrongStatement"},
	{"first start: the default account appears", "planner/access/access.go", "first.isOwn() || (first.Exists && !first.Alone) || ", "", "./cluster/instance", "TestNoDefaultAccountBesideFirstRole"},
}
