package nodetool

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
)

var topQueriesVerb = verb{summary: "List the costliest statements of the cluster, with advice", run: topQueries, options: []option{
	{names: []string{"--since"}, value: "time", help: "Use the history from this time on: an age such as 8h or 3d, or a local time such as '2026-03-01 03:00'"},
	{names: []string{"--until"}, value: "time", help: "The end of the range that --since begins (default: now)"},
	{names: []string{"-k", "--top"}, value: "count", help: "The number of statements, or 0 for all (default: 20)"},
}}

// pastTime returns the value of an option in Unix milliseconds, or 0 if the option is not given.
func pastTime(c *call, option string) (int64, error) {
	text := c.value(option)
	if !c.has(option) {
		return 0, nil
	}
	if age, err := parseAge(text); err == nil && age >= 0 {
		return max(time.Now().Add(-age).UnixMilli(), 1), nil
	}
	for _, layout := range []string{time.RFC3339, time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if at, err := time.ParseInLocation(layout, text, time.Local); err == nil {
			return max(at.UnixMilli(), 1), nil
		}
	}
	return 0, wrongUse("%s takes an age such as 8h or 3d, or a time such as '2026-03-01 03:00'", option)
}

// parseAge is time.ParseDuration, which also takes a leading number of days, as in 3d or 1d12h.
func parseAge(text string) (time.Duration, error) {
	days, rest, ok := strings.Cut(text, "d")
	if !ok {
		return time.ParseDuration(text)
	}
	n, err := strconv.ParseFloat(days, 64)
	if err != nil {
		return 0, err
	}
	return time.ParseDuration(fmt.Sprintf("%fh%s", 24*n, rest))
}

func topQueries(ctx context.Context, c *call) error {
	top, err := strconv.Atoi(cmp.Or(c.value("-k"), "20"))
	if err != nil {
		return wrongUse("--top takes a number")
	}
	from, badFrom := pastTime(c, "--since")
	to, badTo := pastTime(c, "--until")
	if err := cmp.Or(badFrom, badTo); err != nil {
		return err
	}
	return show(ctx, c, admin.TopQueriesVerb, admin.QuerySelection{From: from, To: to, Top: top}, func(r admin.TopQueries) {
		var t columns
		t.add("#", "Total(ms)", "Calls", "Errors", "p50(ms)", "p99(ms)", "Returned", "Read", "Tombstones", "Disk", "Keyspace", "Role", "Statement")
		ms := func(micros int64) string { return fmt.Sprintf("%.2f", float64(micros)/1000) }
		for i, s := range r.Statements {
			t.add(fmt.Sprint(i+1), fmt.Sprint(s.Micros/1000), fmt.Sprint(s.Calls), fmt.Sprint(s.Errors), ms(s.P50), ms(s.P99),
				fmt.Sprint(s.RowsReturned), fmt.Sprint(s.RowsRead), fmt.Sprint(s.Tombstones), fmt.Sprint(s.DiskReads),
				cmp.Or(s.Keyspace, "-"), Printable(cmp.Or(s.Role, "-")), Printable(s.Short()))
		}
		t.print(c)
		for i, s := range r.Statements {
			for _, a := range s.Advice {
				if c.printf("\n#%d %s: %s\n   %s\n", i+1, a.Problem, a.Evidence, a.Fix); a.Command != "" {
					c.printf("   %s\n", Printable(a.Command))
				}
			}
		}
		for _, s := range r.Failing {
			c.printf("\nAlso failing, with %d errors in %d calls: %s\n", s.Errors, s.Calls, Printable(s.Short()))
		}
		for _, n := range r.Missing {
			c.printf("\nFigures of node %s are missing: %s\n", n.Address, n.Silence)
		}
	})
}
