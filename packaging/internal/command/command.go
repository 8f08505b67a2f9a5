// Package command runs the tools that a release is built with.
package command

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// Output runs a command in a folder and returns what it prints. An error includes its stderr.
func Output(dir string, env []string, name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, errs.String())
	}
	return string(out), nil
}
