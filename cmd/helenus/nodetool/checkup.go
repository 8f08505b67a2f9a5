package nodetool

import (
	"context"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// These are the exit codes of checkup for the verdicts "unsafe" and "unknown". They differ from exitFailed, so that a script can
// distinguish a verdict from a node that does not answer.
const (
	exitUnsafe  = 3
	exitUnknown = 4
)

var checkupVerb = verb{summary: "Check whether the cluster is fit for production; exit code 3 if something is unsafe, 4 if something could not be asked", run: checkup}

func checkup(ctx context.Context, c *call) error {
	result, printed, err := ask(ctx, c, admin.CheckupVerb, admin.Nothing{})
	if err != nil {
		return err
	}
	if !printed {
		printCheckup(c, result)
	}
	switch result.Verdict {
	case operations.Safe:
		return nil
	case operations.Unknown:
		return exitCode(exitUnknown)
	}
	return exitCode(exitUnsafe)
}

func printCheckup(c *call, result operations.Checkup) {
	line := func(verdict, name, text string) { c.printf("%-8s %-12s %s\n", verdict, name, text) }
	for _, check := range result.Checks {
		verdict, name := string(check.Verdict), check.Name
		if check.Verdict == operations.Unsafe {
			verdict = strings.ToUpper(verdict)
		}
		if len(check.Findings) == 0 {
			line(verdict, name, check.Goal)
		}
		for _, f := range check.Findings {
			line(verdict, name, f.Problem)
			verdict, name = "", ""
			if f.Fix != "" {
				line("", "", "Fix: "+f.Fix)
			}
			if f.Command != "" {
				line("", "", "      "+f.Command)
			}
		}
	}
	with := func(v operations.Verdict) int {
		return sliceutil.Count(result.Checks, func(check operations.Check) bool { return check.Verdict == v })
	}
	c.printf("\n%d ok, %d unsafe, %d unknown\n", with(operations.Safe), with(operations.Unsafe), with(operations.Unknown))
}
