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

// ring is a cluster as docs/production.md starts it: three nodes in three racks, with logins and a secret. Machine N has the address
// 127.0.0.N and the folder N.
type ring struct {
	*reader
	// manual is the text of the pages that have recipes.
	manual   string
	password string
	running  map[int]*exec.Cmd
}

const (
	ringRows   = 30
	protected  = "HELENUS_SUPERUSER_PASSWORD=change-me HELENUS_AUTHORIZER=CassandraAuthorizer "
	ringOrders = "CREATE TABLE shop.orders (id int PRIMARY KEY, item text);"
	ringGrant  = "GRANT SELECT ON shop.orders TO app;"
)

var machines = []int{1, 2, 3}

func host(n int) string { return fmt.Sprint("127.0.0.", n) }

// recipe returns a command that the manual has, with pairs of its words replaced.
func (r *ring) recipe(text string, pairs ...string) string {
	if !strings.Contains(r.manual, "`"+text+"`") {
		r.Fatalf("the manual does not have %s", text)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// on runs a command on a machine, whose nodetool calls that machine's node.
func (r *ring) on(n int, line string) string {
	return r.run(fmt.Sprintf(`cd %d && nodetool() { command nodetool -h %s "$@"; } && %s`, n, host(n), line), "")
}

func (r *ring) login() string { return " -u cassandra -p " + r.password }

func (r *ring) cql(statements string) string {
	return r.run("cqlsh"+r.login(), "CONSISTENCY ALL;"+statements)
}

// usual returns the command that starts the node of a machine.
func usual(n int) string {
	return fmt.Sprintf("HELENUS_INTERNODE_SECRET_FILE=secret helenus start --data-dir %d/helenus-data --internode-address %[2]s --listen-address %[2]s "+
		"--admin-address %[2]s --seeds 127.0.0.1,127.0.0.2 --rack zone-%[1]d", n, host(n))
}

func (r *ring) up(n int, line string) {
	r.start(line)
	r.running[n] = r.nodes[len(r.nodes)-1]
}

func (r *ring) down(n int, with os.Signal) {
	_ = r.running[n].Process.Signal(with) // it may have ended
	_ = r.running[n].Wait()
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
	harness.AwaitSuccess(r, func() error {
		out, _ := exec.Command("cqlsh", "-u", "app", "-p", "secret", "-e", "CONSISTENCY ALL; "+orders).CombinedOutput() // its text has the error
		if !strings.Contains(string(out), fmt.Sprintf("(%d rows)", ringRows)) {
			return fmt.Errorf("%s", out)
		}
		return nil
	})
	r.checkup("true")
}

func (r *ring) importSnapshots(kind string) {
	for _, n := range machines {
		r.on(n, r.recipe("nodetool import --copy-data KEYSPACE TABLE FOLDER", "KEYSPACE TABLE", "shop orders", "FOLDER", snapshotOf(kind)))
	}
}

func snapshotOf(kind string) string {
	return `"$PWD"/helenus-data/shop/orders-*/snapshots/` + kind + "-*"
}

// recipes has each recipe of docs/recovery.md and docs/troubleshooting.md that changes a cluster. They run one after another on one ring.
var recipes = []struct {
	name string
	run  func(*ring)
}{
	{"a truncated table", func(r *ring) {
		r.cql("TRUNCATE shop.orders;")
		r.importSnapshots("truncated")
	}},
	{"a dropped table", func(r *ring) {
		r.cql("DROP TABLE shop.orders;")
		r.on(1, r.recipe("helenus cqlsh -f FOLDER/schema.cql", "FOLDER", snapshotOf("dropped"))+r.login())
		r.importSnapshots("dropped")
		r.cql(ringGrant) // the page says that permissions do not come back
	}},
	{"a table from a backup", func(r *ring) {
		r.on(1, "helenus backup store")
		r.cql("DROP TABLE shop.orders;")
		out := r.on(1, r.recipe("helenus restore STORE --table KEYSPACE.TABLE", "STORE", "store", "KEYSPACE.TABLE", "shop.orders"))
		r.cql(strings.Join(regexp.MustCompile(`GRANT .*;`).FindAllString(out, -1), ""))
	}},
	{"a lost password", func(r *ring) {
		r.password = "a-new-one"
		hash := strings.TrimSpace(r.run(r.recipe("helenus hash-password -i -"), r.password))
		r.down(1, syscall.SIGTERM)
		r.up(1, r.recipe("HELENUS_AUTHENTICATOR=AllowAllAuthenticator")+" "+usual(1))
		r.run("cqlsh", r.recipe("CONSISTENCY ALL")+";"+r.recipe("UPDATE system_auth.roles SET salted_hash = 'HASH' WHERE role = 'cassandra'", "HASH", hash)+";")
		r.down(1, syscall.SIGTERM)
		r.up(1, protected+usual(1))
	}},
	{"a damaged SSTable", func(r *ring) {
		r.down(2, syscall.SIGTERM)
		r.on(2, "for f in helenus-data/shop/orders-*/*-Data.db; do printf XXXX | dd of=$f bs=1 seek=10 conv=notrunc; done")
		r.up(2, protected+usual(2))
		r.on(2, "! "+r.recipe("nodetool verify"))
	}},
	{"a missing SSTable", func(r *ring) {
		r.down(3, syscall.SIGTERM)
		r.on(3, "rm helenus-data/shop/orders-*/nb-*; "+r.recipe("for d in helenus-data/shop/orders-*; do touch $d/restored; done"))
		r.up(3, protected+usual(3))
	}},
	{"a damaged manifest", func(r *ring) {
		r.down(2, os.Kill)
		r.on(2, "printf XXXX | dd of=helenus-data/manifest.journal bs=1 seek=30 conv=notrunc")
		r.on(2, r.recipe("mkdir aside && mv helenus-data/manifest.journal helenus-data/commitlog/* aside"))
		r.up(2, protected+usual(2))
	}},
	{"an old copy of a folder", func(r *ring) {
		r.cql("INSERT INTO shop.orders (id) VALUES (-1);")
		r.down(3, syscall.SIGTERM)
		r.on(3, "cp -a helenus-data copy")
		r.up(3, protected+usual(3))
		r.awaitUp()
		r.cql("DELETE FROM shop.orders WHERE id = -1;")
		r.down(3, syscall.SIGTERM)
		r.on(3, "rm -r helenus-data && mv copy helenus-data")
		r.up(3, protected+usual(3))
	}},
	{"a lost folder", func(r *ring) {
		r.lose(3)
		r.on(3, "rm -r helenus-data")
		r.up(3, protected+usual(3)+" "+r.recipe("--replace-address")+" "+host(3))
	}},
	{"a removed node with its folder", func(r *ring) {
		r.on(1, "nodetool removenode "+r.lose(3))
		r.on(3, "mv helenus-data removed")
		r.up(3, protected+usual(3))
		r.on(3, r.recipe("helenus sstable load --nodes HOST FOLDER", "HOST", host(1), "FOLDER", "removed")+" -u cassandra --password "+r.password)
	}},
	{"most nodes are lost", func(r *ring) {
		lost := []string{r.lose(2), r.lose(3)}
		r.down(1, syscall.SIGTERM)
		r.on(1, r.recipe("helenus metadata dump --data-dir DIR", "DIR", "helenus-data"))
		r.on(1, r.recipe("helenus metadata recover --yes --data-dir DIR", "DIR", "helenus-data"))
		r.up(1, protected+usual(1))
		r.on(1, fmt.Sprintf("{ nodetool removenode %s & nodetool removenode %s; } && wait $!", lost[0], lost[1]))
		for _, n := range machines[1:] {
			r.on(n, "mv helenus-data lost")
			r.up(n, protected+usual(n))
		}
	}},
}

func (r *ring) awaitUp() {
	harness.Await(r, "all nodes are up", func() bool { return strings.Count(r.on(1, "nodetool status"), "\nUN ") == len(machines) })
}

func TestRecipesOnRing(t *testing.T) {
	harness.Tier3(t)
	start.Isolated(t, func(t *testing.T) {
		program, err := start.Binary()
		if err != nil {
			t.Fatal(err)
		}
		docs := filepath.Join(start.Root(), "docs")
		r := &ring{reader: &reader{T: t}, password: "change-me", running: map[int]*exec.Cmd{}}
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
		r.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3};" + ringOrders + app + ";" + ringGrant)
		var inserts strings.Builder
		for id := range ringRows {
			fmt.Fprintf(&inserts, "INSERT INTO shop.orders (id, item) VALUES (%d, 'hammer');", id)
		}
		r.cql(inserts.String())
		for _, c := range recipes {
			t.Log(c.name)
			if c.run(r); t.Failed() {
				return
			}
			r.awaitWhole()
		}
	})
}
