package main

import (
	"errors"
	"fmt"
	"os/exec"
	"regexp"
)

// safeguard is what keeps data safe when machines change or fail. Its edits take it out, and the bad week must notice.
type safeguard struct {
	name string
	// until names the steps at which a week is likely to notice, for the flag of badweek. It saves time, and may be empty.
	until string
	// known are the steps of a drawn week that has noticed. They are tried first, because a search takes minutes.
	known string
	edits []edit
}

const log = "cluster/metadata/"

var safeguards = []safeguard{
	{"week: a flush looks for the data folder by its spelling", "flush", "alone:1 restart:1 flush:1 restart:2 flush:1", []edit{
		{"cluster/node/paths.go", "\tif o.Dir == \"\" {\n\t\treturn nil", "\tif o != nil {\n\t\treturn nil"},
		{"storage/engine.go", "\t\tdir = path.Clean(dir)\n", "\t\t_ = dir\n"},
		{"storage/folder/folder.go", "\tif f.OfIndex {\n\t\tabove =", "\tfor d := f.Dir; d != f.root.Dir; {\n\t\td = path.Dir(d)\n\t}\n\tif f.OfIndex {\n\t\tabove ="},
	}},
	{"week: DROP deletes the files although its snapshot has failed", "flush,noinodes", "alone:19 flush:19 noinodes:3", []edit{
		{"storage/hooks.go", "\t\t\t\tf.Keep()", "\t\t\t\t_ = f"},
	}},
	{"week: a backup takes a keyspace's name from its folder", "restore", "alone:3 restore:3", []edit{
		{snapshots + "list.go", "s.Keyspace, s.Table = st.Schema().Keyspace, st.Schema().Name", "s.Table = st.Schema().Name"},
		{"cmd/helenus/backup/inventory.go", "t := byID[x.TableID]; t != nil {", "t := byID[x.TableID]; t != nil && t.Keyspace == x.Keyspace {"},
		{"cmd/helenus/backup/inventory.go", "if m.Inventory == nil {", "if m != nil {"},
	}},
	{"week: a node is known by its address", "swap", "ring:566 swap:251", []edit{
		{"cluster/messaging/outbox.go", "return o.to == c.host || o.to == [16]byte{}", "return true"},
		{log + "machine.go", "m.view, m.viewed = m.state.at(m.roll.found), m.state", "m.view, m.viewed = m.state, m.state"},
		{log + "machine.go", "old, next := m.View(), m.state.at(m.roll.found)", "old, next := m.View(), m.state"},
		{log + "address.go", `if o.Refused != "" && i >= 0 && m.self() != nil {`, "if i < -1 {"},
	}},
	{"week: nodes find each other only through the metadata log", "renumber", "skewring:492 renumber:600", []edit{
		{log + "roll.go", "\tr.locate(at, d)\n\tfor i", "\tfor i"},
	}},
	{"week: a seed with an empty folder begins a second cluster", "wipe", "ring:629 wipe:349", []edit{
		{log + "search.go", "own, wait := m.claim(), m.opts.Listen", "own, wait := m.claim(), time.Duration(0)"},
		{log + "rival.go", "&& m.alone &&", "&& false &&"},
	}},
	{"week: an older copy of a folder is not noticed", "putback", "skewring:139 blackout:76 putback:394", []edit{
		{log + "roll.go", "if m.life.lacks(d.Seen) {", "if false {"},
		{log + "peers.go", "if msg.GetCommit() > m.disk.last() &&", "if false &&"},
	}},
	{"week: a start with an older schema deletes tables", "blackout", "ring:682 blackout:424", []edit{
		{log + "disk.go", "hard = cmp.Or(hard, d.hard)\n\tm.Term, m.Vote, m.Commit = hard.Term, hard.Vote, hard.Commit",
			"if hard != nil || snapshot != nil {\nhard = cmp.Or(hard, d.hard)\nm.Term, m.Vote, m.Commit = hard.Term, hard.Vote, hard.Commit\n}"},
		{log + "machine.go", "alone > d.hard.GetCommit() {", "m.alone {"},
		{log + "machine.go", "\t\tm.alone = false\n\t}\n\tif !rd.MustSync", "\t}\n\tif !rd.MustSync"},
		{"storage/manifest/run.go", "return r != nil && r.Had(table) && generation == r.Generation && epoch >= r.Epoch", "return true"},
		{"cluster/node/node_oldschema.go", "if err != nil || run == nil {", "if err != nil || run == nil || s != nil {"},
	}},
	{"week: a damaged SSTable stays", "damage", "ring:952 swap:660 damage:449", []edit{
		{"cluster/antientropy/refill/refillpart/salvage.go", "if s.opts.Cluster.HasPeers() || !hopeless {", "if !s.opts.Cluster.HasPeers() && !hopeless {"},
	}},
	{"week: view updates after a step back count as truncated", "glitch", "skewring:682 powercut:214 purge:485 glitch:729", []edit{
		{"cluster/peers/clock/clock.go", "count := advance(&c.count, r.count)", "count := r.wall"},
	}},
	{"week: a repair under a fast clock lets tombstones go", "leap,away", "ring:684 stall:0 repair:182 renumber:289 damage:69 baddisk:533 blackout:499 glitch:631 " +
		"recreate:316 leap:288 fulldisk:310 leave:12 powercut:93 glitch:224 stop:140 away:650", []edit{
		{"cluster/antientropy/repair/repairpart/command.go", "c.begun = c.rs.opts.Clock.Trusted()", "c.begun = c.rs.opts.Clock.Wall()"},
		{"cluster/antientropy/repair/repairpart/replica.go", "begun.Before(note.Begun) {", "begun.Before(note.Begun) && false {"},
		{"cluster/antientropy/repair/repairpart/replica.go", "if !known {", "if !known || true {"},
	}},
	{"week: a failed write ends a node's part in the metadata log", "baddisk", "skewring:81 restart:136 baddisk:582", []edit{
		{log + "stall.go", "\t\tm.wait(err)\n\t}\n\tm.stall.steps = append", "\t\tm.fail(err)\n\t\treturn\n\t}\n\tm.stall.steps = append"},
	}},
	{"week: one full disk fails logged batches", "fulldisk", "skewring:34 fulldisk:111", []edit{
		{coordinator + "batch.go", "append(found[2:], c.self), cql.Two", "nil, cql.Two"},
	}},
	{"week: TRUNCATE fails on a full disk, and has truncated", "fulldisk", "alone:262 leap:903 readdress:848 fulldisk:505", []edit{
		{"cluster/tables/truncation/truncate.go", "defer tr.opts.LendReserve(ids...)()", "_ = tr.opts.Engine.Truncate(table, nil)"},
	}},
	{"week: searches believe a damaged index file", "badindex", "alone:45 badindex:989", []edit{
		{"storage/index/sai/pages.go", "if crc32.Update(w.Seed, castagnoli, b) != sum {", "if crc32.Update(w.Seed, castagnoli, b) != sum && len(b) == 0 {"},
	}},
}

// failedWeek matches the report of a week that has failed: its steps.
var failedWeek = regexp.MustCompile(`(?s)FAIL .*?-replay '([^']*)'`)

// takeOut runs bad weeks on a program without the safeguard, until one fails. That counts only if the whole program passes
// the same steps. by has them.
func (m *safeguard) takeOut(b *builder, seeds int) (out, by string, err error) {
	program, err := b.helenus(m.name)
	if err != nil {
		return "", "", err
	}
	weeks := func(program string, flags ...string) (string, error) {
		cmd := exec.Command("go", append([]string{"run", "./badweek", "-program", program, "-dir", b.dir, "-jobs", "8", "-shrink", "0", "-patience", "60s"}, flags...)...)
		o, err := cmd.CombinedOutput()
		return string(o), err
	}
	if m.known != "" {
		out, err = weeks(program, "-replay", m.known)
	}
	if !failedWeek.MatchString(out) {
		out, err = weeks(program, "-failfast", "-until", m.until, "-seeds", fmt.Sprint(seeds))
	}
	failure := failedWeek.FindStringSubmatch(out)
	if failure == nil {
		return out, "", err
	}
	if o, err := weeks("", "-replay", failure[1]); err != nil {
		return out + o, "", errors.New("the same steps fail with the safeguard too")
	}
	return out, failure[1], nil
}
