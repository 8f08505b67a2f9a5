package start

import (
	"os/exec"
)

// Command returns a helenus command with these arguments, ready to run.
func Command(args ...string) (*exec.Cmd, error) {
	bin, err := build()
	if err != nil {
		return nil, err
	}
	return exec.Command(bin, args...), nil
}
