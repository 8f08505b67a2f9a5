package nodetool

import (
	"context"
	"strconv"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

func netStats(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.NetStatsVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	c.printf("Mode: %s\n", r.Mode)
	c.printStreams(r.Streams)
	c.printf("Read Repair Statistics:\nAttempted: %d\nMismatch (Blocking): %d\nMismatch (Background): %d\n",
		r.Repairs.Attempted, r.Repairs.Blocking, r.Repairs.Background)
	c.printf("%-25s%10s%10s%15s%10s\n", "Pool Name", "Active", "Pending", "Completed", "Dropped")
	for _, m := range r.Messages {
		c.printf("%-25s%10s%10d%15d%10d\n", m.Kind+" messages", "n/a", m.Pending, m.Completed, m.Dropped)
	}
	return nil
}

func poolStats(ctx context.Context, c *call) error {
	plain := *c
	plain.json = false
	r, _, err := ask(ctx, &plain, admin.TPStatsVerb, admin.Nothing{})
	if err != nil {
		return err
	}
	if c.json {
		return c.print(poolsJSON(&r))
	}
	count := func(n int64) string { return strconv.FormatInt(n, 10) }
	var pools, verbs columns
	pools.add("Pool Name", "Active", "Pending", "Completed", "Blocked", "All time blocked")
	for _, p := range r.Pools {
		pools.add(p.Name, count(p.Active), count(p.Pending), count(p.Completed), count(p.Blocked), count(p.BlockedAllTime))
	}
	pools.print(c)
	c.printf("\nLatencies waiting in queue (micros) per dropped message types\n")
	verbs.add("Message type", "Dropped    ", "50%     ", "95%     ", "99%     ", "Max") // the blanks make the columns as wide as in Cassandra
	for _, v := range r.Verbs {
		verbs.add(v.Verb, count(v.Dropped), double(v.Waited[0]), double(v.Waited[2]), double(v.Waited[4]), double(v.Waited[6]))
	}
	verbs.print(c)
	return nil
}

// poolsJSON is what tpstats prints as JSON, with Cassandra's names. Source: org.apache.cassandra.tools.nodetool.stats.TpStatsHolder.
func poolsJSON(r *operations.PoolStats) any {
	pools, dropped, waits := map[string]any{}, map[string]int64{}, map[string]operations.Percentiles{}
	for _, p := range r.Pools {
		pools[p.Name] = map[string]int64{
			"ActiveTasks": p.Active, "PendingTasks": p.Pending, "CompletedTasks": p.Completed, "CurrentlyBlockedTasks": p.Blocked,
			"TotalBlockedTasks": p.BlockedAllTime,
		}
	}
	for _, v := range r.Verbs {
		dropped[v.Verb], waits[v.Verb] = v.Dropped, v.Waited
	}
	return map[string]any{"ThreadPools": pools, "DroppedMessage": dropped, "WaitLatencies": waits}
}

func proxyHistograms(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.ProxyHistogramsVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	kinds := []*operations.Percentiles{r.Read, r.Write, r.Range, r.CASRead, r.CASWrite, r.ViewWrite}
	c.printf("proxy histograms\n%-10s%19s%19s%19s%19s%19s%19s\n", "Percentile", "Read Latency", "Write Latency", "Range Latency", "CAS Read Latency",
		"CAS Write Latency", "View Write Latency")
	c.printf("%-10s", "")
	for range kinds {
		c.printf("%19s", "(micros)")
	}
	for i, name := range percentiles {
		c.printf("\n%-10s", name)
		for _, p := range kinds {
			if p == nil {
				p = new(operations.Percentiles)
			}
			c.printf("%19s", decimals(p[i], 2))
		}
	}
	c.printf("\n\n")
	return nil
}

// percentiles are the names of the lines of histograms.
var percentiles = []string{"50%", "75%", "95%", "98%", "99%", "Min", "Max"}
