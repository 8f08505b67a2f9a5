package start

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Migrate runs helenus migrate against node i, and returns its output. An error holds the output too.
func (r *Ring) Migrate(i int, args ...string) (string, error) {
	cmd, err := Command(slices.Concat([]string{"migrate"}, args, []string{"--host", r.Admin(i)})...)
	if err != nil {
		return "", err
	}
	var out strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &out
	if err = cmd.Start(); err == nil {
		defer time.AfterFunc(3*time.Minute, func() { _ = cmd.Process.Kill() }).Stop() // copy and verify wait for ever
		err = cmd.Wait()
	}
	if err != nil {
		err = fmt.Errorf("helenus migrate %v: %w\n%s", args, err, &out)
	}
	return out.String(), err
}
