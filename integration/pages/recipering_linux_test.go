package pages

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// ring is a cluster as docs/production.md starts it: three nodes in three racks, with logins, a secret and an undo window. Machine N has
// the address 127.0.0.N and the folder N.
type ring struct {
	*reader
	// manual is the text of the pages that have recipes.
	manual string
	// password is that of the superuser.
	password, appPassword string
	// followed has the texts that were passed to the method recipe.
	followed map[string]bool
	running  map[int]*exec.Cmd
}

const (
	ringRows     = 30
	protected    = "HELENUS_SUPERUSER_PASSWORD=change-me HELENUS_AUTHORIZER=CassandraAuthorizer "
	ringKeyspace = "CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3};"
	ringOrders   = "CREATE TABLE shop.orders (id int PRIMARY KEY, item text);"
	ringGrant    = "GRANT SELECT ON shop.orders TO app;"
)

var machines = []int{1, 2, 3}

func host(n int) string { return fmt.Sprint("127.0.0.", n) }

// recipe returns a command that the manual has, with pairs of its words replaced.
func (r *ring) recipe(text string, pairs ...string) string {
	if !strings.Contains(r.manual, "`"+text+"`") {
		r.Fatalf("the manual does not have %s", text)
	}
	r.followed[text] = true
	return strings.NewReplacer(pairs...).Replace(text)
}

// on runs a command on a machine, whose nodetool calls that machine's node.
func (r *ring) on(n int, line string) string {
	return r.run(fmt.Sprintf(`cd %d && nodetool() { command nodetool -h %s "$@"; } && %s`, n, host(n), line), "")
}

func (r *ring) login() string { return " -u cassandra -p " + r.password }

// superuser returns the flags with which the commands of helenus log in.
func (r *ring) superuser() string { return " -u cassandra --password " + r.password }

func (r *ring) cql(statements string) string {
	return r.run("cqlsh"+r.login(), "CONSISTENCY ALL;"+statements)
}

// usual returns the command that starts the node of a machine.
func usual(n int) string {
	return fmt.Sprintf("HELENUS_UNDO_WINDOW=1h HELENUS_INTERNODE_SECRET_FILE=secret helenus start --data-dir %d/helenus-data --internode-address %[2]s "+
		"--listen-address %[2]s --admin-address %[2]s --seeds 127.0.0.1,127.0.0.2 --rack zone-%[1]d", n, host(n))
}

func (r *ring) up(n int, line string) {
	r.start(line)
	r.running[n] = r.nodes[len(r.nodes)-1]
}

func (r *ring) down(n int, with os.Signal) {
	_ = r.running[n].Process.Signal(with) // it may have ended
	_ = r.running[n].Wait()
}

// restart stops a node, runs a command on its machine, and starts the node again.
func (r *ring) restart(n int, meanwhile string) {
	r.down(n, syscall.SIGTERM)
	r.on(n, meanwhile)
	r.up(n, protected+usual(n))
	r.awaitUp()
}

// load brings the rows of a data folder on a machine into the cluster.
func (r *ring) load(n int, folder string) {
	r.awaitUp()
	r.on(n, r.recipe("helenus sstable load --nodes HOST FOLDER", "HOST", host(1), "FOLDER", folder)+r.superuser())
}

func (r *ring) must(err error) {
	if r.Helper(); err != nil {
		r.Fatal(err)
	}
}

func (r *ring) fails(statement string) { r.run("! cqlsh"+r.login(), statement+";") }

// awaitOutput repeats a command on a machine until its output matches a pattern, and returns the submatches.
func (r *ring) awaitOutput(n int, line, pattern string) (found []string) {
	harness.AwaitSuccess(r, func() error {
		out := r.on(n, line+" || true")
		if found = regexp.MustCompile(pattern).FindStringSubmatch(out); found == nil {
			return fmt.Errorf("%s does not print %s: %s", line, pattern, out)
		}
		return nil
	})
	return found
}

func (r *ring) awaitRows(statement string, rows int) {
	r.awaitOutput(1, fmt.Sprintf("cqlsh%s -e %q", r.login(), statement), fmt.Sprintf(`\(%d rows\)`, rows))
}

// inserts returns the statements that fill the table "orders" of a keyspace.
func inserts(keyspace string) string {
	return forEachRow("INSERT INTO " + keyspace + ".orders (id, item) VALUES (%d, 'hammer');")
}

// forEachRow repeats a statement with the id of each row.
func forEachRow(format string) string {
	var all strings.Builder
	for id := range ringRows {
		fmt.Fprintf(&all, format, id)
	}
	return all.String()
}

// lose kills a node, waits until the first one has noticed, and returns its host id.
func (r *ring) lose(n int) (id string) {
	r.down(n, os.Kill)
	harness.Await(r, "the node is shown as down", func() bool {
		m := regexp.MustCompile(`DN +` + host(n) + ` .* (\S{36}) `).FindStringSubmatch(r.on(1, "nodetool status"))
		if m != nil {
			id = m[1]
		}
		return m != nil
	})
	return id
}

// awaitWhole waits until the application reads all its rows from all replicas, and the cluster is safe.
func (r *ring) awaitWhole() {
	r.awaitOutput(1, fmt.Sprintf("cqlsh -u app -p %s -e 'CONSISTENCY ALL; %s'", r.appPassword, orders), fmt.Sprintf(`\(%d rows\)`, ringRows))
	r.checkup("true")
}

func (r *ring) awaitUp() {
	harness.Await(r, "all nodes are up", func() bool { return strings.Count(r.on(1, "nodetool status"), "\nUN ") == len(machines) })
}

// isCommand matches the code in a page that is a command or a whole statement.
var isCommand = regexp.MustCompile(`^(nodetool |helenus |cqlsh |HELENUS_\w+=|[A-Z]+ .* [A-Z]+ )`)

// needsNoRing matches the commands that TestRecipesOnRing leaves to other tests.
var needsNoRing = regexp.MustCompile(strings.Join([]string{
	// These change nothing.
	`^nodetool (-p 7200 status|compactionstats|tpstats)$`, `^helenus settings$`, `SHOW HOST`,
	// These start a first or a single node, or are for a cluster of one node. TestPages runs them.
	`^(HELENUS_SUPERUSER_PASSWORD=\S+ )?helenus start($| --(port|listen-address|cluster-name|data-dir|memory-limit|internode-address 10.0.0.1) )`,
	`^helenus import `, `'replication_factor': 1}$`,
	// These are only mentioned, and other pages have their steps.
	`^nodetool (compact|drain)$`, `^helenus (sstable load|migrate mirror|demo)$`,
}, "|"))

func TestRecipesOnRing(t *testing.T) {
	harness.Tier3(t)
	start.Isolated(t, func(t *testing.T) {
		program, err := start.Binary()
		if err != nil {
			t.Fatal(err)
		}
		docs := filepath.Join(start.Root(), "docs")
		r := &ring{reader: &reader{T: t}, password: "change-me", appPassword: "secret", followed: map[string]bool{}, running: map[int]*exec.Cmd{}}
		r.manual = readFile(t, docs, "recovery.md") + readFile(t, docs, "troubleshooting.md")
		t.Chdir(t.TempDir())
		t.Setenv("NODES", program)
		t.Setenv("PATH", os.Getenv("HOME")+":"+os.Getenv("PATH"))
		defer r.stop()
		r.run(`for name in helenus nodetool cqlsh; do ln -s "$NODES" "$HOME"/$name; done; mkdir 1 2 3; umask 077; printf %064d 1 > secret`, "")
		for _, n := range machines {
			r.up(n, protected+usual(n))
		}
		r.awaitUp()
		r.cql(ringKeyspace + ringOrders + app + ";" + ringGrant)
		r.cql(inserts("shop"))
		for _, c := range recipes {
			t.Log(c.name)
			if c.run(r); t.Failed() {
				return
			}
			r.awaitWhole()
		}
		for _, m := range code.FindAllStringSubmatch(r.manual, -1) {
			if text := m[1]; isCommand.MatchString(text) && !needsNoRing.MatchString(text) && !r.followed[text] {
				t.Errorf("no recipe runs %s", text)
			}
		}
	})
}
