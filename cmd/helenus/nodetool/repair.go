package nodetool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/progressbar"
)

var repairOptions = []option{
	{names: []string{"-dc", "--in-dc"}, value: "specific_dc", help: "Use -dc to repair specific datacenters"},
	{names: []string{"-dcpar", "--dc-parallel"}, help: "Use -dcpar to repair data centers in parallel"},
	{names: []string{"-et", "--end-token"}, value: "end_token", help: "Use -et to specify a token at which repair range ends (inclusive)"},
	{names: []string{"-force", "--force"}, help: "Use -force to filter out down endpoints"},
	{names: []string{"-full", "--full"}, help: "Compare all data, not only the unrepaired"},
	{names: []string{"-hosts", "--in-hosts"}, value: "specific_host", help: "Use -hosts to repair specific hosts"},
	{names: []string{"-iuk", "--ignore-unreplicated-keyspaces"}, help: "Pass over keyspaces which are not replicated, otherwise the repair will fail"},
	{names: []string{"-j", "--job-threads"}, value: "job_threads", help: "Number of tables to repair at a time (default: 1, max: 4)"},
	{names: []string{"-local", "--in-local-dc"}, help: "Use -local to only repair against nodes in the same datacenter"},
	{names: []string{"-os", "--optimise-streams"}},
	{names: []string{"-paxos-only", "--paxos-only"}, help: "Only finish undecided conditional writes"},
	{names: []string{"-pl", "--pull"}, help: "Only copy from the other of two --in-hosts to this one"},
	{names: []string{"-pr", "--partitioner-range"}, help: "Use -pr to repair only the first range returned by the partitioner"},
	{names: []string{"-prv", "--preview"}, help: "Determine the amount of data to be sent, but don't actually perform repair"},
	{names: []string{"-seq", "--sequential"}, help: "Use -seq to ask one replica after the other"},
	{names: []string{"-skip-paxos", "--skip-paxos"}},
	{names: []string{"-st", "--start-token"}, value: "start_token", help: "Use -st to specify a token at which the repair range starts (exclusive)"},
	{names: []string{"-tr", "--trace"}, help: "Refused"},
	{names: []string{"-vd", "--validate"}, help: "Check that all replicas have the repaired data, and change nothing"},
}

// repair begins a repair and prints its progress until it ends. Source: org.apache.cassandra.tools.RepairRunner.
func repair(ctx context.Context, c *call) error {
	if c.has("-tr") {
		return errors.New("--trace is not supported: the node's log tells what was compared and sent")
	}
	o := operations.RepairOptions{
		PrimaryRange: c.has("-pr"), Start: c.value("-st"), End: c.value("-et"), DataCenters: c.list("-dc"), Hosts: c.list("-hosts"), LocalDC: c.has("-local"),
		Preview: c.has("-prv"), Force: c.has("-force"), IgnoreUnreplicated: c.has("-iuk"),
		Full: c.has("-full"), Validate: c.has("-vd"), Pull: c.has("-pl"), PaxosOnly: c.has("-paxos-only"),
	}
	if c.has("-dc") && len(o.DataCenters) == 0 || c.has("-hosts") && len(o.Hosts) == 0 || o.LocalDC && c.has("-dc") {
		c.caution(admin.Warned{Warning: "an empty -dc or -hosts has no effect, and neither has -dc beside -local"})
	}
	switch {
	case c.has("-seq"):
		o.Parallelism = "sequential"
	case c.has("-dcpar"):
		o.Parallelism = "dc_parallel"
	}
	if c.has("-j") {
		var err error
		if o.JobThreads, err = strconv.Atoi(c.value("-j")); err != nil || o.JobThreads < 1 {
			return wrongUse("job_threads: can not convert %q to a int", c.value("-j"))
		}
	}
	if len(c.params) > 0 {
		o.Keyspace, o.Tables = c.params[0], c.params[1:]
	}
	plain := *c
	plain.json = false
	started, _, err := ask(ctx, &plain, admin.RepairVerb, o)
	if err != nil {
		return err
	}
	bar := progressbar.New(c.out, func(n int64) string { return fmt.Sprintf("%.1f tables", float64(n)/partsOfTable) })
	defer bar.Close()
	c.out = bar
	var all operations.RepairProgress
	for !all.Ended {
		p, _, err := ask(ctx, &plain, admin.RepairProgressVerb, admin.RepairArguments{ID: started.ID, Lines: len(all.Lines)})
		if err != nil {
			return err
		}
		all.Lines, all.Ended, all.Error = append(all.Lines, p.Lines...), p.Ended, p.Error
		bar.Set(int64(p.Done*partsOfTable), int64(p.Total*partsOfTable))
		for _, l := range p.Lines {
			if !c.json {
				c.tellAt(l.At, l.Text)
			}
		}
	}
	if c.json {
		if err := c.print(all); err != nil {
			return err
		}
	}
	if all.Error != "" {
		return errors.New(all.Error)
	}
	return nil
}

// partsOfTable is the number of steps that the progress bar of a repair counts for each table.
const partsOfTable = 1e6

// tellAt prints a line of text with a timestamp in front. The time is given in Unix milliseconds.
func (c *call) tellAt(at int64, text string) {
	c.printf("[%s] %s\n", time.UnixMilli(at).Format("2006-01-02 15:04:05,000"), text)
}

var repairAdminOptions = []option{
	{names: []string{"-s", "--session"}, value: "session", help: "The session to cancel"},
	{names: []string{"-a", "--all"}, help: "Refused"},
	{names: []string{"-f", "--force"}, help: "Refused"},
	{names: []string{"-v", "--verbose"}, help: "Refused"},
	{names: []string{"-st", "--start-token"}, value: "start_token", help: "Refused"},
	{names: []string{"-et", "--end-token"}, value: "end_token", help: "Refused"},
}

var uuidShape = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
})

// repairAdmin lists the repairs that the node leads, or cancels one. Source: org.apache.cassandra.tools.nodetool.RepairAdmin.
func repairAdmin(ctx context.Context, c *call) error {
	what := strings.Join(c.params, " ")
	summary := len(c.params) > 0 && (c.params[0] == "summarize-pending" || c.params[0] == "summarize-repaired")
	switch {
	case summary, what == "", what == "list", what == "cancel":
	case what == "cleanup":
		return errors.New("repair_admin cleanup is not needed: a repair that has failed holds no SSTables")
	default:
		return wrongUse("Found unexpected parameters: [%s]", strings.Join(c.params, ", "))
	}
	switch {
	case what == "cancel" && c.has("-s") && !uuidShape().MatchString(c.value("-s")):
		return wrongUse("Invalid UUID string: %s", c.value("-s"))
	case c.has("-a"):
		return errors.New("repair_admin list --all is not supported: system_distributed.parent_repair_history has the repairs that have ended")
	case c.has("-f"), c.has("-v"), c.has("-st"), c.has("-et"):
		return errors.New("repair_admin " + what + " has no options but --session")
	case summary:
		return repairSummary(ctx, c)
	}
	if what == "cancel" {
		if !c.has("-s") {
			return wrongUse("Required option '-s' is missing")
		}
		return act(ctx, c, admin.CancelRepairVerb, admin.CancelArguments{Session: c.value("-s")})
	}
	r, done, err := ask(ctx, c, admin.RepairsVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	if len(r.Sessions) == 0 {
		c.printf("no sessions\n")
		return nil
	}
	t := columns{}
	t.add("id", "| state", "| last activity", "| coordinator", "| participants")
	for _, s := range r.Sessions {
		t.add(s.ID, "| "+s.State, "| "+strconv.FormatInt(s.LastActivity, 10)+" (s)", "| /"+s.Coordinator, "| "+strings.Join(s.Participants, ","))
	}
	t.print(c)
	return nil
}

// autoRepairStatus prints the schedule of repairs, a line for each keyspace.
func autoRepairStatus(ctx context.Context, c *call) error {
	s, done, err := ask(ctx, c, admin.AutoRepairStatusVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	c.printf("Automatic repair is %s\n", s.State)
	if len(s.Parts) == 0 {
		return nil
	}
	type line struct {
		keyspace string
		every    int64
	}
	lines := map[line][]operations.ScheduledRepair{}
	for _, p := range s.Parts {
		lines[line{p.Keyspace, p.Every}] = append(lines[line{p.Keyspace, p.Every}], p)
	}
	t := columns{}
	t.add("keyspace", "| ranges", "| within", "| oldest repair", "| due", "| now")
	order := func(a, b line) int { return cmp.Or(cmp.Compare(a.keyspace, b.keyspace), cmp.Compare(a.every, b.every)) }
	for _, l := range slices.SortedFunc(maps.Keys(lines), order) {
		// The slice "parts" holds the keyspace's token ranges. The range whose repair is most urgent comes first.
		name, parts := l.keyspace, lines[l]
		oldest, now := parts[0].Last, "waiting"
		for _, p := range parts {
			oldest = min(oldest, p.Last)
			switch {
			case p.Running:
				now = "repairing (" + p.Start + "," + p.End + "]"
			case p.Failure != "" && now == "waiting":
				now = p.Failure
			}
		}
		last := "never"
		if oldest > 0 {
			last = minute(oldest)
		}
		t.add(name, "| "+strconv.Itoa(len(parts)), "| "+(time.Duration(parts[0].Every)*time.Second).String(), "| "+last, "| "+minute(parts[0].Due), "| "+now)
	}
	t.print(c)
	printObstacles(c, s.Parts)
	return nil
}

// minute formats a time in Unix milliseconds to the minute.
func minute(ms int64) string { return time.UnixMilli(ms).Format("2006-01-02 15:04") }

func repairSummary(ctx context.Context, c *call) error {
	var names operations.Names
	if len(c.params) > 1 {
		names.Keyspace, names.Tables = c.params[1], c.params[2:]
	}
	r, done, err := ask(ctx, c, admin.RepairSummaryVerb, names)
	if err != nil || done {
		return err
	}
	var repaired, pending columns
	repaired.add("keyspace", "| table", "| min_repaired", "| max_repaired")
	pending.add("keyspace", "| table", "| total")
	for _, s := range r.Tables {
		repaired.add(s.Keyspace, "| "+s.Table, fmt.Sprint("| ", s.Oldest), fmt.Sprint("| ", s.Newest))
		pending.add(s.Keyspace, "| "+s.Table, fmt.Sprintf("| %s (%d sstables / %d sessions)", size(s.PendingBytes), s.PendingSSTables, s.Sessions))
	}
	if c.params[0] == "summarize-pending" {
		pending.print(c)
	} else {
		repaired.print(c)
	}
	return nil
}

// printObstacles names the ranges whose repairs must wait, with one line for each keyspace and reason.
func printObstacles(c *call, parts []operations.ScheduledRepair) {
	ranges := map[string][]string{}
	for _, p := range parts {
		if p.Obstacle != "" {
			head := fmt.Sprintf("These ranges of %s wait, because %s", p.Keyspace, p.Obstacle)
			ranges[head] = append(ranges[head], "("+p.Start+","+p.End+"]")
		}
	}
	for _, head := range slices.Sorted(maps.Keys(ranges)) {
		slices.Sort(ranges[head])
		c.printf("%s: %s\n", head, strings.Join(slices.Compact(ranges[head]), " "))
	}
}
