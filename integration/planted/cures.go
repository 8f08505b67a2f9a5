package main

import (
	"os"
	"os/exec"
	"regexp"
)

// cure is what keeps a live migration out of a trap. Its edits take it out, and TestLive must fail.
type cure struct {
	name  string
	edits []edit
}

const migration = "cluster/migration/"

var cures = []cure{
	{"migration: each side stamps a write itself", []edit{{"cluster/migration/origin/write.go", "timestamp != 0\n", "timestamp != 0 && w.Level == cql.All\n"}}},
	{"migration: a write that one side has missed is forgotten", []edit{{migration + "mirror.go", "err != nil || oneSided ||", "oneSided ||"}}},
	{"migration: what the origin has decided is not fetched", []edit{{migration + "mirror.go", "p.note(w, true, cmp.Or(", "p.note(w, false, cmp.Or("}}},
	{"migration: tombstones are purged during the copy", []edit{{"cluster/antientropy/repair/repairpart/retention.go", "m.Phase != metadata.Mirroring", "m.Phase == metadata.Mirroring"}}},
	{"migration: the origin's other clients are overlooked", []edit{{migration + "status.go", "if !ours[c.From] &&", "if false && !ours[c.From] &&"}}},
	{"migration: lists count as plain cells", []edit{{migration + "mirror.go", "isList(a.Column) && !a.Value.Unset", "false"}}},
}

var firstFailure = regexp.MustCompile(`_test.go:\d+: (.{1,90})`)

func (c *cure) takeOut(b *builder) (out, by string, err error) {
	program, err := b.helenus(c.name)
	if err != nil {
		return "", "", err
	}
	test := exec.Command("go", "test", "./migration", "-count=1", "-run", "TestLive")
	test.Env = append(os.Environ(), "HELENUS_BIN="+program)
	o, err := test.CombinedOutput()
	if m := firstFailure.FindSubmatch(o); m != nil {
		return string(o), string(m[1]), nil
	}
	return string(o), "", err
}
