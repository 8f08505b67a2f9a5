//go:build outside

// Package platforms_test takes the program for another system through a user's day, under an emulator: make platforms.
package platforms_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// patience bounds each command and each wait. Emulators are slow.
const patience = 3 * time.Minute

// user works in one folder, with one node at a time.
type user struct {
	*testing.T
	program     []string // the emulator and the program
	dir         string
	port, admin string
	node        *exec.Cmd
}

// command returns the program with some arguments, and a function that reads what it has printed. The output goes to a file,
// because Wine's helper processes would keep a pipe open.
func (u *user) command(args ...string) (cmd *exec.Cmd, printed func() string) {
	out, err := os.CreateTemp(u.TempDir(), "out")
	if err != nil {
		u.Fatal(err)
	}
	u.Cleanup(func() { _ = out.Close() })
	cmd = exec.CommandContext(u.Context(), u.program[0], append(u.program[1:], args...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = u.dir, out, out
	return cmd, func() string {
		text, _ := os.ReadFile(out.Name())
		return string(text)
	}
}

// run runs a command to its end. It must succeed and print want.
func (u *user) run(want, input string, args ...string) {
	u.Helper()
	cmd, printed := u.command(args...)
	cmd.Stdin = strings.NewReader(input)
	late := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() })
	defer late.Stop()
	if err := cmd.Run(); err != nil || !strings.Contains(printed(), want) {
		u.Fatalf("helenus %.200q: %v, and %q is wanted in:\n%s", args, err, want, printed())
	}
}

func (u *user) cql(want, text string) {
	u.Helper()
	u.run(want, text+"\n", "cqlsh", "127.0.0.1", u.port, "--connect-timeout", "60", "--request-timeout", "120")
}

func (u *user) tool(line string) {
	u.Helper()
	u.run("", "", strings.Fields("nodetool -p "+u.admin+" "+line)...)
}

func (u *user) start(folder string) {
	u.Helper()
	u.port, u.admin = spareport.Number(u), spareport.Number(u)
	cmd, printed := u.command("start", "--data-dir", folder, "--port", u.port, "--admin-port", u.admin, "--memory-limit", "256MiB")
	cmd.Env = append(os.Environ(), "HELENUS_WRITE_REQUEST_TIMEOUT=60s", "HELENUS_READ_REQUEST_TIMEOUT=60s", "HELENUS_RANGE_REQUEST_TIMEOUT=60s")
	if err := cmd.Start(); err != nil {
		u.Fatal(err)
	}
	u.node = cmd
	for began := time.Now(); !strings.Contains(printed(), "Startup complete"); time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > patience {
			u.Fatalf("the node in %s does not start:\n%s", folder, printed())
		}
	}
}

func (u *user) kill() {
	_, _ = u.node.Process.Kill(), u.node.Wait() // which reports the kill
	time.Sleep(2 * time.Second)                 // Wine's server releases the locks a moment later
}

// write adds rows to the table of the tutorial and to a keyspace that is named like a device of Windows.
func (u *user) write(from, to int) {
	var text strings.Builder
	for i := from; i < to; i++ {
		fmt.Fprintf(&text, "INSERT INTO app.notes (owner, id, body, embedding) VALUES ('bob', %d, 'same', [0, 1, %[1]d]);\nINSERT INTO con.t (k, v) VALUES (%[1]d, 1);\n", i)
	}
	u.cql("", text.String())
}

// search checks all three kinds of index.
func (u *user) search(rows int) {
	u.Helper()
	u.cql(fmt.Sprintf("(%d rows)", rows), "SELECT id FROM app.notes WHERE body = 'same';")
	u.cql(fmt.Sprintf("(%d rows)", rows), "SELECT k FROM con.t WHERE v = 1;")
	u.cql("Buy apples", "SELECT body FROM app.notes ORDER BY embedding ANN OF [1, 0, 0] LIMIT 1;")
}

// TestDay runs the command line in the variable PLATFORM_PROGRAM, such as "wine /x/helenus.exe".
func TestDay(t *testing.T) {
	u := &user{T: t, program: strings.Fields(os.Getenv("PLATFORM_PROGRAM")), dir: filepath.Join(t.TempDir(), "Ann Müller")}
	tutorial, err := os.ReadFile(filepath.Join(start.Root(), "integration", "tutorial", "schema.cql"))
	if err != nil || len(u.program) == 0 || os.Mkdir(u.dir, 0o700) != nil {
		t.Fatal("it needs PLATFORM_PROGRAM, the tutorial and a folder: ", err)
	}
	vectors, err := os.ReadFile(filepath.Join(start.Root(), "integration", "tutorial", "vectors.cql"))
	if err != nil {
		t.Fatal(err)
	}
	u.start("./my data/")
	u.cql("", string(tutorial))
	u.cql("", string(vectors))
	u.cql("", "CREATE KEYSPACE con WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};\n"+
		"CREATE TABLE con.t (k int PRIMARY KEY, v int);\nCREATE INDEX ON con.t (v);\nCREATE INDEX ON app.notes (body) USING 'sai';\n"+
		"CREATE TABLE con.gone (k int PRIMARY KEY);\nINSERT INTO con.gone (k) VALUES (1);\nTRUNCATE con.gone;\nDROP TABLE con.gone;")
	for i := range 2 {
		u.write(10*i, 10*i+10)
		u.tool("flush")
	}
	u.tool("compact")
	// A further index replaces the index file of an SSTable that is open.
	u.cql("", "CREATE INDEX by_id ON app.notes (id) USING 'sai';")
	u.cql("(1 rows)", "SELECT id FROM app.notes WHERE id = 17;")
	u.search(20)
	u.tool("snapshot -t nightly")
	u.tool("clearsnapshot -t nightly")
	u.run("is complete", "", "backup", "my backups/", "--host", "127.0.0.1:"+u.admin, "--jobs", "1")
	u.run("", "", "backup", "verify", "./my backups")

	u.write(20, 30)
	u.kill()
	u.start("my data")
	u.search(30)
	u.kill()

	u.start("restored/")
	u.run("is restored", "", "restore", "my backups", "--host", "127.0.0.1:"+u.admin, "--jobs", "1")
	u.search(20)
	u.kill()

	u.run("Node 4 is in the ring", "kill 2\nSELECT * FROM shop.items;\nrevive 2\nadd\n", "demo")
}
