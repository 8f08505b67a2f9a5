package main

import (
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/helenusdb/helenus/integration/start"
)

// measureManyRows times each command that changes, copies or compares all rows of a table, beside the unloads and loads that it replaces.
func measureManyRows(ours shell, rows int) error {
	return withRows(rows, func(dir string, node *start.Node) (err error) {
		// After an error, the remaining commands are left out.
		run := func(says string, args ...string) (took time.Duration, cmd *exec.Cmd) {
			cmd = exec.Command(ours[0], append(args, "-d", node.Address, "--rate", "0")...)
			cmd.Dir = dir
			if began := time.Now(); err == nil {
				out, failure := cmd.CombinedOutput()
				if took = time.Since(began); failure != nil || !strings.Contains(string(out), says) {
					err = fmt.Errorf("%s: %v: %s", cmd, failure, out[max(0, len(out)-2000):])
				}
			}
			return took, cmd
		}
		all := fmt.Sprint(rows, " rows ")
		measure := func(baseline time.Duration, of, says string, args ...string) {
			if took, cmd := run(says, args...); err == nil {
				fmt.Printf("%-6s %6.2f s%s, %.2f times %s\n", args[0], took.Seconds(), resources(cmd.ProcessState), took.Seconds()/baseline.Seconds(), of)
			}
		}
		create := ours.command(dir, node.Address, "-e", keyspaceK+fmt.Sprintf(tableOfRows+tableOfRows+tableOfRows, "t", "loaded", "copied"))
		if out, err := create.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		run(all, "load", "k.t", "in.csv", "--columns", "id,at,n,name,price")
		plain, _ := run(all, "unload", "k.t", "plain.jsonl")
		unload, _ := run(all, "unload", "k.t", "timed.jsonl", "--write-times")
		load, _ := run(all, "load", "k.loaded", "timed.jsonl")
		const both = "an unload with write times and a load"
		measure(unload+load, both, all, "copy", "k.t", "k.copied")
		measure(2*plain, "two unloads", "0 rows differ", "diff", "k.t", "k.copied")
		// No application writes, so the margin would only add its three seconds.
		measure(unload+load, both, all, "update", "k.copied", "updated.jsonl", "--set", "price = price + 1", "--margin", "0s")
		measure(load, "a load", all, "revert", "k.copied", "updated.jsonl")
		measure(unload+load, both, all, "delete", "k.t", "deleted.jsonl", "--where", "id IS NOT NULL", "--margin", "0s")
		return err
	})
}
