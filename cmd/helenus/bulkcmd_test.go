package main

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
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
	load("k,v\nx,a\n", exitRejected, "ks.t", "-")
	load("k,v\n1,a\n", exitUsage, "ks.t", "-", "--zones", "CST")
	load(`{"k": 1}`, 1, "ks.t", "-", "--null", "NA")
	load(succeed(t, "unload", "-d", o.addr, "ks.t", "--format", "parquet"), 0, "ks.copy", "-", "--create", "--key", "k")
	if got := succeed(t, "unload", "-d", o.addr, "SELECT v AS w FROM ks.copy WHERE k = 1"); got != "w\na\n" {
		t.Error(got)
	}
	for _, args := range []string{"t a.csv", "ks.t a.xlsx", "ks.t a.parquet.gz", "ks.t a.csv --format jsonl", "ks.t a.csv --decimal-scale 2", "ks.t a.jsonl --null x",
		"ks.t a.csv --plain-types", "ks.t a.jsonl --escape-formulas", "ks.t a.csv --tls-any-host", "ks.t a.csv --partial-times",
		"ks.t a.csv --keep-formulas --escape-formulas", "ks.t a.parquet --decimal-strings --decimal-scale 2"} {
		if code, _, errs := call(t, strings.Fields("unload -d "+o.addr+" "+args)...); code != exitUsage {
			t.Errorf("%s: exit code %d, %s", args, code, errs)
		}
	}
}
