package nodetool

import (
	"context"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
)

func throttleHints(ctx context.Context, c *call) error {
	if len(c.params) == 0 {
		return wrongUse("Required parameters are missing: throttle_in_kb")
	}
	kib, err := strconv.ParseInt(c.params[0], 10, 64)
	if err != nil {
		return wrongUse("throttle_in_kb: can not convert %q to a Integer", c.params[0])
	}
	return act(ctx, c, admin.SetHintedHandoffThrottleKBVerb, admin.HintThrottle{KiB: kib})
}

// keepHintsFor returns the implementation of enablehintsfordc or disablehintsfordc.
func keepHintsFor(verb admin.Verb[admin.DataCenter, admin.Nothing]) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		if len(c.params) != 1 {
			return wrongUse("%s requires exactly one data center", verb.Name)
		}
		return act(ctx, c, verb, admin.DataCenter{Name: c.params[0]})
	}
}

func hintWindow(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.GetMaxHintWindowVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	c.printf("Current max hint window: %d ms\n", r.MS)
	return nil
}

func setHintWindow(ctx context.Context, c *call) error {
	if len(c.params) == 0 {
		return wrongUse("Required parameters are missing: max_hint_window")
	}
	ms, err := strconv.ParseInt(c.params[0], 10, 64)
	if err != nil {
		return wrongUse("max_hint_window: can not convert %q to a Integer", c.params[0])
	}
	if ms < 0 {
		return wrongUse("Invalid duration: value must be non-negative")
	}
	return act(ctx, c, admin.SetMaxHintWindowVerb, admin.HintWindow{MS: ms})
}

func truncateHints(ctx context.Context, c *call) error {
	a := admin.AddressArguments{}
	if n := len(c.params); n > 0 {
		a.Address = c.params[n-1] // like Cassandra, use the last one
	}
	return act(ctx, c, admin.TruncateHintsVerb, a)
}

func pendingHints(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.ListPendingHintsVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	if len(r.Hosts) == 0 {
		c.printf("This node does not have any pending hints\n")
		return nil
	}
	at := func(ms int64) string { return time.UnixMilli(ms).Format("2006-01-02 15:04:05,000") }
	var t columns
	t.add("Host ID", "Address", "Rack", "DC", "Status", "Total files", "Newest", "Oldest")
	for _, h := range r.Hosts {
		t.add(h.HostID, c.address(h.Address, h.Port), h.Rack, h.DataCenter, h.Status, strconv.Itoa(h.Files), at(h.Newest), at(h.Oldest))
	}
	t.print(c)
	return nil
}
