package values

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/integration/oracle"
	"github.com/helenusdb/helenus/integration/start"
)

// helenus runs a command, which must end with one of the given exit codes, and returns its standard output.
func helenus(t *testing.T, codes []int, args ...string) string {
	t.Helper()
	cmd, err := start.Command(args...)
	must(t, err)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if !slices.Contains(codes, cmd.ProcessState.ExitCode()) {
		t.Fatalf("helenus %s: %v: %s", strings.Join(args, " "), err, &stderr)
	}
	return string(out)
}

func nodetool(t *testing.T, ring *start.Ring, node int, args ...string) {
	t.Helper()
	host, port, _ := strings.Cut(ring.Admin(node), ":")
	helenus(t, []int{0}, append([]string{"nodetool", "-h", host, "-p", port}, args...)...)
}

// load gives each table its flawed rows from a file. The exit code 3 says that some rows were rejected.
func load(t *testing.T, ring *start.Ring, p *plan) {
	dir := t.TempDir()
	for _, table := range p.tables {
		file := filepath.Join(dir, table.name+".jsonl")
		must(t, os.WriteFile(file, []byte(strings.Join(table.lines, "\n")), 0o600))
		helenus(t, []int{0, 3}, "load", keyspace+"."+table.name, file, "--nodes", ring.Host(0), "--consistency", "ALL", "--rejects", file+".rejected")
	}
}

// createFeed returns the statement that creates a feed of all tables.
func (p *plan) createFeed() statement {
	var names []string
	for _, table := range p.tables {
		names = append(names, table.name)
	}
	return statement{needed: true, text: "CREATE CHANGEFEED drawn FOR " + strings.Join(names, ", ")}
}

// readFeed checks that the feed gets past all accepted values, and writes them as JSON.
func readFeed(t *testing.T, ring *start.Ring, p *plan) {
	out := helenus(t, []int{0}, "feed", "tail", "drawn", "--until-now", "--host", ring.Admin(0))
	for line := range strings.Lines(out) {
		if !json.Valid([]byte(line)) {
			t.Errorf("the feed sends %s", line)
		}
	}
	for _, table := range p.tables {
		if !strings.Contains(out, table.name+`"`) {
			t.Errorf("the feed sends nothing of %s", table.name)
		}
	}
}

// importAgain empties each table, and imports its snapshot "saved". The import checks each value.
func importAgain(t *testing.T, ring *start.Ring, p *plan) {
	client := oracle.NewRunner(ring.Nodes[0].Address)
	defer client.Close()
	send(t, client, []statement{{needed: true, text: "DROP CHANGEFEED drawn"}})
	for _, table := range p.tables {
		send(t, client, []statement{{needed: true, text: "TRUNCATE " + keyspace + "." + table.name}})
		for i := range ring.Nodes {
			saved, err := filepath.Glob(filepath.Join(ring.Dir(i), "data", keyspace, table.name+"-*", "snapshots", "saved"))
			if len(saved) != 1 {
				t.Fatalf("the snapshots of %s are %v, %v", table.name, saved, err)
			}
			nodetool(t, ring, i, "import", "--copy-data", "--extended-verify", keyspace, table.name, saved[0])
		}
	}
}
