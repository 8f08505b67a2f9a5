// Command cqlsh compares helenus cqlsh with the real cqlsh: make cqlsh. It pipes one script into both, against a Helenus
// and against a Cassandra, and records what the real one prints against Cassandra for the quick test. With -copy it
// measures COPY instead, and with -fields it compares what COPY FROM stores of generated fields.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/integration/start"
)

var (
	python    = flag.String("python", "cqlsh", "the real cqlsh")
	cassandra = flag.String("cassandra", "", "host:port of a Cassandra")
	copyRows  = flag.Int("copy", 0, "measure COPY of so many rows")
	bulkRows  = flag.Int("bulk", 0, "measure helenus load and unload of so many rows")
	manyRows  = flag.Int("many", 0, "measure helenus update, delete, copy, diff and revert on so many rows")
	fields    = flag.Int("fields", 0, "load so many generated fields with both shells")
	seed      = flag.Uint64("seed", sampleSeed, "the seed of the fields")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	binary, err := start.Binary()
	if err == nil {
		ours, theirs := shell{binary, "cqlsh"}, shell{*python}
		switch {
		case *copyRows > 0:
			err = withRows(*copyRows, func(dir string, node *start.Node) error { return measureCopy(ours, theirs, *copyRows, dir, node) })
		case *bulkRows > 0:
			err = measureBulk(ours, theirs, *bulkRows)
		case *manyRows > 0:
			err = measureManyRows(ours, *manyRows)
		case *fields > 0:
			err = compareFields(ours, theirs, *fields, *seed)
		default:
			err = compareAll(ours, theirs)
		}
	}
	if err != nil {
		log.Fatal("cqlsh: ", err)
	}
}

func compareAll(ours, theirs shell) (err error) {
	node, err := start.Helenus()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Stop()) }()
	text, count := script()
	for _, server := range [][2]string{{"Cassandra", *cassandra}, {"Helenus", node.Address}} {
		want, err := theirs.transcript(server[1], text)
		if err != nil {
			return err
		}
		if server[1] == *cassandra {
			if err := os.WriteFile(recording(), []byte(want), 0o644); err != nil {
				return err
			}
		}
		got, err := ours.transcript(server[1], text)
		if err = errors.Join(err, difference(got, want)); err != nil {
			return fmt.Errorf("against %s: %w", server[0], err)
		}
		fmt.Printf("%s: %d statements and commands, the same %d bytes\n", server[0], count, len(want))
	}
	return nil
}

func recording() string {
	return filepath.Join(start.Root(), "integration", "cqlsh", "testdata", "recorded.txt")
}

// shell is the command line that starts a cqlsh.
type shell []string

// command returns a call that has dir as its working and home folder.
func (s shell) command(dir, address string, args ...string) *exec.Cmd {
	host, port, _ := net.SplitHostPort(address)
	cmd := exec.Command(s[0], slices.Concat(s[1:], args, []string{host, port})...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "HOME="+dir, "TZ=UTC", "PYTHONUNBUFFERED=1", "PYTHONUTF8=1")
	return cmd
}

// transcript pipes a script into the shell, and makes the other calls. It returns both output
// streams in their order, the files that were written and the exit codes, without what changes from run to run.
func (s shell) transcript(address, text string) (string, error) {
	dir, err := os.MkdirTemp("", "cqlsh")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	if err := os.WriteFile(filepath.Join(dir, "sourced.cql"), []byte(sourced), 0o600); err != nil {
		return "", err
	}
	var out bytes.Buffer
	for i, args := range calls {
		cmd := s.command(dir, address, append([]string{"--request-timeout=120", "--connect-timeout=60"}, args...)...)
		if cmd.Stdout, cmd.Stderr = &out, &out; i == 0 {
			cmd.Stdin = strings.NewReader(text)
		}
		if err := cmd.Run(); cmd.ProcessState == nil {
			return "", err
		}
		fmt.Fprintf(&out, "== exit code %d of %q\n", cmd.ProcessState.ExitCode(), args)
	}
	for _, name := range []string{"captured.txt", "out.csv"} {
		file, err := os.ReadFile(filepath.Join(dir, name))
		fmt.Fprintf(&out, "== %s, which exists: %t\n%s", name, err == nil, file)
	}
	host, _, _ := net.SplitHostPort(address)
	// The carriage returns are spelled out, so that no checkout changes the recording.
	masked := strings.NewReplacer(address, "HOST:PORT", "'"+host+"'", "'HOST'", "\r", "<CR>").Replace(out.String())
	for _, m := range masks {
		masked = regexp.MustCompile(m[0]).ReplaceAllString(masked, m[1])
	}
	return masked, nil
}

// masks hide the banner, ids, times, and what depends on the machine.
var masks = [][2]string{
	{`WARNING: cqlsh was built against .*\n`, ""},
	{`Warning: a backslash in line .*\n`, ""}, // the real cqlsh drops it silently
	{`Connected to .* at`, "Connected to CLUSTER at"},
	{`Using \d+ child`, "Using N child"},
	{`(Processed: \d+ rows; Rate: +\d+ rows/s; Avg. rate: +\d+ rows/s<CR><CR>)+`, "PROGRESS"},
	{` files in .* seconds`, " files in TIME"},
	{`Tracing session: \S+\n\n activity +\| timestamp +\| source +\| source_elapsed \| client\n[-+]+\n +Execute CQL3 query \|.*\n(?:.+\n)*? +Request complete \|.*\n`, "TRACE\n"},
}

// breakWarnings matches the warnings about the statements that a schema change breaks and about options without effect, which only Helenus gives.
var breakWarnings = regexp.MustCompile(`\nWarnings :\n((?:This change breaks|The option) .*\n\n)+`)

// difference shows the first lines that differ.
func difference(got, want string) error {
	got, want = breakWarnings.ReplaceAllString(got, ""), breakWarnings.ReplaceAllString(want, "")
	g, w := strings.SplitAfter(got, "\n"), strings.SplitAfter(want, "\n")
	for i := range max(len(g), len(w)) {
		if i == len(g) || i == len(w) || g[i] != w[i] {
			around := func(lines []string) string { return strings.Join(lines[max(i-3, 0):min(i+4, len(lines))], "") }
			return fmt.Errorf("line %d differs. helenus cqlsh:\n%s\nThe real cqlsh:\n%s", i+1, around(g), around(w))
		}
	}
	return nil
}
