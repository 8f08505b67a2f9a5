package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/integration/clients/check"
	"github.com/helenusdb/helenus/integration/clients/gocqlv1"
	"github.com/helenusdb/helenus/integration/clients/gocqlv2"
	"github.com/helenusdb/helenus/integration/clients/install"
	"github.com/helenusdb/helenus/integration/start"
)

// runTime is the time limit for one run of a client's program. It is long because cqlsh starts Python for each check.
const runTime = 10 * time.Minute

// client is one of the seven clients.
type client struct {
	name         string
	versions     []int                         // 0 is the client's default
	compressions func(version int) []string    // returns the compressions to test with a version
	install      func(install.Installer) error // an error says why the client cannot run
	run          func(check.Want) ([]check.Result, error)
}

// clients returns all seven clients, the fast ones first.
func clients() []client {
	none := func(install.Installer) error { return nil }
	wrap := func(f func(check.Want) []check.Result) func(check.Want) ([]check.Result, error) {
		return func(w check.Want) ([]check.Result, error) { return f(w), nil }
	}
	return []client{
		{gocqlv1.Name, gocqlv1.Versions, check.Compressions, none, wrap(gocqlv1.Run)},
		{gocqlv2.Name, gocqlv2.Versions, check.Compressions, none, wrap(gocqlv2.Run)},
		{"python", []int{0, 3, 4, 5}, check.Compressions, install.Installer.Python, runPython},
		{"node", []int{0, 3, 4}, func(int) []string { return []string{""} }, install.Installer.Node, runNode},
		{"java", []int{0, 3, 4, 5}, check.Compressions, install.Installer.Java, runJava},
		{"rust", []int{0, 4}, check.Compressions, install.Installer.Rust, runRust},
		{"cqlsh", []int{0, 3, 4, 5}, cqlshCompressions, install.Installer.Cqlsh, runCqlsh},
	}
}

// cqlshCompressions lists the compressions for cqlsh. Its driver uses LZ4 if the Python module for it can be imported,
// so the test adds the module or leaves it out.
func cqlshCompressions(version int) []string {
	if version == 0 {
		return []string{"none"}
	}
	return []string{"none", "lz4"}
}

// program runs a client's program and parses its results.
func program(w check.Want, env []string, name string, args ...string) ([]check.Result, error) {
	ctx, cancel := context.WithTimeout(context.Background(), runTime)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(os.Environ(), env...)
	var problems bytes.Buffer
	cmd.Stderr = &problems
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	results := w.Parse(out)
	if err = cmd.Wait(); err != nil {
		text := strings.Join(strings.Fields(problems.String()), " ")
		if len(text) > 400 {
			text = "..." + text[len(text)-400:]
		}
		err = fmt.Errorf("%w: %s", err, text)
	}
	return results, err
}

// wanted returns the arguments that every client's program takes.
func wanted(w check.Want) []string {
	attempts := 1
	if w.Excuses != nil {
		attempts = check.Attempts
	}
	return []string{w.Host, strconv.Itoa(w.Port), strconv.Itoa(w.Version), w.Compression, strconv.Itoa(w.Nodes), strconv.Itoa(attempts)}
}

func runPython(w check.Want) ([]check.Result, error) {
	return program(w, nil, install.PythonInterpreter(), append([]string{install.Source("python", "checks.py")}, wanted(w)...)...)
}

func runCqlsh(w check.Want) ([]check.Result, error) {
	env := []string{"HOME=" + install.Cache("cqlsh-home")}
	if w.Compression == "lz4" {
		env = append(env, "PYTHONPATH="+install.Cache("cqlsh-lz4"))
	}
	args := append([]string{install.Source("cqlsh", "checks.py"), install.Cache("cqlsh", "bin", "cqlsh")}, wanted(w)...)
	return program(w, env, install.Cache("cqlsh", "bin", "python"), args...)
}

func runNode(w check.Want) ([]check.Result, error) {
	env := []string{install.NodePath()}
	return program(w, env, "node", append([]string{install.Source("node", "checks.js")}, wanted(w)...)...)
}

func runJava(w check.Want) ([]check.Result, error) {
	path, err := install.ClassPath()
	if err != nil {
		return nil, err
	}
	return program(w, nil, "java", append([]string{"-Xmx256m", "-cp", path, "Checks"}, wanted(w)...)...)
}

func runRust(w check.Want) ([]check.Result, error) {
	return program(w, nil, filepath.Join(start.Root(), ".cache", "rust", "debug", "checks"), wanted(w)...)
}
