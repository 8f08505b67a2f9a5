package nodetool

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
)

var profileLoadVerb = verb{
	summary: "Sample and print the most active partitions", params: "[<keyspace> <table>] [<duration in ms>]", run: profileLoad,
	options: []option{
		{names: []string{"-a"}, value: "samplers", help: "Samplers, separated by commas (default: all of " + strings.Join(admin.Samplers, ", ") + ")"},
		{names: []string{"-i", "--interval"}, value: "interval", help: "Sample again after this many milliseconds, and write the results to the node's log"},
		{names: []string{"-k"}, value: "topCount", help: "Number of partitions to list (default: 10)"},
		{names: []string{"-l", "--list"}, help: "List the scheduled samplings"},
		{names: []string{"-s"}, value: "capacity", help: "Partitions that a sampler keeps; more are more exact (default: 256)"},
		{names: []string{"-t", "--stop"}, help: "Stop the scheduled samplings of a table, or all"},
	},
}

// sampleHeads[i] holds the title and the column names of the table that is printed for admin.Samplers[i].
var sampleHeads = [][]string{
	{"Frequency of reads by partition", "Table", "Partition", "Count", "+/-"},
	{"Frequency of writes by partition", "Table", "Partition", "Count", "+/-"},
	{"Longest read query times", "Query", "Microseconds"},
	{"Partitions read with the most rows", "Table", "Partition", "Rows"},
	{"Partitions read with the most tombstones", "Table", "Partition", "Tombstones"},
	{"Partitions read with the most sstables", "Table", "Partition", "SSTables"},
	{"Max mutation size by partition", "Table", "Partition", "Bytes"},
	{"Frequency of CAS contention by partition", "Table", "Partition", "Count", "+/-"},
}

// integers parses parameters as Java's Integer.parseInt does.
func integers(texts ...string) ([]int, error) {
	out := make([]int, len(texts))
	for i, text := range texts {
		n, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return nil, wrongUse("For input string: %q", text)
		}
		out[i] = int(n)
	}
	return out, nil
}

func (c *call) sampling() (a admin.Sampling, err error) {
	p, duration := c.params, "10000"
	if len(p) > 3 {
		return a, wrongUse("expected [<keyspace> <table>] [<duration>]")
	}
	if len(p) >= 2 {
		a.Keyspace, a.Table, p = strings.Trim(p[0], "*"), strings.Trim(p[1], "*"), p[2:]
	}
	if len(p) == 1 {
		duration = p[0]
	}
	n, err := integers(duration, cmp.Or(c.value("-i"), "0"), cmp.Or(c.value("-k"), "10"), cmp.Or(c.value("-s"), "256"))
	if err != nil {
		return a, err
	}
	a.Duration, a.Interval, a.Top, a.Capacity, a.Samplers = int64(n[0]), int64(n[1]), n[2], n[3], admin.Samplers
	if c.has("-a") {
		a.Samplers = strings.Split(c.value("-a"), ",")
	}
	return a, nil
}

func profileLoad(ctx context.Context, c *call) error {
	a, err := c.sampling()
	switch {
	case err != nil:
		return err
	case c.has("-t"):
		return act(ctx, c, admin.StopSamplingVerb, a)
	case c.has("-l"):
		return show(ctx, c, admin.ListSamplingVerb, admin.Nothing{}, func(r admin.Samplings) {
			var t columns
			t.add("KEYSPACE", "TABLE")
			for _, s := range r.Scheduled {
				t.add(cmp.Or(s.Keyspace, "*"), cmp.Or(s.Table, "*"))
			}
			t.print(c)
		})
	}
	return show(ctx, c, admin.ProfileLoadVerb, a, func(r admin.Samples) {
		for i, name := range admin.Samplers {
			if samples, ok := r[name]; ok {
				c.printSamples(sampleHeads[i][0], sampleHeads[i][1:], samples)
			}
		}
	})
}

func (c *call) printSamples(title string, head []string, samples []admin.Sample) {
	const indent = "  "
	c.printf("%s:\n", title)
	if len(samples) == 0 {
		c.printf("   Nothing recorded during sampling period...\n\n")
		return
	}
	var t columns
	t.add(append([]string{indent}, head...)...)
	for _, s := range samples {
		cells := []string{s.Table, Printable(s.Value), strconv.FormatInt(s.Count, 10), strconv.FormatInt(s.Error, 10)}
		if head[0] != "Table" {
			cells = cells[1:]
		}
		t.add(append([]string{indent}, cells[:len(head)]...)...)
	}
	t.print(c)
	c.printf("\n")
}
