package pages

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// here turns the machines and folders that the pages name into those of the test. Clients beyond loopback need logins,
// so a machine's nodes listen on all addresses of a network that has only loopback.
var here = strings.NewReplacer(
	"--listen-address 10.0.0.1", "--listen-address 0.0.0.0",
	"--listen-address 10.0.0.2", "--listen-address 0.0.0.0 --port 9043 --admin-port 0 --data-dir second",
	"-d 10.0.0.1,10.0.0.2", "-d 127.0.0.1", "10.0.1.1", "127.0.0.1", "10.0.0.", "127.0.0.",
	"/backups/", "backups/", "/var/log/cassandra/", "$PWD/", "--name NAME", "--name $(ls backups/shop/backups)", "orders 5000", "orders 100",
	"cassandra-1", "127.0.0.2",
	"node1/shop", "helenus-data/shop", "node2/shop", "helenus-data/shop",
)

// onlyParsed are commands that need more than a node. They run with --help, which checks their verbs and flags.
var onlyParsed = regexp.MustCompile(`^helenus (import|schema convert|migrate .*/|backup (s3|az):|fql (replay|compare)|sstable (scrub|split)|start --data-dir NEW-FOLDER|bench)`)

// notRun are commands of other programs, those for Cassandra, and those that need what an earlier one would have made.
var notRun = regexp.MustCompile(`^(\w+=\S+ )*(make|go|docker|helm|kubectl|ccm|medusa|curl|export AWS)\b|# .*Cassandra|KEYSPACE TABLE|cdcrelease|ROLE alice`)

var (
	command = regexp.MustCompile(`^ {4}((?:HELENUS_\w+=\S+ )*(?:helenus|nodetool|cqlsh>?|export|\(umask|make|go|docker|helm|kubectl|ccm|medusa|curl) .*)`)
	starts  = regexp.MustCompile(`^(\w+=\S+ )*helenus start`)
	comment = regexp.MustCompile(` +# .*`)
	example = regexp.MustCompile(`(?m)^ *(CREATE|SELECT|EXPLAIN) .*;$`)
	ready   = regexp.MustCompile(`Startup complete`)
	refused = regexp.MustCompile(`helenus: .*\n`)
)

const pollPeriod = 10 * time.Millisecond

// TestPages runs each page in a network of its own, because the pages use the default ports.
func TestPages(t *testing.T) {
	if page := os.Getenv("PAGE"); page != "" {
		runPage(t, page)
		return
	}
	program, err := start.Binary()
	if err != nil {
		t.Fatal(err)
	}
	followManual(t, start.Root(), program, program)
}

// followManual runs the pages of the repository at root. The program "nodes" starts the nodes, and the program "tools" does the rest.
func followManual(t *testing.T, root, nodes, tools string) {
	start.NeedNamespaces(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	pages, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	if err != nil || len(pages) == 0 {
		t.Fatal("no pages", err)
	}
	for _, page := range append(pages, filepath.Join(root, "README.md")) {
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			bin := t.TempDir()
			for _, name := range []string{"helenus", "nodetool", "cqlsh"} {
				if err := os.Symlink(tools, filepath.Join(bin, name)); err != nil {
					t.Fatal(err)
				}
			}
			var out bytes.Buffer
			cmd := exec.Command(self, "-test.run=^TestPages$", "-test.v", "-test.timeout=15m")
			cmd.Env, cmd.Stdout, cmd.Stderr = []string{"PAGE=" + page, "HOME=" + bin, "PATH=" + bin + ":" + os.Getenv("PATH"), "ROOT=" + start.Root()}, &out, &out
			cmd.Env = append(cmd.Env, "NODES="+nodes)
			if cmd.Dir = besideClone(t); tutorials[filepath.Base(page)] != "" {
				cmd.Env = append(cmd.Env, prepareTutorial(t, page, cmd.Dir)...)
			}
			cmd.SysProcAttr = start.InNamespaces(syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID) // its processes end with it
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			if err := cmd.Wait(); err != nil {
				t.Error(err)
			} else if strings.Contains(out.String(), "--- SKIP") {
				t.Error("a part of the page was skipped")
			}
			t.Log(out.String())
		})
	}
}

// reader is somebody who follows a page.
type reader struct {
	*testing.T
	exports string
	nodes   []*exec.Cmd
	filled  bool // the table shop.orders exists
}

func runPage(t *testing.T, page string) {
	text := readFile(t, page)
	if err := start.RaiseLoopback(); err != nil {
		t.Fatal(err)
	}
	r := &reader{T: t}
	defer r.stop()
	r.run(`mkdir "$HOME"/.cassandra && cat > "$HOME"/.cassandra/cqlshrc`, "[connection]\ntimeout = 60\nrequest_timeout = 60\n") // for busy machines
	switch filepath.Base(page) {
	case "tutorial.md", "feeds.md":
		r.tutorial(text)
		return
	case "indexes.md":
		r.start("HELENUS_CQL_DIALECT=6.0 helenus start")
		if out := r.run("cqlsh", shop+"USE shop;"+strings.Join(example.FindAllString(text, -1), "")); !strings.Contains(out, "indexes used") {
			r.Errorf("the examples give:\n%s", out)
		}
	case "production.md":
		// The shipped program ignores harness.RoomyDisk, and its checkup would fail on a machine whose disk is nearly full.
		r.run(`mount -t tmpfs none "$PWD"`, "")
		t.Chdir(strings.TrimSpace(r.run("pwd", "")))
	case "recovery.md":
		text = r.undoMistake(text)
	case "troubleshooting.md":
		defer r.troubles(text)
	}
	for i, part := range strings.Split(text, "```") {
		if i%2 == 1 {
			r.dialog(part)
			continue
		}
		for block := range strings.SplitSeq(part, "\n\n") {
			r.block(block)
		}
	}
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// block runs the commands of a paragraph. One that starts nodes begins anew; another one gets a node if none runs.
func (r *reader) block(text string) {
	if strings.Contains(text, "    helenus start") || strings.Contains(text, "    HELENUS_") {
		r.stop()
	}
	for line := range strings.Lines(text) {
		m := command.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		switch line := here.Replace(comment.ReplaceAllString(m[1], "")); {
		case strings.HasPrefix(line, "helenus migrate send"): // the origin is a Helenus too
			r.run(`nodetool -h 127.0.0.2 snapshot -t "$(helenus migrate status | grep -o 'helenus-[0-9a-f]*')"`, "")
			r.run(strings.NewReplacer("/var/lib/cassandra/data", "origin", "helenus-1", "127.0.0.1").Replace(line), "")
		case line == "make run": // the program is already built
			r.stop()
			r.start("helenus start")
		case onlyParsed.MatchString(line):
			r.Log("only parsed:", m[1])
			r.run(line+" --help", "")
		case notRun.MatchString(m[1]):
			r.Log("not run:", m[1])
		case strings.HasPrefix(line, "export"):
			r.exports += line + "\n"
		case starts.MatchString(line):
			r.start(line)
		case strings.HasPrefix(line, "nodetool") && strings.Contains(line, " checkup"):
			r.checkup(line)
		case strings.HasPrefix(line, "(umask"):
			r.run("command -v openssl || openssl() { echo 0123456789abcdef0123456789abcdef; }\n"+line, "")
		case strings.HasPrefix(line, "helenus migrate"):
			if len(r.nodes) == 0 {
				r.start("helenus start")
				r.start("helenus start --data-dir origin --listen-address 127.0.0.2 --admin-address 127.0.0.2")
				r.run("cqlsh 127.0.0.2", shop)
			}
			r.run(line, "")
		default:
			r.fill()
			if strings.HasPrefix(line, "helenus restore") {
				r.run("cqlsh", "TRUNCATE shop.orders;")
			}
			r.run(line, "")
			if strings.HasPrefix(line, "nodetool enablefullquerylog") {
				r.run("cqlsh", "SELECT * FROM shop.orders;")
			}
		}
	}
}

// checkup runs a command with the verb checkup. It first waits for a safe cluster, because the roles get their further replicas a moment
// after a join.
func (r *reader) checkup(line string) {
	harness.AwaitSuccess(r, func() error {
		if out, err := exec.Command("sh", "-c", r.exports+"nodetool checkup").Output(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	r.run(line, "")
}

// dialog types what a block shows after a prompt. The answers of cqlsh must be those that are printed.
func (r *reader) dialog(text string) {
	for prompt, program := range map[string]string{"cqlsh> ": "helenus cqlsh", "demo> ": "helenus demo"} {
		var typed, answers string
		for line := range strings.Lines(text) {
			if rest, ok := strings.CutPrefix(line, prompt); ok {
				typed += rest
			} else if typed != "" {
				answers += line
			}
		}
		switch {
		case typed == "":
		case prompt == "demo> ":
			r.stop()
			if out := r.run(program, typed); !strings.Contains(out, "Node 4 is in the ring") {
				r.Errorf("the demo says:\n%s", out)
			}
		default:
			if len(r.nodes) == 0 {
				r.fill()
			}
			if out := r.run(program, typed); strings.TrimSpace(out) != strings.TrimSpace(answers) {
				r.Errorf("cqlsh says:\n%s\nThe page says:\n%s", out, answers)
			}
		}
	}
}

const shop = "CREATE KEYSPACE IF NOT EXISTS shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};" +
	"CREATE TABLE shop.orders (id int PRIMARY KEY, item text); INSERT INTO shop.orders (id, item) VALUES (1, 'hammer');"

// fill gives the reader the node and the table that the pages take for granted.
func (r *reader) fill() {
	if len(r.nodes) == 0 {
		r.start("HELENUS_CDC_ENABLED=true helenus start")
	}
	if !r.filled && r.exports == "" {
		r.run("cqlsh && nodetool flush", shop)
	}
	r.filled = true
}

func (r *reader) run(line, input string) string {
	cmd := exec.Command("sh", "-c", r.exports+line)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.Errorf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// start returns when the node of a command is ready.
func (r *reader) start(line string) {
	r.await(line, ready)
	if _, file, ok := strings.Cut(line, "--ready-file "); ok {
		for range time.Tick(pollPeriod) {
			if _, err := os.Stat(strings.Fields(file)[0]); err == nil {
				return
			}
		}
	}
}

// await starts a node, and returns when it has said what is wanted.
func (r *reader) await(line string, want *regexp.Regexp) {
	log, err := os.CreateTemp(".", "log")
	if err != nil {
		r.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command("sh", "-c", r.exports+"exec env "+strings.Replace(line, "helenus start", `"$NODES" start`, 1))
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		r.Fatal(err)
	}
	r.nodes = append(r.nodes, cmd)
	for range time.Tick(pollPeriod) {
		switch said := readFile(r.T, log.Name()); {
		case want.MatchString(said):
			return
		case refused.MatchString(said) || ready.MatchString(said):
			r.Fatalf("%s did not say %q:\n%s", line, want, said)
		}
	}
}

// halt ends the nodes with a signal.
func (r *reader) halt(with os.Signal) {
	for _, cmd := range r.nodes {
		_ = cmd.Process.Signal(with) // it may have ended
		_ = cmd.Wait()
	}
	r.nodes = nil
}

// stop ends the nodes and removes their data.
func (r *reader) stop() {
	r.halt(os.Kill)
	if err := os.RemoveAll("helenus-data"); err != nil {
		r.Error(err)
	}
	r.filled, r.exports = false, ""
}
