package access

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
)

// networks is a lookup table from an address to its CIDR groups. It is immutable.
type networks struct {
	groups map[netip.Prefix][]string
	// lengths lists the prefix lengths that occur in the CIDR groups, in ascending order.
	lengths []int
}

func (m *Manager) readNetworks(ctx context.Context, _ string) (*networks, error) {
	began := time.Now()
	groups, err := m.CIDRGroups(ctx)
	if err != nil {
		return nil, err
	}
	n := &networks{groups: map[netip.Prefix][]string{}}
	for name, prefixes := range groups {
		for _, p := range prefixes {
			n.groups[p], n.lengths = append(n.groups[p], name), append(n.lengths, p.Bits())
		}
	}
	slices.Sort(n.lengths)
	n.lengths = slices.Compact(n.lengths)
	m.cidr.reloads.Add(int64(time.Since(began)))
	return n, nil
}

// GroupsOf finds the longest prefix that contains the address, and returns the CIDR groups that have this prefix. The caller must not
// change the result.
func (m *Manager) GroupsOf(ctx context.Context, a netip.Addr) ([]string, error) {
	n, err := m.networks.get(ctx, "")
	if err != nil {
		return nil, err
	}
	for _, bits := range slices.Backward(n.lengths) {
		if p, err := a.Unmap().Prefix(bits); err == nil && n.groups[p] != nil {
			return n.groups[p], nil
		}
	}
	return nil, nil
}

// ReloadCIDRGroups makes this node see the changes that were made on other nodes.
func (m *Manager) ReloadCIDRGroups(ctx context.Context) error {
	_, err := m.networks.reload(ctx, "")
	return err
}

// CIDRGroups reads all CIDR groups. It skips entries that are not valid network prefixes. Such entries can only come from a direct write
// to the table.
func (m *Manager) CIDRGroups(ctx context.Context) (map[string][]netip.Prefix, error) {
	rows, err := m.own.ask(ctx, "SELECT cidr_group, cidrs FROM system_auth.cidr_groups")
	groups := map[string][]netip.Prefix{}
	for _, r := range rows {
		tuples, err := types.Texts(r[1])
		if err != nil {
			return nil, err
		}
		var prefixes []netip.Prefix
		for _, t := range tuples {
			a, ok := netip.AddrFromSlice(planner.FieldAt([]byte(t), 0))
			if bits := planner.FieldAt([]byte(t), 1); ok && len(bits) == 2 {
				if p, err := a.Prefix(int(binary.BigEndian.Uint16(bits))); err == nil {
					prefixes = append(prefixes, p)
				}
			}
		}
		groups[string(r[0])] = prefixes
	}
	return groups, err
}

// SetCIDRGroup creates or replaces a CIDR group.
func (m *Manager) SetCIDRGroup(ctx context.Context, name string, cidrs []string) error {
	set := types.AppendCount(nil, len(cidrs))
	for _, text := range cidrs {
		p, _ := netip.ParsePrefix(text)
		if p.Addr().Is4In6() {
			p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
		}
		if !p.IsValid() {
			return fmt.Errorf("%s is not a valid CIDR String", text)
		}
		set = types.AppendElement(set, types.AppendField(types.AppendField(nil, p.Masked().Addr().AsSlice()), []byte{0, byte(p.Bits())}))
	}
	defer m.networks.invalidate()
	_, err := m.own.ask(ctx, "UPDATE system_auth.cidr_groups SET cidrs = ? WHERE cidr_group = ?", set, []byte(name))
	return err
}

// DropCIDRGroup removes a CIDR group. Roles that are restricted to the group can then no longer connect from its addresses.
func (m *Manager) DropCIDRGroup(ctx context.Context, name string) error {
	groups, err := m.CIDRGroups(ctx)
	if _, ok := groups[name]; !ok {
		return cmp.Or(err, fmt.Errorf("CIDR group '%s' doesn't exists", name))
	}
	defer m.networks.invalidate()
	_, err = m.own.ask(ctx, "DELETE FROM system_auth.cidr_groups WHERE cidr_group = ?", []byte(name))
	return err
}

// addressText prints an address as Java does.
func addressText(a netip.Addr) string { return string(types.TInet.AppendText(nil, a.AsSlice())) }

// PrefixText prints a prefix as Cassandra does.
func PrefixText(p netip.Prefix) string { return fmt.Sprint(addressText(p.Addr()), "/", p.Bits()) }
