package oracle

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// nodetool runs a verb and returns its exit code and output, without stack traces and blanks at the ends of lines.
func (r *Runner) nodetool(args []string) ([]string, error) {
	if len(r.Nodetool) == 0 {
		return nil, errors.New("the script needs the nodetool command of the server")
	}
	cmd := exec.Command(r.Nodetool[0], slices.Concat(r.Nodetool[1:], args)...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		return nil, err
	}
	text, _, _ := strings.Cut(string(out), "-- StackTrace --")
	lines := []string{fmt.Sprint("exit ", cmd.ProcessState.ExitCode())}
	for line := range strings.Lines(text) {
		if line = strings.TrimRight(line, " \n"); line != "" {
			lines = append(lines, "  "+line)
		}
	}
	return lines, nil
}
