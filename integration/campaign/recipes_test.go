package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// withoutChecks are the targets that check nothing. TestRecipesCanFail runs all other targets of the Makefile.
var withoutChecks = []string{"help", "build", "links", "run", "demo", "cluster", "fmt", "clean", "campaign", "benchmarks", "image", "guided", "sample", "linters"}

func readTable(t *testing.T) *table {
	all, err := loadTable("../..")
	must(t, err)
	return all
}

// recipes returns a command for each target of the Makefile and for each entry of the table.
func recipes(t *testing.T) (commands []string) {
	makefile, err := os.ReadFile("../../Makefile")
	must(t, err)
	for _, line := range regexp.MustCompile(`(?m)^\.PHONY:([^$\n]*)`).FindAllStringSubmatch(string(makefile), -1) {
		for target := range strings.FieldsSeq(line[1]) {
			if !slices.Contains(withoutChecks, target) {
				commands = append(commands, "make "+target)
			}
		}
	}
	all := readTable(t)
	for _, e := range all.Campaigns {
		if commands = append(commands, "make "+e.Name); e.Batch > 0 {
			commands[len(commands)-1] += " SEEDS=51"
		}
	}
	for _, e := range all.Benchmarks {
		commands = append(commands, "make bench NAME="+e.Name)
	}
	commands[slices.Index(commands, "make nightly")] += " NIGHTLY=model"
	return append(commands, "make test TIER=2", "make campaign NAME=model", "make bench-ring", "make packages-test MODE=whole")
}

// TestRecipesCanFail runs each recipe with its real scripts, and lets its checks fail one at a time. The recipe must fail then.
func TestRecipesCanFail(t *testing.T) {
	s := newSandbox(t)
	for _, command := range recipes(t) {
		t.Run(command, func(t *testing.T) {
			words := strings.Fields(command)
			checks, _ := s.pass(t, words...)
			if len(checks) == 0 {
				t.Error("the recipe checks nothing")
			}
			// Below the third tier, a recipe with many checks has only a few of them fail.
			for i := 0; i < len(checks); i += harness.ByTier(1+len(checks)/4, 1+len(checks)/4, 1) {
				if calls, out, err := s.run(t, i, words...); err == nil {
					t.Errorf("the recipe succeeds although this check has failed: %v\n%s", calls[i], out)
				}
			}
		})
	}
}

// TestSeededTestsHaveCampaigns looks for each seeded test among the calls of go test that the campaigns make when they are given SEEDS.
func TestSeededTestsHaveCampaigns(t *testing.T) {
	s, patterns := newSandbox(t), map[string][]string{}
	for _, e := range readTable(t).Campaigns {
		if !e.takesSeeds() {
			continue
		}
		calls, _ := s.pass(t, "make", "campaign", "NAME="+e.Name, "SEEDS=7")
		for _, c := range calls {
			if _, pattern, chooses := strings.Cut(c.String(), " -run="); chooses && c.seeds == "7" {
				patterns[c.dir] = append(patterns[c.dir], strings.Fields(pattern)[0])
			}
		}
	}
	found := 0
	must(t, filepath.WalkDir(s.root, func(dir string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		tests, err := testsIn(dir)
		for name, seeded := range tests {
			if !seeded {
				continue
			}
			found++
			if !slices.ContainsFunc(patterns[dir], func(p string) bool { return regexp.MustCompile(p).MatchString(name) }) {
				t.Errorf("no campaign runs %s of %s with more seeds: list its package in %s", name, strings.TrimPrefix(dir, s.root+"/"), tableFile)
			}
		}
		return err
	}))
	if t.Log(found, "tests are seeded"); found == 0 {
		t.Fail()
	}
}

func TestSeededTestsAreRecognized(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "x_test.go"), []byte(`package x
		func TestDirect(t *testing.T)    { harness.Seeds(t, 1) }
		func TestByValue(t *testing.T)   { t.Run("", helper) }
		func TestByMethod(t *testing.T)  { newRig().each(t) }
		func TestOneSeed(t *testing.T)   { harness.Rand(1) }
		func helper(t *testing.T)        { newRig().each(t) }
		func (r *rig) each(t *testing.T) { simulator.Seeds(t, 1) }`), 0o600))
	got, err := testsIn(dir)
	if err != nil || len(got) != 4 || !got["TestDirect"] || !got["TestByValue"] || !got["TestByMethod"] || got["TestOneSeed"] {
		t.Error(got, err)
	}
}

// TestCampaignsHaveSchedules also checks that each entry says what it shows and takes, and that no two have one name.
func TestCampaignsHaveSchedules(t *testing.T) {
	workflow, err := os.ReadFile("../../.github/workflows/nightly.yml")
	must(t, err)
	all := readTable(t)
	for _, e := range all.Campaigns {
		if e.Schedule == "" || !strings.Contains(string(workflow), "'"+e.Schedule+"'") {
			t.Errorf("the workflow has no schedule %q for %s", e.Schedule, e.Name)
		}
	}
	for _, entries := range [][]entry{all.Campaigns, all.Benchmarks} {
		for _, e := range entries {
			if namesakes, _ := choose(entries, []string{e.Name}); len(namesakes) != 1 || e.Shows == "" || e.Takes == "" {
				t.Errorf("%s is listed %d times, shows %q and takes %q", e.Name, len(namesakes), e.Shows, e.Takes)
			}
		}
	}
}

func TestVariablesOfMake(t *testing.T) {
	s := newSandbox(t)
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"hurried"}, " 300 go|test"},
		{[]string{"hurried", "SEEDS=3"}, " 3 go|test"},
		{[]string{"simulate", "SEEDS=52"}, " 2 go|test"},
		{[]string{"badweek", "SEEDS=4", "WEEKFLAGS=-replay 'ring:1 join:3'"}, "|-seeds|4|-replay|ring:1 join:3"},
		{[]string{"bench-ring", "BENCHFLAGS=-seconds 3"}, "|-ring|-seconds|3|" + s.root + "/bin/helenus"},
		{[]string{"bench", "NAME=dense"}, "/bin/helenus-guided"},
		{[]string{"bench"}, "|./bench|" + s.root},
	} {
		calls, _ := s.pass(t, append([]string{"make"}, c.args...)...)
		last := calls[len(calls)-1]
		if got := " " + last.seeds + " " + strings.Join(last.words, "|"); !strings.Contains(got, c.want) {
			t.Errorf("make %v ends with %s, want %s", c.args, got, c.want)
		}
	}
	for args, want := range map[string]string{
		"campaign NAME=unheard": "nothing has the name", "bench NAME=model": "nothing has the name",
		"alerts SEEDS=3": "has no seeds", "model SEEDS=0": "positive number",
	} {
		if calls, out, err := s.run(t, noFailure, strings.Fields("make "+args)...); err == nil || len(calls) > 0 || !strings.Contains(out, want) {
			t.Errorf("make %s: %v after %v\n%s", args, err, calls, out)
		}
	}
	if _, out := s.pass(t, "make", "help"); strings.Count(out, "\n") > 23 || regexp.MustCompile(`.{81}`).MatchString(out) {
		t.Errorf("the help does not fit on a screen of 24 lines and 80 columns:\n%s", out)
	}
}

// TestPagesNameTargets checks that make knows each target and each entry that a page names.
func TestPagesNameTargets(t *testing.T) {
	s, all := newSandbox(t), readTable(t)
	known := slices.Clone(withoutChecks)
	for _, command := range recipes(t) {
		known = append(known, strings.Fields(command)[1])
	}
	for _, e := range all.Campaigns {
		known = append(known, "campaign NAME="+e.Name, "campaign NAME="+e.Schedule)
	}
	for _, e := range all.Benchmarks {
		known = append(known, "bench-"+e.Name, "bench NAME="+e.Name)
	}
	named := regexp.MustCompile("(?m)(?:`|^    )make ([a-z-]+(?: NAME=[a-z-]+)?)")
	must(t, filepath.WalkDir(s.root, func(page string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(page) != ".md" {
			return err
		}
		text, err := os.ReadFile(page)
		for _, m := range named.FindAllStringSubmatch(string(text), -1) {
			if !slices.Contains(known, m[1]) {
				t.Errorf("%s names make %s", strings.TrimPrefix(page, s.root+"/"), m[1])
			}
		}
		return err
	}))
}
