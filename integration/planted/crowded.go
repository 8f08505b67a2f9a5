package main

const (
	diskFile     = "storage/compaction/disk.go"
	crowdingFile = "storage/compaction/crowding.go"
	stripesFile  = "storage/compaction/stripes.go"
	roomFile     = "storage/compaction/room.go"
	spanningFile = "storage/compaction/spanning.go"
	reliefFile   = "storage/compaction/relief.go"
	slicedFile   = "storage/compaction/sliced.go"
	overwrites   = "TestOverwritesOnCrowdedDisk"
)

// crowdedBugs break the rules by which compaction works on a crowded disk.
var crowdedBugs = []bug{
	{"crowded: no disk is striped", crowdingFile, "lastingFill > 0.75", "lastingFill < 0", engineTests, overwrites},
	{"crowded: each disk is striped", crowdingFile, "lastingFill > 0.75", "lastingFill > 0", engineTests, "TestNothingIsCutThatFits"},
	{"crowded: transient files bring stripes", diskFile, "Transient: space.Transient, ", "", engineTests, "TestTransientFilesCutNothing"},
	{"crowded: merges leave large SSTables", crowdingFile, "return piecesOf(kept, c.Piece).cut(t)", "return t", engineTests, "TestAppendsCostNoMore"},
	{"crowded: stripes are merged again", stripesFile, " || c.hasBorder(r, o)", "", engineTests, "TestStripesStayUntilJoined"},
	{"crowded: only Data.db counts", stripesFile, "float64(t.onDisk())", "float64(t.Size)", compactionTests, "TestAllFilesCount"},
	{"crowded: useless cuts go on", crowdingFile, "c.Unfreed || ", "", engineTests, "TestUselessCutsStop"},
	{"crowded: writes are never slowed", "storage/diskguard.go", "if g.squeeze == 0 {", "if g.squeeze >= 0 {", engineTests, overwrites},
	{"crowded: no stripe is merged for its space", reliefFile, "m.disk.crowding.Stage < Tight || m.closed", "m.disk.crowding.Stage <= Tight", engineTests, overwrites},
	{"crowded: stripes are merged without a gain", reliefFile, "gain := s.gain(v, tables)", "gain := s.gain(v, tables) + 1", engineTests, "TestDiskFullOfLiveData"},
	{"crowded: new tombstones promise nothing", reliefFile, "max(1-inRun, v.gainFrom(run, tables))", "1 - inRun", compactionTests, "TestGainOfStripe"},
	{"crowded: tombstones wait for the next cut", spanningFile, "size == 0 || v.Crowding.Stage < Tight", "size >= 0", engineTests, "TestDeletionsMakeRoom"},
	{"crowded: a compaction may take the room of writes", roomFile, "err == nil && !space.full(unfinished)", "err != nil && !space.full(unfinished)", engineTests, "TestSSTableThatNeverFits"},
	{"crowded: the last buffers of a step count as lasting", roomFile, "w.count(w.written)", "w.count(0)", engineTests, "TestMajorNearThreshold"},
	{"crowded: splits take the room of writes", slicedFile, "mayPostpone && !must", "mayPostpone && !must && left < 0", engineTests, "TestMajorNearThreshold"},
	{"crowded: writes speed up when a cut no longer fits", reliefFile, "!fits && !g.spanning", "!fits", compactionTests, "TestRoomForCutThatNoLongerFits"},
	{"crowded: writes leave room to one step only", diskFile, "running += j.need", "running = max(running, j.need)", compactionTests, "TestRoomOfRunningSteps"},
	{"crowded: writes take the room of waiting cuts", diskFile, "st.background > 0", "st.background < 0", engineTests, "TestBurstLeavesRoomForCuts"},
	{"crowded: small cuts take the room of waiting cuts", spanningFile, "if waits && ", "if waits && false && ", compactionTests, "TestSmallCutWaitsForLargeOnes"},
	{"crowded: a running step is never stopped", roomFile, "written <= room || written == 0", "written >= 0", engineTests, "TestSSTableThatNeverFits"},
	{"crowded: a full disk has no room for compactions", roomFile, "!space.full(unfinished)", "unfinished >= 0", engineTests, "TestStuckNodeRecovers"},
	{"crowded: an attempt keeps what is overwritten", spanningFile, "task.Provide = ProvideCell", "task.Provide = ProvideNone", engineTests, "TestStuckNodeRecovers"},
	{"crowded: an attempt is repeated for ever", spanningFile, "|| tried && ", "|| tried && false && ", engineTests, "TestSSTableThatNeverFits"},
	{"crowded: the SSTables of a snapshot are copied", diskFile, "c.Linked = st.linked", "c.Linked = nil", engineTests, "TestSnapshotIsNotCopied"},
	{"crowded: a purge overlooks the SSTables that span stripes", "storage/compaction/bound.go", "t.First.Compare(b.last) <= 0 && b.first.Compare(t.Last) <= 0", "t.First.Compare(b.last) <= 0 && b.first.Compare(t.First) <= 0", engineTests, "TestModelOnCrowdedDisk"},
	{"crowded: a split keeps only its first piece", slicedFile, "NoPurge: true, Bounds: boundsWithin(cuts, crossing[:count])}", "NoPurge: true, Bounds: cuts, Ranges: []token.Range{{End: t.First.Token}}}", engineTests, "TestModelOnCrowdedDisk"},
}
