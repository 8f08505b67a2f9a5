package checkup

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// sound returns a cluster in which only the replication can be unsafe. A place is "dc/rack". A replication is a factor for
// SimpleStrategy, or a list such as "east:3 west:3".
func sound(t *testing.T, places, roles, data string) *Cluster {
	t.Helper()
	c := &Cluster{Keyspaces: map[string]*ring.Placement{}}
	var nodes []*ring.Node
	for i, place := range strings.Fields(places) {
		dc, rack, _ := strings.Cut(place, "/")
		tok, err := token.Murmur3{}.Parse(fmt.Sprint(i * 1000))
		if err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, &ring.Node{ID: schema.UUID{byte(i + 1)}, DC: dc, Rack: rack, Tokens: []token.Token{tok}})
		c.Nodes = append(c.Nodes, Node{Address: fmt.Sprint("n", i+1), HostID: fmt.Sprint("id", i+1), Facts: &Facts{
			Version: "1", Logins: true, Permissions: true, Schedule: "running", Room: 100 << 30, Largest: "shop.orders", LargestBytes: 10 << 30,
			Disks: []Disk{{"/data", 100 << 30, 2000 << 30}, {"/log", 2 << 30, 10 << 30}}, Settings: map[string]string{"cql_dialect": "5.0"},
			Recovery: Recovery{Start: operations.Safe},
		}})
	}
	for name, text := range map[string]string{RolesKeyspace: roles, "Shop": data} {
		s := &ring.Strategy{Kind: ring.Simple}
		if _, err := fmt.Sscan(text, &s.Factor); err != nil {
			s.Kind, s.PerDC = ring.NetworkTopology, map[string]int{}
			for part := range strings.FieldsSeq(text) {
				dc, factor, _ := strings.Cut(part, ":")
				s.PerDC[dc] = int(factor[0] - '0')
			}
		}
		c.Keyspaces[name] = ring.NewPlacement(ring.New(nodes), s, nodes[0])
	}
	return c
}

// expect checks that only the named checks are unsafe, and that their findings hold a text.
func expect(t *testing.T, c *Cluster, names, text string) {
	t.Helper()
	result := Judge(c)
	var failed []string
	for _, check := range result.Checks {
		if check.Verdict == operations.Unsafe {
			failed = append(failed, check.Name)
		}
	}
	if strings.Join(failed, " ") != names || (result.Verdict == operations.Unsafe) != (names != "") || !strings.Contains(fmt.Sprint(result), text) {
		t.Errorf("want %q unsafe with %q, got %v", names, text, result)
	}
}

func TestReplicas(t *testing.T) {
	const three, two = "e/a e/b e/c", "e/a e/b e/c w/a w/b w/c"
	for _, x := range []struct{ places, roles, data, unsafe, text string }{
		{"e/a", "1", "1", "", ""},
		{"e/a e/a", "2", "e:2", "replication", "QUORUM fails while one is down"},
		{"e/a e/a e/a e/a", "3", "3", "", ""},
		{three + " " + three, "e:3", "e:3", "", ""},
		{two, "e:3 w:3", "e:3", "", ""},
		{two, "e:3 w:3", "e:3 w:1", "", ""},
		{three, "1", "3", "roles", "system_auth WITH replication = {'class': 'NetworkTopologyStrategy', 'e': 3};"},
		{two, "e:3", "e:3", "roles", "has 0 replicas in w, which has 3 nodes"},
		{two, "3", "e:3", "roles", "'e': 3, 'w': 3};"},
		{three, "3", "2", "replication", `ALTER KEYSPACE "Shop" WITH`},
		{"e/a", "1", "3", "replication", "asks for 3 replicas, and the ring has 1 node"},
		{three, "3", "e:3 gone:1", "replication", "asks for 1 replica in gone, which has 0 nodes"},
		{two, "e:3 w:3", "w:1", "replication", "'NetworkTopologyStrategy', 'w': 3};"},
		{"o'k/a o'k/a", "2", "2", "replication", `--dc 'o'\''k' --rack a`},
		{"e/a e/b", "e:3", "e:3", "roles replication", "Add a third node"},
		{"o'k/a o'k/a", "2", "1", "replication", "'o''k': 2};"},
		{"e/a e/a e/b e/b", "e:3", "e:3", "racks", "holds 2 of the 3 replicas of some rows of Shop"},
		{"e/a e/a e/b e/b e/c e/c", "e:3", "3", "racks", "SimpleStrategy ignores racks"},
		{three + " e/a", "e:3", "e:3", "racks", "have 1 to 2 nodes"},
		{three + " e/d", "e:3", "e:3", "", ""},
	} {
		t.Run(fmt.Sprint(x), func(t *testing.T) { expect(t, sound(t, x.places, x.roles, x.data), x.unsafe, x.text) })
	}
}

func TestFacts(t *testing.T) {
	for _, x := range []struct {
		unsafe, text string
		change       func(*Cluster, *Node)
	}{
		{"nodes", "--replace-address n2", func(_ *Cluster, n *Node) { n.Facts, n.Silence = nil, operations.Down }},
		{"logins", "no login on n2.", func(_ *Cluster, n *Node) { n.Facts.Logins = false }},
		{"logins", "ALTER ROLE cassandra", func(c *Cluster, _ *Node) { c.FirstPassword = true }},
		{"", "{unknown The first password was not checked", func(c *Cluster, _ *Node) { c.RolesUnread = true }},
		{"permissions", "everything on n2.", func(_ *Cluster, n *Node) { n.Facts.Permissions = false }},
		{"node-port", "internode_secret_file", func(_ *Cluster, n *Node) { n.Facts.OpenPort = true }},
		{"clocks", "Node n2 says: It has jumped.", func(_ *Cluster, n *Node) { n.Facts.Clock = "It has jumped." }},
		{"clocks", "n2 is 3s off", func(_ *Cluster, n *Node) {
			n.Facts, n.Silence, n.ClockAhead = nil, operations.EarlierVersion, -3*time.Second
		}},
		{"", "", func(_ *Cluster, n *Node) { n.ClockAhead = 900 * time.Millisecond }},
		{"repairs", "resumeautorepair", func(_ *Cluster, n *Node) { n.Facts.Schedule = "paused" }},
		{"repairs", "Ranges of a and b were", func(_ *Cluster, n *Node) { n.Facts.Unrepaired = []string{"b", "a"} }},
		{"repairs", "auto_repair: true", func(_ *Cluster, n *Node) { n.Facts.Schedule, n.Facts.Unrepaired = "off", []string{"a"} }},
		{"writes", "Node n2 cannot complete a hint in shop.orders, key 7: no room.", func(_ *Cluster, n *Node) {
			n.Facts.Stuck = []stuck.Write{{Kind: stuck.Hint, Table: "shop.orders", Key: "7", Cause: "no room"}}
		}},
		{"power-cuts", "commitlog_sync is periodic on n2", func(_ *Cluster, n *Node) { n.Facts.Settings["commitlog_sync"] = "periodic" }},
		{"memory", "Raise its memory_limit by 4.5 GiB", func(_ *Cluster, n *Node) { n.Facts.MemoryLacking, n.Facts.MemoryRaise = 1<<30, 4<<30 }},
		{"disk", "in memory", func(_ *Cluster, n *Node) { n.Facts.InMemory = true }},
		{"disk", "512 MiB of 10 GiB free in /log", func(_ *Cluster, n *Node) { n.Facts.Disks[1].Free = 512 << 20 }},
		{"disk", "shop.orders may need 101 GiB", func(_ *Cluster, n *Node) { n.Facts.LargestBytes = 101 << 30 }},
		{"", "about 8.0 GiB of live data and 2.0 GiB that compaction can free, and 1.0 GiB of indexes", func(_ *Cluster, n *Node) {
			n.Facts.LargestBytes, n.Facts.Use = 101<<30, &DiskUse{Live: 8 << 30, Freeable: 2 << 30, Indexes: 1 << 30}
		}},
		{"", "", withDisk(40, DiskUse{Live: 1500 << 30, Freeable: 400 << 30})},
		{"disk", "A compaction can free about 400 GiB", withDisk(1, DiskUse{Live: 1500 << 30, Freeable: 400 << 30})},
		{"disk", `the largest is "before"`, withDisk(40, DiskUse{Live: 1500 << 30, Snapshots: 400 << 30, LargestSnapshot: "before"})},
		{"disk", `folders "backups"`, withDisk(40, DiskUse{Live: 1500 << 30, Snapshots: 400 << 30})},
		{"disk", "Hints take 400 GiB", withDisk(40, DiskUse{Live: 1500 << 30, Hints: 400 << 30})},
		{"disk", moreSpace, withDisk(40, DiskUse{Live: 1950 << 30, Freeable: 5 << 30})},
		{"disk", "lacks up to 338 GiB to compact the SSTable /data/x-Data.db", withDisk(500, DiskUse{Oversized: "/data/x-Data.db", Missing: 300 << 30})},
		{"settings", "The version is 1 on n1 and n3; 2 on n2.", func(_ *Cluster, n *Node) { n.Facts.Version = "2" }},
		{"settings", "cql_dialect is 5.0 on n1 and n3; 6.0 on n2.", func(_ *Cluster, n *Node) { n.Facts.Settings["cql_dialect"] = "6.0" }},
		{"", "", func(_ *Cluster, n *Node) {
			n.Facts.Settings = map[string]string{"superuser_password": "told by mistake"}
		}},
	} {
		t.Run(x.unsafe+" "+x.text, func(t *testing.T) {
			c := sound(t, "e/a e/b e/c", "e:3", "e:3")
			x.change(c, &c.Nodes[1])
			expect(t, c, x.unsafe, x.text)
		})
	}
}

// withDisk leaves a node's data directory so many GiB of free space.
func withDisk(free int64, use DiskUse) func(*Cluster, *Node) {
	return func(_ *Cluster, n *Node) { n.Facts.Disks[0].Free, n.Facts.Use = free<<30, &use }
}

func TestLongListsAreCut(t *testing.T) {
	c := sound(t, strings.Repeat("e/a ", 20), "e:3", "1")
	for i, n := range c.Nodes {
		n.Facts.Logins, c.Keyspaces[fmt.Sprint("k", i)] = false, c.Keyspaces["Shop"]
	}
	expect(t, c, "logins replication", "n1, n2, n3, n4, n5 and 15 more.")
	expect(t, c, "logins replication", "There are 11 more such findings.")
}

func TestPageHasEachCheck(t *testing.T) {
	page, err := os.ReadFile("../../../docs/production.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, check := range checks {
		if !strings.Contains(string(page), "\n| `"+check.name+"` |") {
			t.Errorf("docs/production.md has no row for %s", check.name)
		}
	}
}
