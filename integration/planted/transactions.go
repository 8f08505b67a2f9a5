package main

const (
	transaction = "cluster/requests/transaction/"
	histories   = "TestHistories"
	refusals    = "TestRefusals"
	instance    = "./cluster/instance"
)

// transactionBugs break the rules of cluster/requests/transaction/DESIGN.md, take a shortcut too far, or leave a decided write stuck.
var transactionBugs = []bug{
	{"transaction: it is committed when one partition has accepted", transaction + "recovery.go",
		"func (x *run) propose(m *intent, replicaSets []replicaSet) {\n", "func (x *run) propose(m *intent, replicaSets []replicaSet) {\nreplicaSets[len(replicaSets)-1].quotas = nil\n", transactionTests, histories},
	{"transaction: it is proposed again under a new ballot, without a new read", transaction + "run.go",
		"x.recoverIntent(x.proposed.intent)", "x.prepare(x.proposed.replicaSets, 0, func(*poll) { x.propose(x.proposed.intent, x.proposed.replicaSets) })", transactionTests, histories},
	{"transaction: its coordinator starts again without asking what became of it", transaction + "run.go",
		"x.recoverIntent(x.proposed.intent)", "x.proposed = nil\nx.attempt()", transactionTests, histories},
	{"transaction: a partition that is only read gets no mark", transaction + "attempt.go",
		"x.proposed = &proposal{&intent{id: x.ballot, epoch: x.epoch, partitions: x.partitions}",
		"replicaSets = sliceutil.Filter(replicaSets, func(s replicaSet) bool { return s.written })\n" +
			"x.proposed = &proposal{&intent{id: x.ballot, epoch: x.epoch, partitions: x.partitions[:len(replicaSets)]}", transactionTests, histories},
	{"transaction: a request reads past a mark", transaction + "attempt.go", "m := p.top(i); m != nil {", "m := p.top(i); m != nil && x.request == nil {", transactionTests, histories},
	{"transaction: one that may be committed is buried", transaction + "recovery.go", "case whole:", "case whole && x.isOwn(m):", transactionTests, histories},
	{"transaction: one mark is enough to commit it", transaction + "recovery.go", "whole = whole && top != nil && replicaSets[i].of.Transactional(); whole {", "top != nil {", transactionTests, histories},
	{"transaction: a late finish removes a newer mark", transaction + "state.go",
		"if b.Time < s.accepted.Time || b.Time == s.accepted.Time && s.intent == nil {", "if b.Time < s.accepted.Time {\nb = s.accepted\n}\nif b == s.accepted && s.intent == nil {", transactionTests, histories},
	{"transaction: its marks go before it is applied", transaction + "recovery.go",
		"x.commit(m, replicaSets, func() { x.finish(m, replicaSets) })", "x.commit(m, replicaSets, func() {})\nx.finish(m, replicaSets)", transactionTests, histories},
	{"transaction: its timestamp is from the clock", transaction + "attempt.go", "x.decide(r, timestamp)", "x.decide(r, x.voter.Micros())", transactionTests, "TestTransactions"},
	{"transaction: votes expire by time alone", transaction + "chores.go",
		"v.command(c, nodes, order{Raise: horizon{Bar: overUpTo}}, func(" + and + ":= v.horizon.Load().Bar > overUpTo",
		"v.command(c, nodes, order{Raise: horizon{Over: overUpTo}}, func(" + and + ":= v.horizon.Load().Bar-1e9 > overUpTo", transactionTests, histories},
	{"transaction: a voter breaks its promise", transaction + "voter.go", "e := &entries[i]; !e.allows(s.ballot) {", "e := &entries[i]; !e.allows(s.ballot) && s.intent == nil {", transactionTests, histories},
	{"transaction: a rescue is not recorded", transaction + "voter.go", "entries[i].rescue(s.intent.id)", "_ = i", transactionTests, histories},
	{"transaction: one look is enough for several partitions", transaction + "attempt.go", "case first.simultaneous():", "case first != nil:", transactionTests, histories},
	{"transaction: a late answer changes what the first fast read has found", transaction + "run.go",
		"if p.then == nil {\n\t\t\t\t\treturn", "if p == nil {\nreturn", transactionTests, histories},
	{"transaction: a refused poll waits for a silent voter", transaction + "run.go", "p.then != nil && c.refused()", "false", transactionTests, histories},
	{"transaction: equal answers count although a voter is behind", transaction + "poll.go", "if !p.level(i) {\n\t\treturn nil", "if i < 0 {\n\t\treturn nil", transactionTests, histories},
	{"transaction: a failed condition is not validated", transaction + "attempt.go", "case certain:", "case certain || err == nil:", transactionTests, histories},
	{"transaction: a promise is not synced", transaction + "voter.go", "if err := v.saveSynced(entries, nil); err != nil {", "if err := v.save(entries, nil); err != nil {", transactionTests, histories},
	{"transaction: a vote is not synced", transaction + "voter.go", "return r, v.saveSynced(entries, nil)", "return r, v.save(entries, nil)", transactionTests, histories},
	{"transaction: a commit is not synced", transaction + "voter.go", "return cmp.Or(err, v.Engine.Sync())", "return cmp.Or(err)", transactionTests, histories},
	{"transaction: a new replica does not inherit the votes", transaction + "inherit.go", "entries[0].merge(&other)", "_ = other", transactionTests, "TestTransactionsInMoves"},
	{"transaction: its timestamp need not beat older rows", transaction + "voter.go", "r.demand(s, newest)", "_ = newest", instance, "TestTransactionsBeatTimestamps"},
	{"transaction: a hold does not wait for those under way", transaction + "drain.go", "err = v.drain(ctx, c, absent)", "_ = ctx", instance, "TestHoldEndsTransactions"},

	{"decided: a transaction is proposed although no replica would take it", transaction + "attempt.go", ", x.c.CheckProposal(ms))", ")", replica, refusals},
	{"decided: a conditional write is proposed although no replica would take it", coordinator + "cas.go", "c.CheckProposal(ms); err != nil", "c.CheckProposal(nil); err != nil", replica, refusals},
	{"decided: a write gets a hint although no replica would take it", coordinator + "check.go", "if c.check(ms, limit) == nil {", "if limit > 0 {", replica, refusals},
	{"decided: a voter promises although it cannot write the table", transaction + "voter.go", "p.written && t != nil {", "p.written && t == nil {", replica, refusals},
	{"decided: a replica refuses it like a new write", "cluster/requests/replica/apply.go", "r.engine.ApplyDecided(ms)", "r.engine.Apply(ms)", replica, refusals},
	{"decided: a batch is replayed as a new write", coordinator + "batch.go", "replayer.replaying = true", "replayer.replaying = false", replica, refusals},
	{"decided: a view update of a peer is a new write", "cluster/requests/replica/serve.go", "return stuck.ViewUpdate", "return ofVerb", replica, "TestViewUpdateOfPeer"},
	{"decided: the failure of the coordinator's own replica counts as a vote", transaction + "voter.go", "\t\t\tr = nil\n", "", replica, "TestOwnFailureIsNoVote"},
	{"decided: nobody is told that it is stuck", "cluster/requests/replica/apply.go", "if err != nil && isRoutine(err) {", "if err != nil {", replica, "TestRefusedAfterDecision"},
	{"decided: a hold waits for all its time", transaction + "drain.go", "limit := min(d, abandoned+drainTimeouts*c.Timeouts().CAS)", "limit := d", replica, "TestHoldGivesUp"},

	{"transaction: DISTINCT is content with a static row that is deleted", transaction + "rows.go",
		"rd.Distinct && p.Static != nil && p.Static.IsLive(rd.Now) {", "p.Last() == nil {", coordinatorTests, "TestReplicasThatDiffer"},
	{"transaction: expiry is judged by the coordinator's clock", transaction + "expiry.go", "x.request == nil || x.request.FixedNow {", "x.now != 0 {", transactionTests, "TestTransactions"},
	{"transaction: an expiry counts before a majority has its time", transaction + "expiry.go", "since < now && lastExpiryIn", "since > now && lastExpiryIn", transactionTests, "TestTransactions"},
	{"transaction: an expiry time of a minority is enough", transaction + "attempt.go", "if !r.holdsAt(x.now) {", "if false {", transactionTests, "TestExpiryOfMinority"},
	{"transaction: a single node forgets an expiry", transaction + "alone.go", "newExpiry := !t.FixedNow &&", "newExpiry := t.FixedNow &&", transactionTests, "TestExpiryNeverGoesBack"},
	{"transaction: a ballot from the future is its timestamp", transaction + "timestamps.go", "x.ballot.Time <= now+farAhead ||", "now > 0 ||", transactionTests, "TestFutureTimestampStays"},
	{"transaction: a timestamp below its ballot need not beat the rows", transaction + "timestamps.go", "r.beat = max(r.beat, newest)", "_ = newest", transactionTests, "TestTransactions"},
	{"transaction: a later conditional write need not beat its timestamp", "cluster/requests/replica/paxos.go", "return r.voter.Left(t, key, ballot)", "return 0, nil", transactionTests, "TestConditionalWriteAfterMode"},
	{"transaction: turns go by the nodes' own clocks", transaction + "tickets.go", "lead := ticket - t.clock.Now().UnixMicro()", "lead := min(ticket, 0)", transactionTests, "TestClocksGiveNoAdvantage"},
	{"transaction: all requests for a hot row go to its voters", transaction + "queues.go", "const seatsEach = 4", "const seatsEach = 4096", transactionTests, "TestHotRowUnderOverload"},
	{"transaction: a majority meets every level", transaction + "levels.go", "DataCenters()) > 1", "DataCenters()) < 1", transactionTests, "TestLevelsOfTransactions"},
}
