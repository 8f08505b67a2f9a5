package nodetool

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// states returns what a node says of itself, as NAME:version:value.
func states(lines ...string) []operations.GossipState {
	var out []operations.GossipState
	for i, line := range lines {
		name, value, _ := strings.Cut(line, ":")
		out = append(out, operations.GossipState{Name: name, Version: int32(i + 1), Value: value})
	}
	return out
}

// withoutVersions returns the output of gossipinfo with the state versions normalized.
func withoutVersions(text string) string {
	out, n := "", 0
	for line := range strings.Lines(text) {
		if parts := strings.SplitN(line, ":", 3); len(parts) == 3 {
			n++
			line = parts[0] + ":" + string(rune('a'+n)) + ":" + parts[2]
		} else if strings.HasPrefix(line, "/") {
			n = 0
		}
		out += line
	}
	return out
}

// TestRingShapes compares what is printed about a cluster with what Cassandra's nodetool printed of the same facts.
func TestRingShapes(t *testing.T) {
	const meaningless = "Non-system keyspaces don't have the same replication settings, effective ownership information is meaningless"
	member := func(host string, load int64) admin.Member {
		return admin.Member{Address: host, Port: 7000, HostID: host, DataCenter: "datacenter1", Rack: "rack1", Up: true, State: "NORMAL", Load: load, Tokens: 16, Owns: 1}
	}
	two := func(load int64) []admin.Member {
		return []admin.Member{member("127.0.9.1", 110591), member("127.0.9.2", load)}
	}
	tokens := []admin.RingToken{
		{Token: "-8641942071568110028", HostID: "127.0.9.2"}, {Token: "-8188422487130277292", HostID: "127.0.9.1"}, {Token: "9186820970239241510", HostID: "127.0.9.1"},
	}
	at := func(host string) admin.Endpoint {
		return admin.Endpoint{Address: host, Port: 7000, NativeAddress: host, NativePort: 9042, DataCenter: "datacenter1", Rack: "rack1"}
	}
	described := admin.RingDescription{SchemaVersion: "188c99ed-636e-36dd-9528-2353be39f2ab", Ranges: []admin.RingRange{
		{Start: "6902176092845496514", End: "7746552740336658272", Endpoints: []admin.Endpoint{at("127.0.9.1"), at("127.0.9.2")}},
		{Start: "3590821666210787955", End: "4017108167491917345", Endpoints: []admin.Endpoint{at("127.0.9.2"), at("127.0.9.1")}},
	}}
	hosts := []string{"127.0.16.1", "127.0.16.2", "127.0.16.3"}
	cluster := admin.Cluster{
		Name: "Oracle", Snitch: "org.apache.cassandra.locator.SimpleSnitch", Partitioner: "org.apache.cassandra.dht.Murmur3Partitioner", Note: meaningless,
		Schemas: map[string][]string{"b69043ea-b43e-38a2-ba08-114397e96003": hosts}, Versions: map[string][]string{},
	}
	for _, h := range hosts {
		cluster.Nodes = append(cluster.Nodes, member(h, 0))
		cluster.Versions["5.0.6"] = append(cluster.Versions["5.0.6"], h+":7000")
	}
	for _, ks := range []string{
		"system_traces Simple replication_factor 2", "system_distributed Simple replication_factor 3", "system_auth Simple replication_factor 1",
		"c_s1 Simple replication_factor 1", "c_s2 Simple replication_factor 2", "c_s3 Simple replication_factor 3", "c_n1 NetworkTopology datacenter1 1",
		"c_n2 NetworkTopology datacenter1 2", "c_n3 NetworkTopology datacenter1 3", "system_schema Local", "system Local",
	} {
		w := strings.Fields(ks)
		r := admin.Replication{Keyspace: w[0], Class: w[1] + "Strategy"}
		if len(w) > 2 {
			r.Options = map[string]string{w[2]: w[3]}
		}
		cluster.Keyspaces = append(cluster.Keyspaces, r)
	}
	common := []string{"DC:datacenter1", "RACK:rack1", "RELEASE_VERSION:5.0.6"}
	said := func(head []string, id, address, status string, middle ...string) []operations.GossipState {
		lines := append(append(append(head, common...), middle...), "NET_VERSION:12", "HOST_ID:"+id, "RPC_READY:true", "NATIVE_ADDRESS_AND_PORT:"+address+":9042",
			"STATUS_WITH_PORT:NORMAL,"+status, "SSTABLE_VERSIONS:big-nb", "TOKENS:<hidden>")
		return states(lines...)
	}
	schema := "SCHEMA:b69043ea-b43e-38a2-ba08-114397e96003"
	gossip := admin.GossipInfo{Endpoints: []operations.GossipEndpoint{
		{Address: hosts[0], Generation: 1795331651, Heartbeat: 330, States: said([]string{"STATUS:NORMAL,-1263014229753754698", "LOAD:129932.0", schema},
			"aa6be6f4-c038-439a-83c2-19cf11021831", hosts[0], "-1263014229753754698", "RPC_ADDRESS:127.0.16.1")},
		{Address: hosts[1], Generation: 1795331661, Heartbeat: 323, States: said([]string{"LOAD:88977.0", schema},
			"21efa5b8-e325-4e10-8eda-d8f03910b401", hosts[1], "-1670044229160951052")},
		{Address: hosts[2], Generation: 1795331696, Heartbeat: 285, States: said([]string{"LOAD:89009.0", schema},
			"9ec59527-f173-48e5-852b-0d09050b8cb3", hosts[2], "-1908302759473784941")},
	}}
	for _, v := range []struct {
		file, args string
		answer     any
	}{
		{"ring.txt", "ring ks", admin.Ring{Status: admin.Status{Members: two(128256), Effective: true}, Tokens: tokens}},
		{"ring-meaningless.txt", "ring", admin.Ring{Status: admin.Status{Members: two(87204), Note: meaningless}, Tokens: tokens}},
		{"describering.txt", "describering ks", described},
		{"describering-ports.txt", "-pp describering k2", described},
		{"describecluster.txt", "describecluster", cluster},
		{"gossipinfo.txt", "gossipinfo", gossip},
		{"failuredetector.txt", "failuredetector", admin.FailureDetector{Endpoints: []operations.Phi{
			{Address: hosts[1], Phi: 0.01765588}, {Address: hosts[2], Phi: 0.42045006},
		}}},
		{"getendpoints.txt", "getendpoints ks t 1", admin.Endpoints{Endpoints: []admin.Endpoint{at("127.0.9.2"), at("127.0.9.1")}}},
		{"netstats.txt", "netstats", admin.NetStats{Mode: "NORMAL", Messages: []admin.Messages{
			{Kind: "Large", Completed: 1}, {Kind: "Small", Completed: 185, Dropped: 1}, {Kind: "Gossip", Pending: 6, Completed: 703},
		}}},
		{"tpstats.txt", "tpstats", operations.PoolStats{
			Pools: []operations.Pool{{Name: "MutationStage", Completed: 1180}, {Name: "ReadStage", Completed: 758}, {Name: "Native-Transport-Auth-Requests"}},
			Verbs: []operations.VerbWait{
				{Verb: "READ_RSP", Waited: operations.Percentiles{1597, 0, 42510, 0, 61214, 0, 61214}},
				{Verb: "RANGE_REQ", Waited: operations.Percentiles{1916, 0, 4768, 0, 4768, 0, 4768}}, {Verb: "PAXOS2_CLEANUP_FINISH_PREPARE_RSP"},
				{Verb: "GOSSIP_DIGEST_SYN", Waited: operations.Percentiles{3311, 0, 88148, 0, 126934, 0, 152321}},
			},
		}},
		{"proxyhistograms.txt", "proxyhistograms", admin.ProxyHistograms{
			Read: &operations.Percentiles{3311, 5722, 9887, 9887, 9887, 771, 9887}, Write: &operations.Percentiles{1597, 2299, 3311, 3311, 3311, 373, 3311},
			Range: &operations.Percentiles{4768, 11864, 35425, 42510, 42510, 771, 42510},
		}},
		{"getlogginglevels.txt", "getlogginglevels", admin.LogLevels{Levels: map[string]string{
			"ROOT": "WARN", "org.apache.cassandra.db": "DEBUG", "org.apache.cassandra.db.ColumnFamilyStore": "TRACE", "org.apache.cassandra.db.compaction": "TRACE",
			"org.apache.cassandra.io.sstable.IndexSummaryRedistribution": "TRACE", "org.x": "DEBUG",
		}}},
	} {
		want, err := os.ReadFile(filepath.Join("testdata", v.file))
		if err != nil {
			t.Fatal(err)
		}
		args := strings.Fields(v.args)
		verb := args[0]
		if verb == "-pp" {
			verb = args[1]
		}
		code, out, errs := newNode(t, map[string]any{verb: v.answer}).run(args...)
		text := string(want)
		if verb == "gossipinfo" {
			out, text = withoutVersions(out), withoutVersions(text)
		}
		if code != 0 || errs != "" || out != text {
			t.Errorf("%s: exit %d, %q\n got %s\nwant %s", v.args, code, errs, out, text)
		}
	}
}
