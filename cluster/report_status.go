package cluster

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Status implements admin.Ringer. Source: StorageService.effectiveOwnership.
func (rep *reporter) Status(keyspace string) (admin.Status, error) {
	s := rep.state.Load()
	out := admin.Status{Waits: rep.waits(), Clocks: rep.clocks.clockWarnings(), Namesakes: rep.namesakes()}
	if keyspace == "" {
		if keyspace = rep.keyspaceForOwnership(); keyspace == "" {
			out.Note = "Non-system keyspaces don't have the same replication settings, effective ownership information is meaningless"
		}
	}
	if rep.opened.Load() != nil {
		out.Owed = rep.members.debts.Describe()
	}
	var shares map[*ring.Node]float64
	if p := s.placements.Of(keyspace); p != nil && p.Strategy.Kind == ring.Local {
		out.Note = "Ownership values for keyspaces with LocalStrategy are meaningless"
	} else if p != nil {
		out.Effective = true
		shares = p.Shares(rep.opts.Partitioner)
	}
	for _, x := range s.topology.Nodes() {
		at := s.meta.Shown(x).Internode
		out.Members = append(out.Members, admin.Member{
			Address: at.Addr().String(), Port: int(at.Port()), HostID: uuidText(x.ID), DataCenter: x.DC, Rack: x.Rack,
			Up: rep.alive(x), State: stateOf(s.meta, x.ID), Load: rep.gossiper.loadOf(x), Tokens: tokenCount(s.meta, x), Owns: shares[x],
		})
	}
	slices.SortFunc(out.Members, func(a, b admin.Member) int { return compareAddresses(a.Address, b.Address) })
	return out, nil
}

// namesakes describes each seed or caller that belongs to another cluster of the same name.
func (rep *reporter) namesakes() []string {
	return sliceutil.Append(nil, rep.meta.Namesakes(), metadata.Namesake.String)
}

// compareAddresses compares two textual IP addresses numerically.
func compareAddresses(a, b string) int {
	x, _ := netip.ParseAddr(a)
	y, _ := netip.ParseAddr(b)
	return x.Compare(y)
}

// keyspaceForOwnership returns a keyspace that can stand for all user keyspaces when ownership is computed. It returns "" if the user
// keyspaces differ in their replication. Source: Schema.getUserKeyspaces.
func (rep *reporter) keyspaceForOwnership() string {
	first, text := "", ""
	keyspaces := rep.Schema().Keyspaces
	for _, name := range slices.Sorted(keyspaces.Keys()) {
		ks := keyspaces.At(name)
		if ks.Virtual || schema.IsSystem(name) {
			continue
		}
		switch t := fmt.Sprint(ks.Replication); {
		case first == "":
			first, text = name, t
		case t != text:
			return ""
		}
	}
	return cmp.Or(first, "system_traces")
}
