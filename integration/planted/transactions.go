package main

const (
	transaction = "cluster/transaction/"
	histories   = "TestHistories"
	instance    = "./cmd/helenus/instance"
)

// transactionBugs break the rules of cluster/transaction/DESIGN.md, or take a shortcut too far.
var transactionBugs = []bug{
	{"transaction: it is committed when one partition has accepted", transaction + "settle.go",
		"func (x *run) propose(m *mark, sites []site) {\n", "func (x *run) propose(m *mark, sites []site) {\nsites[len(sites)-1].quotas = nil\n", replica, histories},
	{"transaction: it is proposed again under a new ballot, without a new read", transaction + "run.go",
		"x.settle(x.proposed.mark)", "x.prepare(x.proposed.sites, func(*poll) { x.propose(x.proposed.mark, x.proposed.sites) })", replica, histories},
	{"transaction: its coordinator starts again without asking what became of it", transaction + "run.go",
		"x.settle(x.proposed.mark)", "x.proposed = nil\nx.attempt()", replica, histories},
	{"transaction: a partition that is only read gets no mark", transaction + "attempt.go",
		"x.proposed = &proposal{&mark{id: x.ballot, epoch: x.epoch, places: x.places}",
		"sites = lists.Filter(sites, func(s site) bool { return s.written })\n" +
			"x.proposed = &proposal{&mark{id: x.ballot, epoch: x.epoch, places: x.places[:len(sites)]}", replica, histories},
	{"transaction: a request reads past a mark", transaction + "attempt.go", "m := p.top(i); m != nil {", "m := p.top(i); m != nil && x.request == nil {", replica, histories},
	{"transaction: one that may be committed is buried", transaction + "settle.go", "case whole:", "case whole && x.isOwn(m):", replica, histories},
	{"transaction: one mark is enough to commit it", transaction + "settle.go", "whole = whole && top != nil && sites[i].of.Transactional(); whole {", "top != nil {", replica, histories},
	{"transaction: a late finish removes a newer mark", transaction + "state.go",
		"if b.Time < s.accepted.Time || b.Time == s.accepted.Time && s.mark == nil {", "if b.Time < s.accepted.Time {\nb = s.accepted\n}\nif b == s.accepted && s.mark == nil {", replica, histories},
	{"transaction: its marks go before it is applied", transaction + "settle.go",
		"x.commit(m, sites, func() { x.finish(m, sites) })", "x.commit(m, sites, func() {})\nx.finish(m, sites)", replica, histories},
	{"transaction: its timestamp is from the clock", transaction + "attempt.go", "x.decide(answers, x.ballot.Time)", "x.decide(answers, x.voter.Micros())", replica, "TestTransactions"},
	{"transaction: votes expire by time alone", transaction + "chores.go",
		"v.command(c, nodes, order{Raise: horizon{Bar: settled}}, func(" + and + "if v.horizon.Load().Bar > settled",
		"v.command(c, nodes, order{Raise: horizon{Settled: settled}}, func(" + and + "if v.horizon.Load().Bar-1e9 > settled", replica, histories},
	{"transaction: a voter breaks its promise", transaction + "voter.go", "e := &entries[i]; !e.allows(s.ballot) {", "e := &entries[i]; !e.allows(s.ballot) && s.mark == nil {", replica, histories},
	{"transaction: a rescue is not recorded", transaction + "voter.go", "entries[i].rescue(s.mark.id)", "_ = i", replica, histories},
	{"transaction: one look is enough for several partitions", transaction + "attempt.go", "case first.simultaneous():", "case first != nil:", replica, histories},
	{"transaction: a late answer changes what the first look has found", transaction + "run.go", "if p.then == nil { // a poll", "if p == nil { // a poll", replica, histories},
	{"transaction: a refused poll waits for a silent voter", transaction + "run.go", "p.then != nil && c.refused()", "false", replica, histories},
	{"transaction: equal answers count although a voter is behind", transaction + "poll.go", "if !p.level(i) {\n\t\treturn nil", "if i < 0 {\n\t\treturn nil", replica, histories},
	{"transaction: a failed condition is not validated", transaction + "attempt.go", "case certain:", "case certain || err == nil:", replica, histories},
	{"transaction: a promise is not synced", transaction + "voter.go", "if err := v.saveSynced(entries, nil); err != nil {", "if err := v.save(entries, nil); err != nil {", replica, histories},
	{"transaction: a vote is not synced", transaction + "voter.go", "return r, v.saveSynced(entries, nil)", "return r, v.save(entries, nil)", replica, histories},
	{"transaction: a commit is not synced", transaction + "voter.go", "return cmp.Or(err, v.Engine.Sync())", "return cmp.Or(err)", replica, histories},
	{"transaction: a new replica does not inherit the votes", transaction + "inherit.go", "entries[0].merge(&other)", "_ = other", replica, "TestTransactionsInMoves"},
	{"transaction: its timestamp need not beat older rows", transaction + "voter.go", "r.demand(s, newest)", "_ = newest", instance, "TestTransactionsBeatTimestamps"},
	{"transaction: a hold does not wait for those under way", transaction + "drain.go", "return v.Drain(ctx, c)", "return nil", instance, "TestHoldEndsTransactions"},
}
