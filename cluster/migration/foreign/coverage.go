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

// CheckCoverage compares the folders with the ring that they describe. It returns an error if some range of one of the keyspaces has no
// replica among the folders, unless "partial" accepts that. The warnings say which other acknowledged writes the folders may lack.
func (c *Cluster) CheckCoverage(keyspaces []string, partial bool) (warnings []string, err error) {
	missing := c.Missing()
	nodes := slices.Clone(missing)
	for _, n := range c.Nodes {
		if n.Self == nil {
			warnings = append(warnings, fmt.Sprintf("%s has no tokens in system.local. All its rows are taken, and whether the folders cover the ring is not known", n.Dir))
		} else {
			nodes = append(nodes, n.Self)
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
	topology := ring.New(nodes)
	for _, name := range keyspaces {
		strategy, err := ring.ParseStrategy(c.Replication[name])
		if err != nil || !c.hasTables(name) {
			continue
		}
		spans, none, some := ring.NewPlacement(topology, strategy, nodes[len(nodes)-1]).Spans(), 0, 0
		for _, s := range spans {
			switch absent := sliceutil.Count(s.Replicas, func(n *ring.Node) bool { return slices.Contains(missing, n) }); {
			case absent == 0:
			case absent == len(s.Replicas):
				none++
			default:
				some++
			}
		}
		if none > 0 {
			holes = append(holes, fmt.Sprintf("keyspace %s has no replica for %d of %d ranges: their rows are missing", name, none, len(spans)))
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
