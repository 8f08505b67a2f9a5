package main

const (
	unmixFile       = "storage/compaction/unmix.go"
	blockedFile     = "storage/compaction/blocked.go"
	pruningFile     = "storage/index/legacy/pruning/pruning.go"
	hintRoomFile    = "cluster/antientropy/hint/room.go"
	compactionTests = "./storage/compaction"
)

// growthBugs break the rules that keep time windows, classic indexes and hints from filling a disk.
var growthBugs = []bug{
	{"growth: a split loses its older half", unmixFile, "append(first.done, out.done...)", "append(first.done[:0], out.done...)", engineTests, "TestModelOfTimeWindows"},
	{"growth: a split loses range deletions", unmixFile, "marker.Closed != marker.Opened {", "marker.Closed != marker.Opened && h.newer {", compactionTests, "TestSplitKeepsEverything"},
	{"growth: a split loses what lies on its border", unmixFile, "timestamp >= h.border == h.newer", "timestamp != h.border && timestamp > h.border == h.newer", compactionTests, "TestSplitKeepsEverything"},
	{"growth: late data rewrite a large window", "storage/compaction/timewindow.go", "return rest, true", "return tables, false", compactionTests, "TestWhatIsSplit"},
	{"growth: a strip overlooks live data", "storage/compaction/bound.go", " && t.MaxLocal < b.deadBefore", "", compactionTests, "TestBlockedWindowsAreStripped"},
	{"growth: a strip is repeated for ever", blockedFile, "return since <= t.MaxLocal", "return true", compactionTests, "TestBlockedWindowsAreStripped"},
	{"growth: tombstones that had to stay are never purged", blockedFile, "last.held > 0 &&", "last.held < 0 &&", compactionTests, "TestStripIsRepeated"},
	{"growth: aggressive expiration needs no property", blockedFile, "m.opts.AllowAggressive && asksAggressive(t)", "asksAggressive(t)", compactionTests, "TestBlockedWindowsAreStripped"},
	{"growth: aggressive expiration needs no option", blockedFile, "m.opts.AllowAggressive && asksAggressive(t)", "m.opts.AllowAggressive", compactionTests, "TestAggressiveExpiration"},
	{"growth: old entries go although the scan has failed", "storage/compaction/supersede.go", "err != nil || len(t.Inputs) == 0 {", "len(t.Inputs) == 0 {", engineTests, "TestPruningClaimsEntries"},
	{"growth: old entries go without new ones", pruningFile, "own.rows == 0 && own.keys == 0 {", "own.rows >= 0 {", engineTests, "TestModel$"},
	{"growth: an idle index is pruned again", pruningFile, " || base == r.base && base.keys > 0", "", engineTests, "TestDeadEntriesGo"},
	{"growth: the only copy of a write gives way", hintRoomFile, " && !k.holdsLastCopy()", "", hintTests, "TestLastCopiesDoNotGiveWay"},
	{"growth: stored hints never give way", hintRoomFile, "stored > room/3*2 &&", "stored < 0 &&", hintTests, "TestHintsGiveWay"},
}
