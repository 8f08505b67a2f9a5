package foreign

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/vfs"
)

// CheckCoverage returns an error if the folders lack a whole table of one of the keyspaces, or a quorum of the replicas of a range, unless
// "partial" accepts that. The warnings say which other acknowledged writes the folders may lack.
func (c *Cluster) CheckCoverage(keyspaces []string, partial bool) (warnings []string, err error) {
	if lacked := c.outsideSnapshot(keyspaces); len(lacked) > 0 && !partial {
		return nil, fmt.Errorf("the snapshot %s lacks %s. Take a snapshot of all keyspaces, or give helenus migrate --keyspace. "+
			"To go on without those rows, give --partial", c.snapshot, strings.Join(lacked, ", "))
	}
	return c.checkRanges(keyspaces, partial)
}

// outsideSnapshot returns the tables of some keyspaces of which no node has the snapshot. Even an empty table has a folder for it.
func (c *Cluster) outsideSnapshot(keyspaces []string) (lacked []string) {
	if c.snapshot == "" {
		return nil
	}
	has := map[schema.UUID]bool{}
	for _, f := range c.Tables {
		has[f.ID] = true
	}
	if slices.Contains(keyspaces, AuthKeyspace) && !has[schema.TableID(AuthKeyspace, "roles")] {
		lacked = append(lacked, "the roles")
	}
	for _, change := range c.Changes {
		if put, ok := change.(*schema.PutTable); ok && slices.Contains(keyspaces, put.Table.Keyspace) && !has[put.Table.ID] {
			lacked = append(lacked, put.Table.Keyspace+"."+put.Table.Name)
		}
	}
	return lacked
}

// checkRanges compares the folders with the ring that they describe.
func (c *Cluster) checkRanges(keyspaces []string, partial bool) (warnings []string, err error) {
	missing := c.Missing()
	for _, n := range c.Nodes {
		if n.Self == nil {
			warnings = append(warnings, fmt.Sprintf("%s has no tokens in system.local. All its rows are taken, and whether the folders cover the ring is not known", n.Dir))
		}
	}
	if len(missing) == 0 {
		return warnings, nil
	}
	// A folder without tokens may be that of a missing node.
	partial = partial || len(warnings) >= len(missing)
	names := sliceutil.Map(missing, func(n *ring.Node) string { return n.Internode.Addr().String() })
	slices.Sort(names)
	uncovered := "the folders do not cover the ring: those of " + strings.Join(names, ", ") + " are missing"
	warnings = append(warnings, uncovered)
	var holes []string
	isMissing := func(n *ring.Node) bool { return slices.Contains(missing, n) }
	nodes := c.members(missing)
	topology := ring.New(nodes)
	for _, name := range keyspaces {
		strategy, err := ring.ParseStrategy(c.Replication[name])
		if err != nil || !c.hasTables(name) {
			continue
		}
		spans, none, most, some := ring.NewPlacement(topology, strategy, nodes[len(nodes)-1]).Spans(), 0, 0, 0
		for _, s := range spans {
			switch absent := sliceutil.Count(s.Replicas, isMissing); {
			case absent == 0:
			case absent == len(s.Replicas):
				none++
			case lacksQuorum(s.Replicas, isMissing, strategy.Kind == ring.NetworkTopology):
				most++
			default:
				some++
			}
		}
		if none > 0 {
			holes = append(holes, fmt.Sprintf("keyspace %s has no replica for %d of %d ranges: their rows are missing", name, none, len(spans)))
		}
		if most > 0 {
			holes = append(holes, fmt.Sprintf("keyspace %s lacks a quorum of replicas for %d of %d ranges: writes at QUORUM or LOCAL_QUORUM may be missing", name, most, len(spans)))
		}
		if some > 0 {
			warnings = append(warnings, fmt.Sprintf("keyspace %s lacks a replica for %d of %d ranges: writes that only those replicas have are missing", name, some, len(spans)))
		}
	}
	if len(holes) > 0 && !partial {
		return nil, fmt.Errorf("%s\n  %s\nGive helenus migrate the folders of all nodes. To go on without those rows, give --partial", uncovered, strings.Join(holes, "\n  "))
	}
	return append(warnings, holes...), nil
}

// members returns the missing nodes, followed by the nodes whose folders name their tokens.
func (c *Cluster) members(missing []*ring.Node) []*ring.Node {
	nodes := slices.Clone(missing)
	for _, n := range c.Nodes {
		if n.Self != nil {
			nodes = append(nodes, n.Self)
		}
	}
	return nodes
}

// lacksQuorum reports whether the missing replicas of a range could have acknowledged a write by themselves. With "local", the quorum of one
// data center is enough for that.
func lacksQuorum(replicas []*ring.Node, isMissing func(*ring.Node) bool, local bool) bool {
	return slices.ContainsFunc(replicas, func(x *ring.Node) bool {
		group := sliceutil.Filter(replicas, func(n *ring.Node) bool { return !local || n.DC == x.DC })
		return sliceutil.Count(group, isMissing) > len(group)/2
	})
}

func (f *Data) hasTables(keyspace string) bool {
	return keyspace == AuthKeyspace || slices.ContainsFunc(f.Changes, func(c schema.Change) bool {
		put, ok := c.(*schema.PutTable)
		return ok && put.Table.Keyspace == keyspace
	})
}

// defaultRole is the name and the password of the role that Cassandra and ScyllaDB create by themselves.
const defaultRole = "cassandra"

// CheckNoRoles is for an import whose operator has neither asked for the roles nor declined them. It returns an error if somebody has
// created a role, or has changed the password of the default one.
func (f *Data) CheckNoRoles(ctx context.Context, fsys vfs.FS) error {
	roles, err := readTable(ctx, fsys, f.Tables, AuthKeyspace, "roles", "role")
	if err == nil && slices.ContainsFunc(roles, func(r schema.Record) bool {
		return string(r["role"]) != defaultRole || !auth.IsHashOf(string(r["salted_hash"]), defaultRole)
	}) {
		err = errors.New("the folders have roles or passwords of their own")
	}
	if err != nil {
		return fmt.Errorf("%w. Give --roles to take them with their permissions, or --no-roles", err)
	}
	return nil
}
