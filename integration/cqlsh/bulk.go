package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/helenusdb/helenus/integration/start"
)

// measureBulk times helenus load and unload in each format. Unless "theirs" is empty, it compares them with COPY of that cqlsh. Each load
// fills an empty table on the same node.
func measureBulk(ours, theirs shell, rows int) error {
	return withRows(rows, func(dir string, node *start.Node) (err error) {
		// After an error, the remaining commands are left out.
		run := func(cmd *exec.Cmd, says string) time.Duration {
			began := time.Now()
			if cmd.Dir = dir; err == nil {
				if out, failure := cmd.CombinedOutput(); failure != nil || !strings.Contains(string(out), says) {
					err = fmt.Errorf("%s: %v: %s", cmd, failure, out[max(0, len(out)-2000):])
				}
			}
			return time.Since(began)
		}
		baseline := map[string]time.Duration{}
		measure := func(verb, what string, cmd *exec.Cmd) time.Duration {
			if verb == "load" {
				run(ours.command(dir, node.Address, "--request-timeout", "600", "-e", "DROP KEYSPACE IF EXISTS k;"+keyspaceK+fmt.Sprintf(tableOfRows, "t")), "")
			}
			took, ratio := run(cmd, fmt.Sprint(rows, " rows ")), ""
			if baseline[verb] > 0 {
				ratio = fmt.Sprintf(", %.1f times as fast", baseline[verb].Seconds()/took.Seconds())
			}
			if err == nil {
				fmt.Printf("%-6s %-8s %6.2f s%s%s\n", verb, what, took.Seconds(), resources(cmd.ProcessState), ratio)
			}
			return took
		}
		bulk := func(verb string, args ...string) *exec.Cmd {
			return exec.Command(ours[0], append([]string{verb, "-d", node.Address, "k.t"}, args...)...)
		}
		if theirs[0] != "" {
			baseline["load"] = measure("load", "cqlsh", theirs.command(dir, node.Address, "-e", "COPY k.t FROM 'in.csv' WITH INGESTRATE = 100000000"))
			baseline["unload"] = measure("unload", "cqlsh", theirs.command(dir, node.Address, "-e", "COPY k.t TO 'theirs.csv'"))
		}
		measure("load", "csv", bulk("load", "in.csv", "--columns", "id,at,n,name,price"))
		for _, format := range []string{"csv", "jsonl", "parquet"} {
			if measure("unload", format, bulk("unload", "out."+format)); format != "csv" {
				measure("load", format, bulk("load", "out."+format))
			}
			os.Remove(filepath.Join(dir, "out."+format))
		}
		return err
	})
}
