package main

const (
	ballotTime = coordinator + "paxosballots.go"
	writeTests = "./internal/nodetests/writetest"
)

// writeBugs let a write succeed without an effect, or let an error hide an effect.
var writeBugs = []bug{
	{"writes: a ballot ignores the client's clock", ballotTime, "return &conditionalWrite{", "w.Sent = 0\nreturn &conditionalWrite{", paxosTests, "TestMixedWrites"},
	{"writes: a hidden change is proposed", ballotTime, "v.Soon != 0 && x.hiddenBy == 0", "v.Soon < 0", paxosTests, "TestMixedWrites"},
	{"writes: each conditional write waits", ballotTime, "wanted: w.Sent", "wanted: 0", writeTests, "TestUncontendedWriteDoesNotWait"},
	{"writes: a raised ballot is answered at once", ballotTime, "x.ballot <= x.Sent", "x.ballot > 0", writeTests, "TestWriteAfterRaisedBallot"},
	{"writes: a hidden write waits again and again", ballotTime, " && x.hiddenBy == 0", "", writeTests, "TestStreamDoesNotStarve"},
	{"writes: a lone node forgets its ballots", ballotTime, "now-tick, before+1)", "now-tick)", writeTests, "TestUnreadRowsKeepTheirOrder"},
	{"writes: a row without a condition is not read", "planner/exec/cas.go", " || !p.Table.Transactional()", "", writeTests, "TestPinnedCells"},
	{"writes: range deletions are overlooked", "cluster/requests/paxos/hidden/watch.go", "w.noteMarker(&u.Marker)", "", writeTests, "TestMixedWritesKeepTheirOrder"},
	{"writes: timestamps are taken after the move", "planner/session/call.go", "k.takeTimestamp(st)", "", writeTests, "TestPipelinedWritesKeepTheirOrder"},
	{"writes: list paths lack their node", "planner/exec/listpath.go", "st.author()", "0", writeTests, "TestTwoNodesAppendAtOnce"},
	{"writes: a failed answer ends the connection", "cql/server/write.go", "c.abandon()", "c.Close()", writeTests, "TestWritesOutliveTheirClient"},
	{"writes: a decided write is called overloaded", coordinator + "write.go", "(w.shared || w.decided)", "w.shared", coordinatorTests, "TestRefusalOfDecidedWrite"},
}
