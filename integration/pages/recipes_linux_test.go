package pages

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	importSnapshot = "nodetool --all-nodes import --snapshot NAME KEYSPACE TABLE"
	restoreTable   = "helenus restore STORE --table KEYSPACE.TABLE"
	// damageData puts a bad block into each SSTable of the table whose folder is named by the format's argument.
	damageData = "for f in helenus-data/%s-*/*-Data.db; do printf XXXX | dd of=$f bs=1 seek=10 conv=notrunc; done"
	// lonely is a keyspace whose rows have no other replica.
	lonely = "CREATE KEYSPACE lonely WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 1};" +
		"CREATE TABLE lonely.orders (id int PRIMARY KEY, item text);"
	// youngCopy is a time after which a node recognizes a copy of its folder as an old one.
	youngCopy = 3 * time.Second
)

// undo imports the automatic snapshots of shop.orders by the name that the first node lists, and then removes them.
func (r *ring) undo(kind string) {
	name := regexp.MustCompile(kind + `-\d+-orders`).FindString(r.on(1, r.recipe("nodetool listsnapshots")))
	r.on(1, r.recipe(importSnapshot, "NAME", name, "KEYSPACE TABLE", "shop orders"))
	r.on(1, "nodetool --all-nodes clearsnapshot --all")
}

// fromOldCopy copies the folder of the third node, calls a function while that node runs, and then starts the node from the copy.
func (r *ring) fromOldCopy(meanwhile func()) {
	r.restart(3, "cp -a helenus-data copy")
	meanwhile()
	r.restart(3, "rm -r helenus-data && mv copy helenus-data")
}

// shiftPast changes the time that each node remembers, because a test cannot set the machine's clock. The nodes then start as if all clocks
// had been set by so much.
func (r *ring) shiftPast(by time.Duration) {
	for _, n := range machines {
		r.down(n, syscall.SIGTERM)
	}
	for _, n := range machines {
		name := fmt.Sprint(n, "/helenus-data/node.clock")
		text, err := vfs.Unseal([]byte(readFile(r.T, name)))
		r.must(err)
		var past map[string]any
		r.must(json.Unmarshal(text, &past))
		own := time.Now().Add(-by).UnixMicro()
		if past["own"], past["count"] = own, own; by > 0 {
			past["jump"], past["jumped"] = by.Microseconds(), own
		}
		text, err = json.Marshal(past)
		r.must(err)
		r.must(os.WriteFile(name, vfs.Seal(text), 0o600))
		r.up(n, protected+usual(n))
	}
	r.awaitUp()
}

func snapshotOf(kind string) string {
	return `"$PWD"/helenus-data/shop/orders-*/snapshots/` + kind + "-*"
}

// recipes has each recipe of docs/recovery.md and docs/troubleshooting.md that changes a cluster. They run one after another on one ring.
var recipes = []struct {
	name string
	run  func(*ring)
}{
	{"a wrong statement", (*ring).undoUpdate},
	{"a dropped table from the undo window", (*ring).undoDrop},
	{"a truncated table", func(r *ring) {
		r.cql("TRUNCATE shop.orders;")
		r.undo("truncated")
	}},
	{"a table that was truncated twice", func(r *ring) {
		r.cql("TRUNCATE shop.orders; INSERT INTO shop.orders (id) VALUES (-1); TRUNCATE shop.orders;")
		for _, n := range machines {
			older := "$(ls -d " + snapshotOf("truncated") + " | head -1)"
			r.on(n, r.recipe("nodetool import --copy-data KEYSPACE TABLE FOLDER", "KEYSPACE TABLE", "shop orders", "FOLDER", older))
		}
	}},
	{"a dropped keyspace", func(r *ring) {
		r.cql("DROP KEYSPACE shop;" + ringKeyspace)
		r.on(1, r.recipe("helenus cqlsh -f FOLDER/schema.cql", "FOLDER", snapshotOf("dropped"))+r.login())
		r.undo("dropped")
		r.cql(ringGrant) // the page says that permissions do not come back
	}},
	{"a table from a backup", func(r *ring) {
		r.on(1, "helenus backup store")
		r.cql("DROP TABLE shop.orders;")
		out := r.on(1, r.recipe(restoreTable, "STORE", "store", "KEYSPACE.TABLE", "shop.orders"))
		r.cql(strings.Join(regexp.MustCompile(`GRANT .*;`).FindAllString(out, -1), ""))
	}},
	{"a password that another superuser sets", func(r *ring) {
		r.cql("CREATE ROLE boss WITH LOGIN = true AND SUPERUSER = true AND PASSWORD = 'secret';")
		r.password = "another-one"
		r.run("cqlsh -u boss -p secret", r.recipe("ALTER ROLE cassandra WITH PASSWORD = '...'", "...", r.password)+";")
		r.cql("DROP ROLE boss;")
	}},
	{"a wrong password and a missing permission", func(r *ring) {
		r.cql("REVOKE SELECT ON shop.orders FROM app;")
		r.cql(r.recipe("ALTER ROLE app WITH PASSWORD = 'new-secret'") + ";" + r.recipe("GRANT SELECT ON KEYSPACE shop TO app") + ";")
		r.appPassword = "new-secret"
		r.on(1, r.recipe("nodetool -u cassandra -pw change-me flush", "change-me", r.password))
	}},
	{"refused statements", func(r *ring) {
		var settings string
		var refused []string
		for message, start := range map[string]string{
			"Materialized views are disabled":                   "HELENUS_MATERIALIZED_VIEWS_ENABLED=true",
			"SASI indexes are disabled":                         "HELENUS_SASI_INDEXES_ENABLED=true",
			"User-defined functions are disabled":               "HELENUS_USER_DEFINED_FUNCTIONS_ENABLED=true",
			"This statement needs cql_dialect: 6.0":             "HELENUS_CQL_DIALECT=6.0",
			"Batch too large":                                   "HELENUS_BATCH_SIZE_FAIL_THRESHOLD=200KiB",
			"exceeds maximum supported expiration date of 2038": "HELENUS_STORAGE_COMPATIBILITY_MODE=NONE",
		} {
			settings += r.recipe(start+" helenus start", "helenus start", "")
			refused = append(refused, troubles[message].cause+";")
		}
		r.exports += "export " + settings + "\n"
		for _, n := range machines {
			r.restart(n, "true")
		}
		for _, statement := range refused { // the nodes learn of each other's settings a moment after a start
			harness.AwaitSuccess(r, func() error {
				if out, err := exec.Command("cqlsh", "-u", "cassandra", "-p", r.password, "-e", "CONSISTENCY ALL;"+statement).CombinedOutput(); err != nil {
					return fmt.Errorf("%w: %s", err, out)
				}
				return nil
			})
		}
		r.on(1, r.recipe("nodetool checkviews"))
		r.cql("DROP MATERIALIZED VIEW shop.v; DROP INDEX shop.orders_item_idx; UPDATE shop.orders SET item = 'hammer' WHERE id IN (2, 3);")
		r.cql("INSERT INTO shop.orders (id) VALUES (2);") // it loses its TTL
	}},
	{"missing indexes", func(r *ring) {
		r.cql("ALTER TABLE shop.orders ADD embedding vector<float, 2>; UPDATE shop.orders SET embedding = [1, 1] WHERE id = 1;")
		r.cql(r.recipe("CREATE INDEX ON shop.orders (item) USING 'sai'") + ";" + r.recipe("CREATE INDEX ON shop.orders (embedding) USING 'sai'") + ";")
		r.awaitRows("CONSISTENCY ALL;"+orders+" WHERE item = 'hammer'", ringRows)
		r.awaitRows(orders+" ORDER BY embedding ANN OF [1, 2] LIMIT 1", 1)
	}},
	{"a damaged SSTable without another replica", func(r *ring) {
		r.cql(lonely + inserts("lonely") + "CREATE TABLE lonely.counts (id int PRIMARY KEY, n counter);")
		r.cql(forEachRow("UPDATE lonely.counts SET n = n + 1 WHERE id = %d;"))
		r.on(1, "helenus backup whole")
		r.restart(2, fmt.Sprintf(damageData, "lonely/*"))
		r.fails("SELECT * FROM lonely.counts")
		r.on(2, r.recipe("nodetool scrub KEYSPACE TABLE", "KEYSPACE TABLE", "lonely counts")+" "+r.recipe("--skip-corrupted"))
		r.cql("SELECT * FROM lonely.counts;")
		r.fails("SELECT * FROM lonely.orders")
		r.on(2, r.recipe("nodetool scrub --dry-run shop orders", "shop", "lonely"))
		r.fails("SELECT * FROM lonely.orders")
		r.on(2, r.recipe("nodetool scrub shop orders", "shop", "lonely"))
		r.cql("SELECT * FROM lonely.orders;")
		r.on(1, r.recipe(restoreTable, "STORE", "whole", "KEYSPACE.TABLE", "lonely.orders")+" "+r.recipe("--merge"))
		r.awaitRows("SELECT * FROM lonely.orders", ringRows)
		r.cql("DROP KEYSPACE lonely;")
	}},
	{"an old copy without another replica", func(r *ring) {
		r.cql(lonely + inserts("lonely") + "ALTER KEYSPACE system_auth WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 1};")
		r.on(1, "nodetool --all-nodes cleanup") // it waits for the change of the replication
		r.fromOldCopy(func() { time.Sleep(youngCopy) })
		r.awaitOutput(3, "nodetool status", "nodetool scrub lonely")
		r.on(3, r.recipe("nodetool scrub KEYSPACE", "KEYSPACE", "lonely"))
		r.on(3, r.recipe("nodetool scrub system_auth"))
		r.awaitRows("SELECT * FROM lonely.orders", ringRows)
		r.cql("DROP KEYSPACE lonely;")
		r.cql("ALTER KEYSPACE system_auth WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3};")
	}},
	{"rows from a refilled snapshot", func(r *ring) {
		r.cql("ALTER TABLE shop.orders WITH gc_grace_seconds = 0; CREATE TABLE shop.found (id int PRIMARY KEY, item text, embedding vector<float, 2>);")
		r.fromOldCopy(func() {
			r.cql("DELETE FROM shop.orders WHERE id = 7;")
			time.Sleep(youngCopy)
			r.on(1, r.recipe("nodetool --all-nodes flush shop")+" && nodetool --all-nodes repair --full -pr shop")
			r.on(1, r.recipe("nodetool --all-nodes compact shop orders"))
		})
		r.awaitOutput(1, r.recipe("nodetool checkup"), "into the snapshot refilled-")
		r.awaitRows("CONSISTENCY ALL;"+orders, ringRows-1)
		r.cql("ALTER TABLE shop.orders WITH gc_grace_seconds = 864000;")
		folder := regexp.MustCompile(`nodetool import shop orders (\S+)`).FindStringSubmatch(r.on(1, "nodetool checkup || true"))[1]
		r.run("helenus sstable load -d "+host(1)+r.superuser()+" "+r.recipe("--target-table")+" found "+folder, "")
		r.awaitRows("SELECT * FROM shop.found WHERE id = 7", 1)
		r.on(3, r.recipe("nodetool import KEYSPACE TABLE FOLDER", "KEYSPACE TABLE", "shop orders", "FOLDER", folder))
		r.on(3, r.recipe("nodetool repair KEYSPACE TABLE", "KEYSPACE TABLE", "shop orders"))
	}},
	{"a refill that keeps its doubtful rows", func(r *ring) {
		r.restart(2, fmt.Sprintf(damageData, "shop/orders"))
		r.lose(3)
		r.on(2, "! nodetool verify -f shop orders")
		r.awaitOutput(2, "nodetool status", "This node has lost rows")
		r.on(2, r.recipe("nodetool scrub --keep-doubtful KEYSPACE TABLE", "KEYSPACE TABLE", "shop orders"))
		r.up(3, protected+usual(3))
	}},
	{"files that were copied in", func(r *ring) {
		r.on(1, "nodetool --all-nodes clearsnapshot --all")
		r.cql("TRUNCATE shop.orders;")
		r.on(1, `for d in `+snapshotOf("truncated")+`; do cp "$d"/*-big-* "$d"/../..; done`)
		r.on(1, r.recipe("nodetool refresh")+" shop orders")
	}},
	{"snapshots that fill the disk", func(r *ring) {
		r.on(2, r.recipe("nodetool clearsnapshot --all")+" && ! nodetool listsnapshots | grep truncated-")
		r.on(3, r.recipe("nodetool clearsnapshot")+" -t $(basename "+snapshotOf("truncated")+") && ! nodetool listsnapshots | grep truncated-")
	}},
	{"a damaged commit log", func(r *ring) {
		r.cql("DELETE FROM shop.orders WHERE id = 1; INSERT INTO shop.orders (id, item) VALUES (1, 'hammer');")
		r.down(2, os.Kill)
		r.on(2, "cp -a helenus-data before && mkdir log && mv helenus-data/commitlog/* log")
		r.up(2, protected+usual(2))
		r.load(2, "before")
	}},
	{"metadata.log from a copy", func(r *ring) {
		r.restart(2, "cp helenus-data/metadata.log .")
		r.cql("CREATE TABLE shop.later (id int PRIMARY KEY);")
		r.restart(2, "cp metadata.log helenus-data")
		r.awaitRows("CONSISTENCY ALL; SELECT * FROM shop.later", 0)
	}},
	{"damaged small files", func(r *ring) {
		r.restart(2, "cd helenus-data && rm -rf "+strings.Join([]string{
			r.recipe("helenus.format"), r.recipe("data.directories"), r.recipe("restore.pending"), r.recipe("restored.journal"), r.recipe("cdc_raw"),
		}, " "))
	}},
	{"damaged protections", func(r *ring) {
		r.down(2, syscall.SIGTERM)
		r.on(2, "printf XXXX > helenus-data/"+r.recipe("protections"))
		r.run("! "+usual(2), "")
		r.up(2, protected+usual(2))
	}},
	{"a damaged permit for plain files", func(r *ring) {
		r.run("helenus keygen node.key", "")
		withKeys := func(keys string) string {
			return protected + "HELENUS_ENCRYPTION_AT_REST='{keys: [" + keys + "]}' " + usual(2)
		}
		r.down(2, syscall.SIGTERM)
		r.up(2, withKeys("{file: node.key}"))
		r.down(2, syscall.SIGTERM)
		r.on(2, "cd helenus-data && test -f plain.permit && printf XXXX > "+r.recipe("plain.permit"))
		r.run("! "+withKeys("{file: node.key}"), "")
		r.up(2, withKeys("{file: node.key}, "+r.recipe("plain")))
		r.awaitUp()
		r.awaitRows("CONSISTENCY ALL;"+orders, ringRows)
		// The later recipes start the node without a key, so it gives up its encrypted history.
		r.down(2, syscall.SIGTERM)
		r.up(2, strings.Replace(withKeys("plain, {file: node.key}"), "WINDOW=1h", "WINDOW=0s", 1))
		r.on(2, "nodetool reencrypt")
		r.restart(2, "true")
	}},
	{"new and swapped addresses", func(r *ring) {
		for _, ends := range [][]int{{11, 12, 13}, {11, 13, 12}, machines} {
			for _, n := range machines {
				r.down(n, syscall.SIGTERM)
			}
			for i, n := range machines {
				moved := strings.NewReplacer("--internode-address "+host(n), "--internode-address "+host(ends[i]), "--seeds "+host(1), "--seeds "+host(ends[0]))
				r.up(n, protected+moved.Replace(usual(n)))
			}
			r.awaitUp()
			r.awaitRows("CONSISTENCY ALL;"+orders, ringRows)
		}
	}},
	{"a lost password", func(r *ring) {
		r.password = "a-new-one"
		hash := strings.TrimSpace(r.run(r.recipe("helenus hash-password -i -"), r.password))
		r.on(1, r.recipe("nodetool resetpassword cassandra 'HASH'", "HASH", hash))
	}},
	{"a damaged SSTable", func(r *ring) {
		r.restart(2, fmt.Sprintf(damageData, "shop/orders"))
		r.on(2, "! "+r.recipe("nodetool verify -f"))
	}},
	{"a missing SSTable", func(r *ring) {
		r.restart(3, "rm helenus-data/shop/orders-*/*-big-*; "+r.recipe("for d in helenus-data/shop/orders-*; do touch $d/restored; done"))
	}},
	{"a damaged manifest", func(r *ring) {
		r.down(2, os.Kill)
		r.on(2, "printf XXXX | dd of=helenus-data/manifest.journal bs=1 seek=30 conv=notrunc")
		r.on(2, r.recipe("mkdir aside && mv helenus-data/manifest.journal helenus-data/commitlog/* aside"))
		r.up(2, protected+usual(2))
	}},
	{"an old copy of a folder", func(r *ring) {
		r.cql("INSERT INTO shop.orders (id) VALUES (-1);")
		r.fromOldCopy(func() { r.cql("DELETE FROM shop.orders WHERE id = -1;") })
	}},
	{"a lost folder", func(r *ring) {
		r.lose(3)
		r.on(3, "rm -r helenus-data")
		const start = "helenus start --internode-address 10.0.0.3 --seeds 10.0.0.1"
		r.up(3, protected+r.recipe(start+" --replace-address 10.0.0.3", start, usual(3), "10.0.0.3", host(3)))
	}},
	{"a removed node with its folder", func(r *ring) {
		r.on(1, "nodetool removenode "+r.lose(3))
		r.on(3, "mv helenus-data removed")
		r.up(3, protected+usual(3))
		r.load(3, "removed")
	}},
	{"a change of the ring that waits for a lost node", func(r *ring) {
		r.lose(3)
		r.cql("CREATE KEYSPACE more WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 2}; CREATE TABLE more.t (id int PRIMARY KEY);" +
			"ALTER KEYSPACE more WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3};")
		const advice = `start it, or run (nodetool removenode [\w-]+)`
		r.on(1, r.awaitOutput(1, r.recipe("nodetool status"), advice)[1])
		r.up(3, protected+usual(3)+" "+r.recipe("--rejoin"))
		r.load(3, "helenus-data.removed-*")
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
	{"clocks that have jumped to the right time", func(r *ring) {
		r.shiftPast(time.Hour)
		r.awaitOutput(1, "nodetool status", "This node's clock has jumped")
		r.on(1, r.recipe("nodetool acceptclock"))
		r.on(1, "! nodetool status 2>&1 | grep 'clock has jumped' && nodetool --all-nodes acceptclock")
	}},
	{"clocks that were set back", func(r *ring) {
		r.shiftPast(-time.Hour)
		r.awaitOutput(1, "nodetool status", "behind the node's own past")
		r.on(1, "nodetool --all-nodes acceptclock")
	}},
}
