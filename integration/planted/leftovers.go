package main

const (
	ownFiles    = "storage/folder/own.go"
	unusedFiles = "storage/folder/unused.go"
	engineTests = "./storage"
)

// leftoverBugs break the rules by which a start deletes, loads or sets aside the files that it finds.
var leftoverBugs = []bug{
	{"leftover: a received SSTable has no digest", "storage/transfer/incoming.go", ", st.Received(w.Descriptor))", ")", engineTests, "TestArrivalsAreAllOrNothing"},
	{"leftover: a copy over an unfinished SSTable is deleted", ownFiles, "len(digest) > 0 &&", "len(digest) < 0 &&", engineTests, "TestCopyOverUnfinished"},
	{"leftover: an imported SSTable keeps its name", ownFiles, "err != nil && d != original &&", "err != nil &&", engineTests, "TestCopyOverUnfinished"},
	{"leftover: a start forgets what was being set aside", "storage/folder/recover.go", "case mark < 0:\n", "case mark < 0:\nf.root.Manifest.Forget(f.ID, d)\n", engineTests, "TestSettingAsideSurvivesCrashes"},
	{"leftover: a copy with old times counts as old", unusedFiles, "!data.Changed.Before(at)", "!data.ModTime.Before(at)", engineTests, "TestLeftoversOfOlderVersions"},
	{"leftover: half a snapshot stays", "storage/start.go", "e.snapshots.FinishInterrupted()", "", engineTests, "TestInterruptedSnapshot"},
}
