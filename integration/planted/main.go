// Command planted checks that the simulator's tests find well-known bugs of distributed databases. It plants the bugs
// in Helenus one at a time. The source files do not change: the compiler gets modified copies instead (build.go).
// In the same way it takes out safeguards, whose absence the bad week must find, the cures of a live migration,
// and the fixes for two operations at once, whose absence the sweep over pairs must find.
//
//	go run ./planted [-run name] [-seeds n] [-v]
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// bug replaces a piece of a file's text with another, and names the test that must find it. The old text must occur
// exactly once. The constant and separates several replacements.
type bug struct {
	name, file, old, new string
	pkg, test            string
}

const and = "\x00"

const (
	mover        = "cluster/topology/mover/"
	shift        = "cluster/ring/shift.go"
	repairFolder = "cluster/antientropy/repair/"
	coordinator  = "cluster/requests/coordinator/"
	replica      = "./cluster/requests/replica"
	metadata     = "./cluster/metadata"
)

// These packages have the simulated tests of their mechanisms.
const (
	coordinatorTests = "./cluster/requests/coordinator"
	feedTests        = "./cluster/feed"
	guardTests       = "./internal/nodetests/guardtest"
	hintTests        = "./cluster/antientropy/hint"
	moverTests       = "./cluster/topology/mover"
	paxosTests       = "./cluster/requests/paxos"
	repairTests      = "./cluster/antientropy/repair"
	transactionTests = "./cluster/requests/transaction"
)

var bugs = []bug{
	{"a write is acknowledged before a quorum has it", coordinator + "acks.go", "if left == 0 {", "if left <= 1 {", coordinatorTests, "TestRegisters"},
	{"a write is acknowledged before it is on disk", "cluster/requests/replica/apply.go",
		"if commit == (storage.Commit{}) {", "if r != nil {", coordinatorTests, "TestRegisters"},
	{"a write is acknowledged before a killed process would keep it", "cluster/messaging/outbox.go", "m.opts.FlushLog()", "error(nil)", "./cluster/node", "TestFlushLog"},
	{"no hint is kept for a replica that did not answer", coordinator + "write.go",
		"&& w.c.hints.Keep(n, w.body, w.made)", "&& w == nil", hintTests, "TestHints"},
	{"a hint goes to another replica", coordinator + "write.go",
		"&& w.c.hints.Keep(n, w.body, w.made)", "&& w.c.hints.Keep(w.c.self, w.body, w.made)", hintTests, "TestHints"},
	{"an acceptor breaks its promise", "cluster/requests/paxos/paxos.go",
		"return b == promised || b.Time > promised.Time", "return true || b == promised", paxosTests, "TestConditionalWrites"},
	{"a ballot is used again", coordinator + "paxosproposer.go", "Time: max(r.c.ballotTime(r.rd.Keys[0], r.wanted), r.seen.Load()+1), Node: r.c.author()", "Time: now.UnixMicro() / 50000 * 50000", paxosTests, "TestConditionalWrites"},
	{"a vote is answered before it is synced", "cluster/requests/replica/paxos.go", "if a.mustSync(v, q) {", "if a == nil {", paxosTests, "TestSyncedVotes"},
	{"bound: a restart forgets it", replicaFolder + "bound.go", "b.events.ForgottenBallots()", "int64(0)", replica, "TestTickets"},
	{"bound: a proposal carries no commit", coordinator + "paxosvotes.go", "|| !q.Carries ||", "|| q != nil ||", replica, "TestTickets"},
	{"bound: a round reads before the last commit is synced", coordinator + "paxosproposer.go", "r.synced && r.short &&", "r == nil &&", replica, "TestReadBetweenSteps"},
	{"bound: a read overlooks the forgotten promises", replicaFolder + "look.go", "a.bound.inDoubt()", "0", replica, "TestSyncsOfVotes"},
	{"bound: a recovery stores no promise", replicaFolder + "bound.go", "return r.acceptor.merge(t, key, &paxos.State{Promised: promise})", "return nil", nodes, "TestRecoveryFindsLoneProposal"},
	{"bound: a recovery skips a node that is down", "cluster/requests/paxos/ballots/recover.go", "Alive(x) {\n\t\t\t\treturn errNotNow", "Alive(x) {\n\t\t\t\tcontinue", nodes, "TestRecoveryFindsLoneProposal"},
	{"counter id: it outlives a power cut", "storage/counterid/counterid.go", " && was.Mount == next.Mount", "", nodes, "TestCounterIDs"},
	{"counter id: it outlives a cleanup", "storage/compaction.go", "e.counterIDs.KeepOnly(table, t.Ranges)", "", nodes, "TestCounterIDs"},
	{"counter id: an older copy keeps it", "cluster/antientropy/refill/refillpart/refill.go", "rf.opts.Engine.CounterIDs().ForgetAll()", "", nodes, "TestCounterIDs"},
	{"an acceptor does not check who votes", "cluster/requests/replica/paxos.go", "!a.elects(q)", "a == nil", paxosTests, "TestElectorate"},
	{"a node decides alone while other nodes run rounds", "cluster/requests/replica/paxos.go", "if a.asked.Load() {", "if a == nil {", paxosTests, "TestFirstNode"},
	{"other nodes' rounds may use older ballots than a node that decided alone", "cluster/requests/replica/paxos.go", "max(at, a.bound.forgotten())", "a.bound.forgotten()", paxosTests, "TestRoundAfterLoneDecision"},
	{"a read or a failed condition overlooks an open promise", "cluster/requests/paxos/paxos.go", "r.Seen.Before.Time > decided", "decided < 0", paxosTests, "TestLoneProposals"},
	{"an empty change that one acceptor has taken counts as decided", "cluster/requests/paxos/paxos.go", "if r.Accepted != first.Accepted {", "if r == nil {", paxosTests, "TestNoOpenRound"},
	{"a read at SERIAL overlooks an accepted change", coordinator + "paxosread.go", "if noOpenRound(replies) {", "if replies != nil {", paxosTests, "TestConditionalWrites"},
	{"a round takes the rows of one voter for those of all", coordinator + "paxosread.go", "i > 0 && d != digest {", "i < 0 && d != digest {", paxosTests, "TestPlainWriteAtSerial"},
	{"a list of keys begins again with its last partition", coordinator + "scan.go", "s.keys[covered:], nil,", "s.keys[min(covered, 1):], nil,", coordinatorTests, "TestRows"},
	{"a block goes on where a replica's answer has ended", coordinator + "join.go", "case c.Short():", "case c.Err() != nil:", coordinatorTests, "TestRows"},
	{"a row that one replica finds is not read again", coordinator + "join.go", "p.Doubted || !answer.Shows(part, p)", "part != nil && !answer.Shows(part, p)", coordinatorTests, "TestRows"},
	{"a wide read does not wait for all its pieces", coordinator + "gather.go", "g.pieces[g.met].good >= g.need &&", "g.pieces[g.met].good > 0 &&", coordinatorTests, "TestRows"},
	{"rows that a replica did not reach count as read", "storage/answer/merge.go",
		"if p == nil || p.Whole {", "if p == nil || len(parts) > 1 {", coordinatorTests, "TestRows"},
	{"the older deletion wins", "storage/row/reconcile.go", "if e.Supersedes(d) {", "if d.Supersedes(e) && !e.IsLive() {", coordinatorTests, "TestRows"},
	{"digests leave out timestamps and expiry", "storage/answer/answer.go", "h1, h2 := murmur3.Sum128(encoded)", valuesOnly, coordinatorTests, "TestRows"},
	{"a read does not wait for the repair of replicas", coordinator + "readrepair.go",
		"if err != nil || m.rd.Table.Options.ReadRepair == \"NONE\" && !m.levels ||", "if err != nil || m != nil ||", coordinatorTests, "TestRegisters"},
	{"a batch is forgotten before it is written", coordinator + "batch.go",
		"c.writeAll(ms, cl, made, func(err error) {\n\t\t\tif err == nil {\n\t\t\t\tb.remove()\n\t\t\t}", "b.remove()\n\t\tc.writeAll(ms, cl, made, func(err error) {",
		coordinatorTests, "TestBatches"},
	{"a batch is forgotten before its hints are on disk", coordinator + "batch.go", "c.hints.Save(drop)", "drop(true)", coordinatorTests, "TestBatches"},
	{"a counter's leader forgets what it counted in memory", "storage/counter.go", "if mem.Raw(", "if false && mem.Raw(", coordinatorTests, "TestCounters"},
	{"view updates for other nodes are not stored until those nodes have them", "cluster/requests/replica/views.go",
		"here = append(here, r.batch(ids[i], records[i]))", "_ = i", replica, "TestViews"},
	{"a row that leaves a view gets no expired row marker there", "storage/internal/materialized/marker.go", "at > c.Deleted.Timestamp {", "at < c.Deleted.Timestamp {", replica, "TestViews"},
	{"two writes to a row compute its view updates at the same time", "storage/viewsteps.go", "defer v.lockBases(ms)()", "", "./storage", "TestViewsOfManyWriters"},
	{"move: writes go only to the old replicas", shift, "q.other, q.lost = other, lost", "", moverTests, "TestMoves"},
	{"move: a write does not wait for the new replicas", shift, "c == cql.Any ||", "!c.IsSerial() ||", moverTests, "TestMoves"},
	{"move: data come from a replica that may lack some", mover + "bootstrap.go", "return []*ring.Node{from}, false, nil", "return up[:1], false, nil", moverTests, "TestMoves"},
	{"joint: all gainers copy from one node", "cluster/ring/shift.go", "return losers[i]", "return losers[0]", moverTests, "TestMovesTogether"},
	{"joint: stray writes stay", "cluster/metadata/step.go", "strays...)", "strays[:0]...)", moverTests, "TestMovesTogether"},
	{"absent voters: the horizon passes their intent", "cluster/requests/transaction/chores.go", "s.First-1", "s.Oldest-1", transactionTests, "TestHistories"},
	{"absent voters: the horizon needs no majority", "cluster/requests/transaction/chores.go", " || partial && !v.haveMajorities(nodes)", "", transactionTests, "TestHistories"},
	{"move: data come from one replica where a majority is needed", mover + "bootstrap.go", "return up, partial, nil", "return up[:min(len(up), 1)], partial, nil", moverTests, "TestMoves"},
	{"move: copies are dropped before the others have their rows", shift, "return s.New\n", "return gainers\n", moverTests, "TestMoves"},
	{"move: reads switch before the data are there", "cluster/metadata/placement.go", "s.IsLost(n.ID) || slices.Contains(m.Ready, n.ID)",
		"s.IsLost(n.ID) || len(m.Ready) > 0", moverTests, "TestMoves"},
	{"move: outdated coordinators are not refused", "cluster/metadata/step.go", "s.Fence = max(s.Fence, m.Epoch)", "", moverTests, "TestMoves"},
	{"move: writes leave out old replicas that still answer reads", mover + "mover.go", "p.complete() && fenced(", "p.complete() || fenced(", moverTests, "TestMoveWaitsForOldReplica"},
	{"move: a late file of a cancelled move arrives after the cleanup", mover + "mover.go", "j.cancel()\n" + and + "j.cancel = m.opts.Work(run, func(err error) {",
		"j.cancel = nil\n" + and + "j.cancel = m.opts.Work(run, func(err error) {\nif j.step != step {\nreturn\n}", moverTests, "TestMoves"},
	{"move: a tombstone is purged while its range is pending", "cluster/antientropy/repair/autorepair/ledger.go", "if l.copies(p) {", "if p == nil {", moverTests, "TestMoves"},
	{"move: a tombstone is purged before all replicas have it", "cluster/antientropy/repair/autorepair/ledger.go", "!l.ByTime(t)", "l.ByTime(t)", moverTests, "TestMoves"},
	{"move: the sender does not flush", "storage/transfer/outgoing.go", "tr.host.Flush(ctx, id)", "ctx.Err()", moverTests, "TestMoves"},
	{"move: a received file is not synced", "storage/transfer/incoming.go", "err = f.Sync()", "", moverTests, "TestMoves"},
	{"move: a cancelled move leaves its rows", "cluster/metadata/step.go", "surplus := (*ring.Shift).Gainers", "surplus := (*ring.Shift).Losers", moverTests, "TestMoves"},
	{"move: a removed node registers again", "cluster/metadata/command.go", "if old < 0 && r.Again {", "if old < -1 && r.Again {", metadata, "TestSteps"},
	{"move: two moves change the same range", "cluster/metadata/step.go", "if !next.independent() {", "if next.Moves == nil {", moverTests, "TestMoves"},
	{"a repair ignores deletions", "storage/answer/element.go", "if r := p.Items[j].Row; r == nil && head ||", "if r := p.Items[j].Row; r == nil && head && len(p.Items) > 99 ||", repairTests, "TestRepair"},
	{"a repair skips the end of a large partition", repairFolder + "repair.go", "case end.after != nil:\n\t\tr.within", "case end.after != nil && r.within == nil:\n\t\tr.within", repairTests, "TestRepair"},
	{"a repair treats a row as equal if each replica has any version of it", repairFolder + "differences.go", "return !m[e] })", "return len(m) == 0 })", repairTests, "TestRepair"},
	{"a repair ends after the first part of the ring", repairFolder + "repair.go", "return !last", "return false", repairTests, "TestRepair"},
	{"a repair sends one replica's data instead of the newest", repairFolder + "repair.go",
		"answer.Merge(r.layout, parts, false)", "answer.Merge(r.layout, parts[:1], false)", repairTests, "TestRepairOfLoss"},
	{"a repair compares single rows where nothing differs", repairFolder + "differences.go", "max(count/groupElements, 1)", "max(0*count, 1)", repairTests, "TestRepairOfLoss"},
	{"a repair ignores deletions that one replica lost", "storage/answer/element.go",
		"x.Deletion, x.Static = p.Deletion, p.Static", "x.Static = p.Static", repairTests, "TestRepairOfLoss"},
	{"after a repair the older version of a cell wins", "storage/row/reconcile.go",
		"if a.Timestamp > b.Timestamp {", "if a.Timestamp < b.Timestamp {", repairTests, "TestRepairOfLoss"},
	{"far: a forwarder's own result counts for all replicas", coordinator + "relay.go",
		"r.reported(0, decodeResult(reply))", "for i := range r.legs {\nr.reported(i, decodeResult(reply))\n}", coordinatorTests, "TestRelayFaults"},
	{"far: no hint is kept for the replicas behind a lost forwarder", coordinator + "relay.go",
		"!l.resent || l.missed {", "l.missed {", coordinatorTests, "TestRelayFaults"},
	{"far: a survey overlooks the rest of a partition that it has skipped", repairFolder + "segments.go",
		"at.skipped == since[i].skipped && ", "", repairTests, "TestSweepOfSkippedPartition"},
	{"far: a survey that has stopped early counts for the whole range", repairFolder + "segments.go",
		"if guide.last().key == nil {", "if guide.last().key == nil || len(out) > 0 {", repairTests, "TestSweepFindsAll"},
	{"the repair schedule lets a range wait too long", "cluster/antientropy/repair/autorepair/scheduler.go", "p.Last.Add(p.Every/2)", "p.Last.Add(2*p.Every)", "./cluster/antientropy/repair/autorepair", "TestScheduler"},
	{"a node repairs a range while another node is still repairing it", "cluster/antientropy/repair/autorepair/scheduler.go",
		"first := p.since.Add(min(handoverTime, p.Every/16))", "first := p.since", "./cluster/antientropy/repair/autorepair", "TestScheduler"},
	{"deletions are purged before scheduled repairs have sent them to all replicas", "cluster/antientropy/repair/autorepair/scheduler.go",
		"s.parts[key] = p\n", "s.parts[key] = p\np.again = now.Add(24 * time.Hour)\n", repairTests, "TestDays"},
	{"a schema change is applied to a schema other than the one it was made for", "cluster/metadata/command.go",
		"if c.Base != s.Schema.Epoch {", "if c.Base > s.Schema.Epoch {", metadata, "TestFaults"},
	{"a vote is not kept on disk", "cluster/metadata/disk.go",
		"m.Term, m.Vote, m.Commit = hard.Term, hard.Vote, hard.Commit", "m.Term, m.Commit = hard.Term, hard.Commit", metadata, "TestVoteOutlivesRestart"},
	{"the metadata log is compacted before any of it was applied", "cluster/metadata/machine.go",
		"if m.applied > m.disk.snapshotAt() {", "if m.members != nil {", metadata, "TestFaults"},
	{"a metadata log that was cut short is believed", "cluster/metadata/machine.go", " && at.Index > d.last()", " && at.Index < 0", metadata, "TestLogCutShort"},
	{"a leader does not notice the absence of voters that it never heard from", "cluster/metadata/peers.go",
		"m.lastSeen[id]++", "if _, heard := m.lastSeen[id]; heard {\nm.lastSeen[id]++\n}", metadata, "TestMembers"},
	{"a membership change that Raft refused as too early counts as in progress", "cluster/metadata/machine.go",
		"m.reshaped, _ = m.disk.storage.LastIndex()" + and + "if len(e.Data) == 0 {",
		"m.reshaped = 0" + and + "if len(e.Data) == 0 {\nif m.reshaped == m.applied {\nm.reshaped = ^uint64(0)\n}", metadata, "TestMembers"},
	{"a node that was down cannot answer a leader that joined meanwhile", "cluster/metadata/machine.go",
		"if addr, ok := m.heard[id]; ok &&", "if addr, ok := m.heard[id]; ok && m.state == nil &&", metadata, "TestMembers"},
}

// valuesOnly is planted code that makes a digest cover only the values of the rows.
const valuesOnly = `if a, err := Decode(encoded, &schema.Table{Clustering: make([]*schema.Column, 1)}); err == nil {
		encoded = nil
		for _, p := range a.Partitions {
			for _, u := range p.Items {
				if u.Row != nil && len(u.Row.Cells) > 0 {
					encoded = append(append(encoded, u.Row.Clustering[0]...), u.Row.Cells[0].Value...)
				}
			}
		}
	}
	h1, h2 := murmur3.Sum128(encoded)`

// timedOut is in the output of a test that did not end. It counts as a failure, because some bugs make requests hang.
const timedOut = "panic: test timed out"

func main() {
	only := flag.String("run", "", "plant only the bugs whose name matches this regular expression")
	seeds := flag.Int("seeds", 200, "how many seeds a test may take to find a bug")
	verbose := flag.Bool("v", false, "print what the tests say")
	flag.Parse()
	if err := run(*only, *seeds, *verbose); err != nil {
		fmt.Fprintln(os.Stderr, "planted:", err)
		os.Exit(1)
	}
}

func run(only string, seeds int, verbose bool) error {
	root, err := filepath.Abs("..")
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "planted")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	pattern, err := regexp.Compile(only)
	if err != nil {
		return err
	}
	chosen := slices.DeleteFunc(trials(seeds), func(t trial) bool { return !pattern.MatchString(t.name) })
	if len(chosen) == 0 {
		return fmt.Errorf("no bug has %q in its name", only)
	}
	b, err := newBuilder(root, dir, chosen)
	if err != nil {
		return err
	}
	missed := 0
	for _, t := range chosen {
		begun := time.Now()
		out, by, err := t.run(b)
		if err != nil { // a whole run takes hours, so the other trials still get their turn
			fmt.Printf("BROKEN  %s: %v\n%s\n", t.name, err, out)
			missed++
			continue
		}
		verdict := "found"
		if strings.Contains(out, timedOut) {
			verdict = "HANGS"
		}
		if by == "" {
			verdict = "MISSED"
			missed++
		}
		fmt.Printf("%-7s %-62s %s, %.0f s\n", verdict, t.name, cmp.Or(by, "no test"), time.Since(begun).Seconds())
		if verbose {
			fmt.Println(out)
		}
	}
	if missed > 0 {
		return fmt.Errorf("%d of %d bugs were not found", missed, len(chosen))
	}
	return nil
}

// trial is a bug to plant or a safeguard to take out. run returns what has found it, or "".
type trial struct {
	name  string
	edits []edit
	run   func(*builder) (out, by string, err error)
}

func trials(seeds int) (all []trial) {
	for _, x := range slices.Concat(bugs, migrationBugs, transactionBugs, feedBugs, repairBugs, refillBugs, debtBugs, replicaBugs, firstStartBugs, leftoverBugs, growthBugs, crowdedBugs, writeBugs, syncBugs, viewBugs, emptiedBugs) {
		all = append(all, trial{x.name, x.edits(), func(b *builder) (string, string, error) { return x.plant(b, seeds) }})
	}
	for _, m := range safeguards {
		all = append(all, trial{m.name, m.edits, func(b *builder) (string, string, error) { return m.takeOut(b, seeds) }})
	}
	for _, c := range cures {
		all = append(all, trial{c.name, c.edits, c.takeOut})
	}
	for _, o := range overlaps {
		all = append(all, trial{o.name, o.edits, o.takeOut})
	}
	return all
}

func (b *bug) edits() (all []edit) {
	pieces := strings.Split(b.new, and)
	for i, old := range strings.Split(b.old, and) {
		all = append(all, edit{b.file, old, pieces[i]})
	}
	return all
}

// plant runs the test with the planted bug. by is the test if it failed because of it.
func (b *bug) plant(with *builder, seeds int) (out, by string, err error) {
	out, failed, err := testEdited(with, b.name, b.pkg, "^"+b.test+"$", fmt.Sprint("TEST_SEEDS=", seeds))
	if failed {
		by = b.test
	}
	return out, by, err
}

// testEdited builds the tests of a package with the edits of a trial, and runs the tests that match a pattern. The parameter setting is added
// to the environment of the tests.
func testEdited(b *builder, trial, pkg, pattern, setting string) (out string, failed bool, err error) {
	command := []string{"test", "-c"}
	if pkg == sweepTests || pkg == bulkTests { // only with this tag does a wait for a slow disk let virtual time advance
		command = append(command, "-tags", "invariants")
	}
	binary, err := b.build(trial, pkg, command...)
	if err != nil {
		return "", false, err
	}
	test := exec.Command(binary, "-test.run", pattern, "-test.timeout", "5m", "-test.failfast")
	test.Dir, test.Env = filepath.Join(b.root, pkg), append(os.Environ(), setting)
	o, err := test.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && (exit.ExitCode() == 1 || strings.Contains(string(o), timedOut)) {
		return string(o), true, nil
	}
	return string(o), false, err
}
