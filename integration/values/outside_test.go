//go:build outside

package values

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/integration/clients/install"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestValuesWithDrivers runs one node or three, with the drivers for Go, Python and Java.
func TestValuesWithDrivers(t *testing.T) {
	must(t, install.Installer{}.Python())
	must(t, install.Installer{}.Java())
	classPath, err := install.ClassPath()
	must(t, err)
	readers := map[string]reader{
		"Go":     readWithGo,
		"Python": readWith(install.PythonInterpreter(), "decode.py"),
		"Java":   readWith("java", "-XX:TieredStopAtLevel=1", "-cp", classPath, "Reader.java"),
	}
	for seed := range harness.Seeds(t, 7) {
		try(t, seed, 1+2*int(seed%2), readers)
	}
}

// readWith returns a reader for a program that takes a host and queries as arguments, and prints one line for each query.
func readWith(program string, args ...string) reader {
	return func(t *testing.T, host string, queries []string) []string {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Args = append(append(cmd.Args, host), queries...)
		var stderr strings.Builder
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		failures := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
		if err != nil || len(failures) != len(queries) {
			t.Fatalf("%s: %v\n%s%s", program, err, out, &stderr)
		}
		return failures
	}
}
