package repairpart

import (
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// plan decides which ranges of a keyspace a command repairs, and with which replicas.
type plan struct {
	cluster interface {
		Alive(x *ring.Node) bool
		ParseRange(start, end string) (token.Range, error)
		RangeText(r token.Range) string
	}
	self  *ring.Node
	newID func() schema.UUID
	o     *operations.RepairOptions
	ks    string

	ranges []token.Range
	// passedOver counts the ranges that --force leaves out, because all their other replicas are down.
	passedOver int
}

// This method chooses the token ranges that the command repairs, and stores them in c.ranges. The result "local" is a different list: it
// holds all ranges that this node replicates. Source: StorageService.getPrimaryRanges, RepairCoordinator.
func (c *plan) own(t *ring.Topology, p *ring.Placement) (local []token.Range, err error) {
	for _, r := range t.Ranges() {
		replicas := p.Replicas(r.End)
		if c.o.LocalDC && c.o.PrimaryRange {
			replicas = slices.DeleteFunc(slices.Clone(replicas), func(x *ring.Node) bool { return x.DC != c.self.DC })
		}
		at := slices.IndexFunc(replicas, func(x *ring.Node) bool { return x.ID == c.self.ID })
		if at >= 0 {
			local = append(local, r.Range)
		}
		if at == 0 || at > 0 && !c.o.PrimaryRange {
			c.ranges = append(c.ranges, r.Range)
		}
	}
	if c.o.Start == "" {
		return local, nil
	}
	r, err := c.cluster.ParseRange(c.o.Start, c.o.End)
	c.ranges = []token.Range{r}
	return local, err
}

// contains reports whether range x contains all of range y.
func contains(x, y token.Range) bool {
	return x.Contains(y.End) && (x.Start == y.Start || x.Contains(y.Start)) && (x.End == y.End || !y.Contains(x.End))
}

// This method filters the given replicas, and returns the ones that take part in the repair.
func (c *plan) among(replicas []*ring.Node) ([]*ring.Node, error) {
	return c.living(c.chosen(replicas))
}

// This method filters the given replicas, and returns the ones that the repair's options select.
func (c *plan) chosen(replicas []*ring.Node) (out []*ring.Node) {
	return sliceutil.Filter(replicas, func(x *ring.Node) bool {
		return (len(c.o.DataCenters) == 0 || slices.Contains(c.o.DataCenters, x.DC)) &&
			(len(c.o.Hosts) == 0 || slices.ContainsFunc(c.o.Hosts, func(h string) bool { return ringview.IsNamed(x, h) }))
	})
}

// This method filters the given nodes, and returns the ones that are up. A node that is down causes an error, unless the repair runs with
// --force.
func (c *plan) living(nodes []*ring.Node) (out []*ring.Node, err error) {
	for _, x := range nodes {
		switch {
		case c.cluster.Alive(x):
			out = append(out, x)
		case !c.o.Force:
			return nil, operations.Failed("Endpoint not alive: /%v", x.Internode)
		}
	}
	return out, nil
}

// repairSession groups the ranges that have the same replicas.
type repairSession struct {
	id schema.UUID
	// nodes are the other replicas that take part. This node is not in the list.
	nodes  []*ring.Node
	ranges []token.Range
	// This flag is set if the session does not make all replicas equal, as in a preview or when some replicas are left out. Such a session
	// is not recorded as a repair.
	partial bool
}

// This method groups the command's ranges into sessions, by their replicas. Source: RepairCoordinator.getNeighborsAndRanges,
// ActiveRepairService.getNeighbors.
func (c *plan) sessions(p *ring.Placement, local []token.Range) ([]*repairSession, error) {
	if len(c.o.Hosts) > 0 && !isAmong(c.self, c.o.Hosts) {
		return nil, operations.Failed("The current host must be part of the repair")
	}
	var out []*repairSession
	for _, r := range c.ranges {
		in := slices.IndexFunc(local, func(x token.Range) bool { return contains(x, r) })
		if in < 0 {
			if i := slices.IndexFunc(local, func(x token.Range) bool { return x.Contains(r.End) || r.Contains(x.End) }); i >= 0 {
				return nil, operations.Failed("Requested range %s intersects a local range (%s) but is not fully contained in one; this would lead to "+
					"imprecise repair. keyspace: %s", c.cluster.RangeText(r), c.cluster.RangeText(local[i]), c.ks)
			}
			return nil, operations.Failed("Nothing to repair for %s in %s - aborting", c.cluster.RangeText(r), c.ks)
		}
		chosen := c.chosen(p.Replicas(r.End))
		if len(chosen) == 1 {
			if c.o.IgnoreUnreplicated {
				continue
			}
			return nil, operations.Failed("Nothing to repair for %s in %s - aborting", c.cluster.RangeText(r), c.ks)
		}
		nodes, err := c.living(chosen)
		if err != nil {
			return nil, err
		}
		nodes = slices.DeleteFunc(nodes, func(x *ring.Node) bool { return x.ID == c.self.ID })
		if len(nodes) == 0 { // all others are down, and --force skips them
			c.passedOver++
			continue
		}
		i := slices.IndexFunc(out, func(s *repairSession) bool { return slices.Equal(s.nodes, nodes) })
		if i < 0 {
			i, out = len(out), append(out, &repairSession{id: c.newID(), nodes: nodes})
		}
		out[i].ranges = append(out[i].ranges, r)
		out[i].partial = out[i].partial || len(nodes)+1 < len(p.Replicas(r.End)) || c.o.Force || c.o.Preview || c.o.Pull || c.o.PaxosOnly
	}
	return out, nil
}

// isAmong reports whether one of the hosts is this node.
func isAmong(self *ring.Node, hosts []string) bool {
	return slices.ContainsFunc(hosts, func(h string) bool { return ringview.IsNamed(self, h) })
}
