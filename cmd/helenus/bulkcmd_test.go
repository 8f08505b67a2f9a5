package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulkcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

func TestLoadAndUnloadThroughPipes(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	o := operate(t, t.TempDir())
	load := func(content string, want int, args ...string) {
		t.Helper()
		cmd := command(t, append([]string{"load", "-d", o.addr}, args...)...)
		cmd.Stdin = strings.NewReader(content)
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != want {
			t.Errorf("%v: %v\n%s", args, cmd.ProcessState, out)
		}
	}
	load("k,v\n1,a\n", 0, "ks.t", "-", "--create", "--key", "k")
	load("k,v\nx,a\n", bulkcmd.ExitRejected, "ks.t", "-")
	load("k,v\n1,a\n", cli.ExitUsage, "ks.t", "-", "--zones", "CST")
	load(`{"k": 1}`, 1, "ks.t", "-", "--null", "NA")
	load(succeed(t, "unload", "-d", o.addr, "ks.t", "--format", "parquet"), 0, "ks.copy", "-", "--create", "--key", "k")
	if got := succeed(t, "unload", "-d", o.addr, "SELECT v AS w FROM ks.copy WHERE k = 1"); got != "w\na\n" {
		t.Error(got)
	}
	for _, args := range []string{"t a.csv", "ks.t a.xlsx", "ks.t a.parquet.gz", "ks.t a.csv --format jsonl", "ks.t a.csv --decimal-scale 2", "ks.t a.jsonl --null x",
		"ks.t a.csv --plain-types", "ks.t a.jsonl --escape-formulas", "ks.t a.csv --tls-any-host", "ks.t a.csv --partial-times",
		"ks.t a.csv --keep-formulas --escape-formulas", "ks.t a.parquet --decimal-strings --decimal-scale 2"} {
		if code, _, errs := call(t, strings.Fields("unload -d "+o.addr+" "+args)...); code != cli.ExitUsage {
			t.Errorf("%s: exit code %d, %s", args, code, errs)
		}
	}
}

func TestExitCodesOfManyRows(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	o, dir := operate(t, t.TempDir()), t.TempDir()
	in := filepath.Join(dir, "in.csv")
	must(t, os.WriteFile(in, []byte("k,v\n1,10\n2,\n"), 0o600))
	for _, table := range []string{"ks.t", "ks.u"} {
		succeed(t, "load", "-d", o.addr, table, in, "--create", "--key", "k")
	}
	for _, step := range []struct {
		args string
		code int
	}{
		{"diff ks.t ks.u --to-nodes " + o.addr, 0},
		{"update ks.u FILE --set v=k --margin 0s --dry-run", 0},
		{"update ks.u FILE --set v=k --margin 0s", 0},
		{"update ks.u FILE --set v=k --margin 0s", 1},
		{"diff ks.t ks.u", bulkcmd.ExitRejected},
		{"revert ks.u FILE --only=", cli.ExitUsage},
		{"revert ks.u FILE --only update", cli.ExitUsage},
		{"revert ks.u FILE --only deletions", 0},
		{"diff ks.t ks.u", bulkcmd.ExitRejected},
		{"revert ks.u FILE", 0},
		{"diff ks.t ks.u", 0},
		{"copy ks.t ks.u --rejects FILE.copy", 0},
		{"delete ks.u FILE.gone --where v=10 --margin 0s", 0},
		{"copy ks.t ks.u --rejects FILE.copy", bulkcmd.ExitRejected},
		{"delete ks.u FILE.2", cli.ExitUsage},
		{"update ks.u FILE.2 --set v=1 --where=", cli.ExitUsage},
		{"diff ks.t ks.u --between 2027-01-04,2027-01-05", cli.ExitUsage},
	} {
		args := sliceutil.Map(strings.Fields(step.args), func(a string) string { return strings.Replace(a, "FILE", filepath.Join(dir, "f"), 1) })
		if code, _, errs := call(t, append(args, "-d", o.addr)...); code != step.code {
			t.Errorf("%s: exit code %d, %s", step.args, code, errs)
		}
	}
}
