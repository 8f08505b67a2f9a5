package nodetool

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// TestRepair checks the requests of repair and repair_admin, and that unsupported options are refused.
func TestRepair(t *testing.T) {
	time.Local = time.UTC
	n := newNode(t, map[string]any{
		"repair": admin.RepairStarted{ID: 7}, "repairprogress": operations.RepairProgress{Ended: true, Lines: []operations.RepairLine{{At: 1500, Text: "all is well"}}},
		"autorepairstatus": operations.RepairSchedule{State: "running", Parts: []operations.ScheduledRepair{
			{Keyspace: "ks", Every: 432000, Due: 90000000, Failure: "a replica is down"}, {Keyspace: "ks", Every: 432000, Due: 99000000, Last: 60000},
			{Keyspace: "a", Start: "1", End: "5", Every: 600, Due: 999000000, Last: 1000, Running: true},
		}},
		"repairsummary":       admin.RepairSummaries{Tables: []operations.RepairSummary{{Keyspace: "system_traces", Table: "sessions", Newest: 7}}},
		"getstreamthroughput": admin.StreamThroughput{BytesPerSecond: new(int64(24 << 20))},
		"repairs": admin.RepairSessions{Sessions: []operations.RepairSession{
			{ID: "377ceb10-ffd0-11f1-afa6-75514f51b809", State: "REPAIRING", LastActivity: 3, Coordinator: "127.0.0.1:7000", Participants: []string{"127.0.0.2:7000"}},
		}},
	})
	const told, progress = "[1970-01-01 00:00:01,500] all is well\n", "\n" + `repairprogress {"id":7,"lines":0}`
	for _, v := range []struct{ line, out, asked, errs string }{
		{"repair", told, `repair {}` + progress, ""},
		{"repair -full -pr -j 2 ks t u", told, `repair {"keyspace":"ks","tables":["t","u"],"primary_range":true,"job_threads":2,"full":true}` + progress, ""},
		{"repair -st 1 -et 5 -seq ks", told, `repair {"keyspace":"ks","start_token":"1","end_token":"5","parallelism":"sequential"}` + progress, ""},
		{"repair -dc a -dc b -dcpar --force -os --skip-paxos", told, `repair {"data_centers":["a","b"],"parallelism":"dc_parallel","force":true}` + progress, ""},
		{"repair -hosts 127.0.0.1 -hosts 127.0.0.2 -prv -iuk -local", told,
			`repair {"hosts":["127.0.0.1","127.0.0.2"],"local_dc":true,"preview":true,"ignore_unreplicated":true}` + progress, ""},
		{"repair -j x", `nodetool: job_threads: can not convert "x" to a int`, "", ""},
		{"repair -vd --pull -paxos-only", told, `repair {"validate":true,"pull":true,"paxos_only":true}` + progress, ""},
		{"repair --trace", "", "", "--trace is not supported"},
		{"repair_admin", "id                                   | state     | last activity | coordinator     | participants  \n" +
			"377ceb10-ffd0-11f1-afa6-75514f51b809 | REPAIRING | 3 (s)         | /127.0.0.1:7000 | 127.0.0.2:7000\n", "repairs {}", ""},
		{"autorepairstatus", "Automatic repair is running\n" +
			"keyspace | ranges | within   | oldest repair    | due              | now              \n" +
			"a        | 1      | 10m0s    | 1970-01-01 00:00 | 1970-01-12 13:30 | repairing (1,5]  \n" +
			"ks       | 2      | 120h0m0s | never            | 1970-01-02 01:00 | a replica is down\n", "autorepairstatus {}", ""},
		{"pauseautorepair", "", "pauseautorepair {}", ""},
		{"resumeautorepair", "", "resumeautorepair {}", ""},
		{"repair_admin cancel", "nodetool: Required option '-s' is missing", "", ""},
		{"repair_admin cancel -s x", "nodetool: Invalid UUID string: x", "", ""},
		{"repair_admin cancel -s 377ceb10-ffd0-11f1-afa6-75514f51b809", "", `cancelrepair {"session":"377ceb10-ffd0-11f1-afa6-75514f51b809"}`, ""},
		{"repair_admin summarize-pending system_traces", "keyspace      | table    | total                            \n" +
			"system_traces | sessions | 0 bytes (0 sstables / 0 sessions)\n", `repairsummary {"keyspace":"system_traces"}`, ""},
		{"repair_admin summarize-repaired", "keyspace      | table    | min_repaired | max_repaired\n" +
			"system_traces | sessions | 0            | 7           \n", "repairsummary {}", ""},
		{"getstreamthroughput -d", "Current stream throughput: 201.326592 Mb/s\n", `getstreamthroughput {"inter_dc":false,"entire_sstables":false}`, ""},
		{"getstreamthroughput", "", `getstreamthroughput {"inter_dc":false,"entire_sstables":false}`, "Use the -d flag"},
		{"getinterdcstreamthroughput -e", "Current entire SSTable inter-datacenter stream throughput: 24.0 MiB/s\n",
			`getstreamthroughput {"inter_dc":true,"entire_sstables":true}`, ""},
		{"setinterdcstreamthroughput 8", "", `setstreamthroughput {"inter_dc":true,"entire_sstables":false,"bytes_per_second":1000000}`, ""},
		{"repair_admin list --all", "", "", "system_distributed.parent_repair_history has the repairs that have ended"},
		{"repair_admin cleanup -f", "", "", "holds no SSTables"},
		{"repair_admin nonsense", "nodetool: Found unexpected parameters: [nonsense]", "", ""},
	} {
		n.asked = nil
		code, out, errs := n.run(strings.Fields(v.line)...)
		out, _, _ = strings.Cut(out, "\nSee 'nodetool help'")
		failed := v.errs != "" || strings.HasPrefix(v.out, "nodetool:")
		if asked := strings.Join(n.asked, "\n"); out != v.out || asked != v.asked || !strings.Contains(errs, v.errs) || failed != (code != 0) {
			t.Errorf("%s: exit code %d, %q, asked %q, errors %q", v.line, code, out, asked, errs)
		}
	}
}

// TestNamesWithSpaces checks that only commas separate the names in a list.
func TestNamesWithSpaces(t *testing.T) {
	p, err := parse(repairOptions, []string{"-dc", "US East", "-dc", "EU West, b,"})
	if err != nil {
		t.Fatal(err)
	}
	if got := p.list("-dc"); !slices.Equal(got, []string{"US East", "EU West", "b"}) {
		t.Errorf("the data centers are %q", got)
	}
}
