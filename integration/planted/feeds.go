package main

const (
	feeds   = "cluster/feed/"
	notices = "storage/notice/"
)

// feedBugs breaks the rules of cluster/feed/DESIGN.md.
var feedBugs = []bug{
	{"feed: a start does not make the notices again", notices + "files.go", "l.Add(ms, &w)", "l.Add(ms[:0], &w)", feedTests, "TestFeedsInScenes"},
	{"feed: a checkpoint leaves out the notices in memory", notices + "files.go", "s.Tail[q.acked-start:]", "s.Tail[start-start:0]",
		"./storage", "TestNoticesSurvivePowerCuts"},
	{"feed: notices overflow without a scan", notices + "queue.go", "\tq.orderAllLocked(Missed)\n", "", feedTests, "TestFeeds"},
	{"feed: a deletion does not list the rows that it hides", notices + "notice.go", "f(Notice{table, Row, m.Key, r.Bytes()})", "r.Bytes()", feedTests, "TestFeeds"},
	{"feed: a replay forgets the rows that a deletion has hidden", notices + "hidden.go",
		"w.hidden = append(w.hidden, h)", "w.hidden = append(w.hidden, hiddenRows{mutation: h.mutation})", "./storage", "TestReplayKnowsHiddenRows"},
	{"feed: notices show while a deletion lists its rows", notices + "log.go", "l.deleting.Lock()" + and + "l.deleting.Unlock()", and, "./storage", "TestNoticesWaitForDeletions"},
	{"feed: a read leaves out the replica that has given the notice", feeds + "read.go", "x.opts.Level(x.ctx, p.Epoch, rd, nodes, later)",
		"x.opts.Level(x.ctx, p.Epoch, rd, nodes[:len(nodes)/2+1], later)", feedTests, "TestFeeds"},
	{"feed: a table without read repair is not repaired for the feed", coordinator + "readrepair.go", " && !m.levels", "", feedTests, "TestFeedsInScenes"},
	{"feed: a runner goes on without a majority", feeds + "round.go", "len(missing) > 0 && 2*len(missing) >= len(replicas)", "len(missing) == len(replicas)+1", feedTests, "TestFeeds"},
	{"feed: rows are sent before they are synced", feeds + "peers.go", "return nil, s.opts.SyncLog()", "return nil, nil", feedTests, "TestFeedsInScenes"},
	{"feed: notices are acknowledged although the sink has failed", feeds + "deliver.go", "x.sinkFailed(err, again)", "x.batch = nil\nx.sinkFailed(err, again)", feedTests, "TestFeeds"},
	{"feed: rows that were not delivered count as sent", feeds + "runner.go", "r.sent.clear()", "", feedTests, "TestFeedsInScenes"},
	{"feed: the nodes serve a former runner", feeds + "peers.go", " || f.Term != x.Term", "", feedTests, "TestFeedsInScenes"},
	{"feed: a mark does not wait for the ends of the queues", feeds + "marks.go", "&mark{at: at," + and + " || at.Before(m.at)", "&mark{at: at.Add(markEvery)," + and,
		feedTests, "TestFeedsInScenes"},
	{"feed: a mark does not wait for a scan", feeds + "marks.go", "case !all && scan.NeedsAll:", "case true:", feedTests, "TestFeeds"},
	{"feed: a mark has the level ALL while a node is down", feeds + "marks.go", "return at, levelQuorum", "return at, levelAll", feedTests, "TestFeedsInScenes"},
	{"feed: a node that has missed the beginning causes no scan", feeds + "round.go", "if f.Begun && slices", "if f.Begun && !f.Begun && slices", feedTests, "TestFeedsInScenes"},
	{"feed: a scan is not repeated for a replica that was down", feeds + "scan.go", "case p.ended && p.partial != nil:", "case p.ended && !p.ended:", feedTests, "TestFeedsInScenes"},
	{"feed: a scan leaves out deletions", feeds + "scan.go", "s.Kind == metadata.Rescan || s.Kind == metadata.ScanAfterLoss", "false", feedTests, "TestFeeds"},
	{"feed: tombstones are purged before a scan has seen them", feeds + "purge.go", "return f.State != metadata.FeedFailed &&", "return false &&",
		feedTests, "TestFeedsInScenes"},
	{"feed: an order that has paused the feed is not acknowledged", feeds + "round.go", "p.confirmed.Orders = recorded, recorded", "p.confirmed.Orders = recorded, 0",
		feedTests, "TestFeeds"},
	{"feed: many reads get large rows at once", feeds + "budget.go", "rd.RefuseAbove = b.allowance()", "", "./cmd/helenus", "TestSmallNodeWithFeeds"},
	{"feed: a failed request begins the round again", feeds + "deliver.go", "x.sinkFailed(err, again)", "x.sinkFailed(err, x.restart)", feedTests, "TestFeedsWithBacklog"},
	{"feed: a sink that is opened again needs no confirmed term", feeds + "deliver.go", "x.open(func() { x.sync(func() { x.send(then) }) })", "x.open(func() { x.send(then) })",
		feedTests, "TestFeedsInScenes"},
	{"feed: a runner without a sink keeps the feed", feeds + "deliver.go", "self < 0 || len(nodes) == 1", "true", feedTests, "TestFeedsWithSchemaChanges"},
	{"feed: a lost topic is not filled again", feeds + "topics.go", "range lost {", "range lost[:0] {", feedTests, "TestFeedsWithSchemaChanges"},
	{"feed: changes of the schema go unnoticed", "cluster/metadata/feedmemo.go", "; altered {", "; altered && !altered {", feedTests, "TestFeedsWithSchemaChanges"},
	{"feed: a runner reads with an older schema than a write had", feeds + "peers.go", " Schema: s.opts.State().Schema.Epoch,", "", feedTests, "TestFeedsWithLateSchema"},
	{"feed: a key has its decimals as they were spelled", feeds + "envelope/keys.go", "key = exactKey", "", feedTests, "TestFeedsWithSchemaChanges"},
	{"feed: expired rows are purged before a sweep has seen them", feeds + "purge.go", "limit = min(limit, delivered(f, self), cmp.Or(f.Expired, limit))", "limit = cmp.Or(limit)",
		feedTests, "TestFeedsWithSchemaChanges"},
	{"feed: timers are dropped without a sweep", feeds + "expiry.go", "*e.reach() = min(*e.reach(), middle)", "", feedTests, "TestFeedsWithSchemaChanges"},
	{"feed: a node that was down beyond max_lag causes no scan", feeds + "marks.go", "f.Absent = append(f.Absent, n.ID)", "", feedTests, "TestFeedsInScenes"},
	{"feed: a node leaves with its notices", "cluster/metadata/feed.go", "next.OrderAll(ScanAfterLoss, f.Complete)" + and + "next.OrderAll(Rescan, f.Complete)", and,
		feedTests, "TestFeedsInScenes"},
}
