package guardtest

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/vfs"
)

const oneReplica = "{'class': 'NetworkTopologyStrategy', 'east': 1}"

// ringSituations are about the members of the ring, and about where the replicas are.
var ringSituations = []situation{
	{"a lost node", []string{"Start the node. If it is lost for good"}, func(t *testing.T) *operator {
		o := newOperator(t, "a b c", threeReplicas)
		flags := map[string]string{"--dc": "east", "--replace-address": o.loseLast().host}
		m := o.buy()
		m.refuses(o.machines[0], o.settings(m, flags), `--rack "c"`)
		return o
	}},
	{"a removed node", []string{"Add a third node"}, func(t *testing.T) *operator {
		o := newOperator(t, "a b c", threeReplicas)
		id := o.machines[2].must("cassandra:"+o.password, "SELECT CAST(host_id AS text) FROM system.local")[0][0]
		o.loseLast()
		o.machines[0].tool("removenode", string(id))
		return o
	}},
	{"one replica on two nodes", []string{"Change the replication", "Add a third node", "Change the replication"}, func(t *testing.T) *operator {
		return newOperator(t, "a b", oneReplica)
	}},
	{"too many replicas", []string{"asks for 5 replicas"}, func(t *testing.T) *operator {
		return newOperator(t, "a b c", "{'class': 'NetworkTopologyStrategy', 'east': 5}")
	}},
	{"a strategy without racks", []string{"of k. LOCAL_QUORUM fails without that rack. SimpleStrategy ignores racks"},
		func(t *testing.T) *operator {
			o := hireOperator(t)
			o.adjust = func(_ *machine, c *config.Config, _ *instance.Options) { c.NumTokens = 16 } // so that some range has two replicas in a rack
			return o.found("a a b b c c", "{'class': 'SimpleStrategy', 'replication_factor': 3}")
		}},
	{"two racks", []string{"Spread the nodes over as many racks", "Give the racks the same number of nodes"}, func(t *testing.T) *operator {
		o := newOperator(t, "a a b b", threeReplicas)
		o.remedies["Spread the nodes"] = func(string) { o.addNodes("c") }
		o.remedies["Give the racks"] = func(string) { o.addNodes("c") }
		return o
	}},
	{"no zones", []string{"The snitch does not find out the zone"}, func(t *testing.T) *operator {
		o := newOperator(t, "- - -", threeReplicas)
		o.change("endpoint_snitch", "Ec2Snitch") // a new node would refuse it, as earlier versions did not
		o.remedies["add new nodes with --rack ZONE, and decommission the old ones"] = func(string) { o.renew("a b c") }
		return o
	}},
	{"nodes in memory", []string{"are in memory, and end with the process"}, func(t *testing.T) *operator {
		o := hireOperator(t)
		o.adjust = func(m *machine, _ *config.Config, options *instance.Options) {
			if m.host <= "127.0.0.3" {
				options.Memory, options.FS = true, nil
			}
		}
		o.remedies["add nodes that have --data-dir, and then decommission these"] = func(string) { o.renew("a b c") }
		return o.found("a b c", threeReplicas)
	}},
	{"owed rows", []string{"Reads and backups may miss them", "Change the replication"}, func(t *testing.T) *operator {
		o := newOperator(t, "a b c", threeReplicas)
		o.machines[2].stop()
		time.Sleep(time.Minute)
		o.run("ALTER KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', 'east': 2}")
		time.Sleep(time.Minute)
		o.remedies["is down: start"] = func(string) { o.startAgain(o.machines[2]) }
		return o
	}},
	{"lost rows", []string{"and refuses reads of them"}, func(t *testing.T) *operator {
		o := newOperator(t, "a b c", threeReplicas)
		m := o.machines[1].stop()
		for _, name := range m.files("k/t", "Data.db") {
			must(t, vfs.ReplaceFile(m.disk, name, []byte("a bad block")))
		}
		o.machines[2].stop()
		o.startAgain(m)
		site.ToolAt(harness.Context(t), m.host+":7199", "verify", "-f") // it finds the damage, and fails
		time.Sleep(time.Minute)
		o.remedies["start that node"] = func(string) { o.startAgain(o.machines[2]) }
		return o
	}},
	{"a damaged file of a single node", []string{"reads of the damaged parts fail"}, func(t *testing.T) *operator {
		o := newOperator(t, "a", oneReplica)
		m := o.machines[0].stop()
		for _, name := range m.files("k/t", "Data.db") {
			f, err := m.disk.Open(name)
			must(t, err)
			_, err = f.WriteAt([]byte("a bad block"), 10)
			must(t, errors.Join(err, f.Close()))
		}
		o.startAgain(m)
		site.ToolAt(harness.Context(t), m.host+":7199", "verify", "-f") // it finds the damage, and fails
		o.remedies["nodetool scrub --dry-run"] = func(string) {
			m.tool("scrub", "--dry-run")
			m.tool("scrub")
			for p := range adviceRows { // in place of a restore
				o.run(fmt.Sprintf("INSERT INTO k.t (p) VALUES (%d)", p))
			}
			o.addNodes("b c")
		}
		return o
	}},
	{"a seed of another cluster", []string{"It was seen by"}, func(t *testing.T) *operator {
		o, other := newOperator(t, "a b c", threeReplicas), hireOperator(t)
		other.bought = 8
		other.found("a", oneReplica)
		o.adjust = func(_ *machine, c *config.Config, _ *instance.Options) {
			c.Seeds = append(c.Seeds, other.machines[0].host)
		}
		o.startAgain(o.machines[0].stop())
		time.Sleep(time.Minute)
		o.remedies["correct the seeds and run nodetool reloadseeds"] = func(string) {
			o.adjust = nil
			o.machines[0].tool("--all-nodes", "reloadseeds")
		}
		return o
	}},
}

// folder returns the folder of a table, which is given as KEYSPACE/TABLE.
func (m *machine) folder(table string) string {
	keyspace := path.Join("data", path.Dir(table))
	names, err := m.disk.List(keyspace)
	must(m.t, err)
	for _, name := range names {
		if strings.HasPrefix(name, path.Base(table)+"-") {
			return path.Join(keyspace, name)
		}
	}
	m.t.Fatalf("%s has no folder of %s", m.host, table)
	return ""
}

// files returns the paths of the files in a table's folder whose names have a text.
func (m *machine) files(table, part string) (paths []string) {
	names, err := m.disk.List(m.folder(table))
	must(m.t, err)
	for _, name := range names {
		if strings.Contains(name, part) {
			paths = append(paths, path.Join(m.folder(table), name))
		}
	}
	return paths
}
