package main

const (
	feeds   = "cluster/feed/"
	notices = "storage/notice/"
)

// feedBugs has a bug for each rule of cluster/feed/DESIGN.md.
var feedBugs = []bug{
	{"feed: a start does not make the notices again", notices + "files.go", "l.Add(ms, &w)", "l.Add(ms[:0], &w)", replica, "TestFeeds"},
	{"feed: a checkpoint leaves out the notices in memory", notices + "files.go", "s.Tail[q.acked-start:]", "s.Tail[start-start:0]",
		"./storage", "TestNoticesSurvivePowerCuts"},
	{"feed: notices overflow without a scan", notices + "queue.go", "\tq.orderAllLocked(Missed)\n", "", replica, "TestFeeds"},
	{"feed: a deletion does not list the rows that it hides", notices + "notice.go", "f(Notice{table, Row, m.Key, r.Bytes()})", "r.Bytes()", replica, "TestFeeds"},
	{"feed: a replay forgets the rows that a deletion has hidden", notices + "hidden.go",
		"w.hidden = append(w.hidden, h)", "w.hidden = append(w.hidden, hiddenRows{mutation: h.mutation})", "./storage", "TestReplayKnowsHiddenRows"},
	{"feed: notices show while a deletion lists its rows", notices + "log.go", "l.deleting.Lock()" + and + "l.deleting.Unlock()", and, "./storage", "TestNoticesWaitForDeletions"},
	{"feed: a read leaves out the replica that has given the notice", feeds + "read.go", "x.opts.Level(x.ctx, p.Epoch, rd, nodes, later)",
		"x.opts.Level(x.ctx, p.Epoch, rd, nodes[:len(nodes)/2+1], later)", replica, "TestFeeds"},
	{"feed: a table without read repair is not repaired for the feed", coordinator + "readrepair.go", " && !m.levels", "", replica, "TestFeedsInScenes"},
	{"feed: a runner goes on without a majority", feeds + "round.go", "len(missing) > 0 && 2*len(missing) >= len(replicas)", "len(missing) == len(replicas)+1", replica, "TestFeeds"},
	{"feed: rows are sent before they are synced", feeds + "peers.go", "return nil, s.opts.SyncLog()", "return nil, nil", replica, "TestFeedsInScenes"},
	{"feed: notices are acknowledged although the sink has failed", feeds + "round.go", "x.sinkFailed(err)", "x.sink.Close()\nx.opened, x.batch = false, nil\nthen()", replica, "TestFeeds"},
	{"feed: rows that were not delivered count as sent", feeds + "runner.go", "if r.sent.clear(); r.report.Error", "if r.report.Error", replica, "TestFeeds"},
	{"feed: the nodes serve a former runner", feeds + "peers.go", " || f.Term != x.Term", "", replica, "TestFeedsInScenes"},
	{"feed: a mark does not wait for the ends of the queues", feeds + "marks.go", "ms.pending, ms.began = &mark{at: x.began,", "ms.pending, ms.began = &mark{at: x.began.Add(markEvery),",
		replica, "TestFeeds"},
	{"feed: a mark does not wait for a scan", feeds + "marks.go", "return all || !scan.NeedsAll", "return all && !all", replica, "TestFeeds"},
	{"feed: a mark has the level ALL while a node is down", feeds + "marks.go", "\treturn levelQuorum", "\treturn levelAll", replica, "TestFeeds"},
	{"feed: a node that has missed the beginning causes no scan", feeds + "round.go", "if f.Begun && slices", "if f.Begun && !f.Begun && slices", replica, "TestFeedsInScenes"},
	{"feed: a scan is not repeated for a replica that was down", feeds + "scan.go", "case p.ended && p.partial != nil:", "case p.ended && !p.ended:", replica, "TestFeedsInScenes"},
	{"feed: a scan leaves out deletions", feeds + "scan.go", "s.Kind == metadata.Rescan || s.Kind == metadata.ScanAfterLoss", "false", replica, "TestFeeds"},
	{"feed: tombstones are purged before a scan has seen them", feeds + "service.go", "limit = min(limit, f.Complete-int64(t.Options.GCGraceSeconds))", "", replica, "TestFeedsInScenes"},
	{"feed: an order that has paused the feed is not acknowledged", feeds + "round.go", "p.confirmed.Orders = recorded, recorded", "p.confirmed.Orders = recorded, 0",
		replica, "TestFeeds"},
	{"feed: many reads get large rows at once", feeds + "budget.go", "rd.RefuseAbove = b.allowance()", "", "./cmd/helenus", "TestSmallNodeWithFeeds"},
	{"feed: a node leaves with its notices", "cluster/metadata/feed.go", "next.OrderAll(ScanAfterLoss)" + and + "next.OrderAll(Rescan)", and, replica, "TestFeedsInScenes"},
}
