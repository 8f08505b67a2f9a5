package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// A table without files looks the same whether it is empty or its files are lost. So each node reports which SSTables each table had at
// the moment of the snapshot. A backup, its verification and its restore are all checked against that inventory.

// errLacking is wrapped by the error for a snapshot or a backup that does not have all its tables or SSTables.
var errLacking = errors.New("is incomplete")

// This method adds to the manifest the SSTables that one node has for the given tables. Keyspace and table names are taken from the schema
// and not from the folders. On a disk that ignores case, a folder may keep the upper and lower case of a dropped keyspace that had the
// same name.
func (m *Manifest) add(host schema.UUID, list operations.SSTables, tables []*schema.Table) {
	byID := map[schema.UUID]*schema.Table{}
	for _, t := range tables {
		byID[t.ID] = t
	}
	m.Inventory[host] = sliceutil.Filter(list.Tables, func(c operations.TableContent) bool { return byID[c.TableID] != nil })
	for _, x := range list.SSTables {
		if t := byID[x.TableID]; t != nil {
			x.Keyspace, x.Table = t.Keyspace, t.Name
			// A fingerprint identifies the content of an SSTable, and backups share SSTables with equal fingerprints. If an SSTable has no
			// fingerprint, use the backup's id instead, so that no other backup shares the SSTable.
			x.Fingerprint = cmp.Or(x.Fingerprint, m.ID)
			m.SSTables = append(m.SSTables, SSTable{SSTable: x, Host: host})
		}
	}
}

// tables returns the tables whose rows the backup has.
func (m *Manifest) tables() (all []*schema.Table, err error) {
	s, err := decodeSchema(m.Schema)
	if err != nil {
		return nil, err
	}
	for _, name := range m.Keyspaces {
		k := s.Keyspaces.At(name)
		if k == nil {
			return nil, fmt.Errorf("the manifest has no schema of keyspace %s", name)
		}
		all = append(all, baseTables(k)...)
	}
	return all, nil
}

// account checks the manifest for consistency. Each SSTable must belong to one of the backup's tables, and each table must have the
// SSTables that the nodes reported in m.Inventory. Backups by older versions of Helenus have no inventory, and skip the second check.
func (m *Manifest) account() error {
	tables, err := m.tables()
	if err != nil {
		return err
	}
	type place struct{ host, table schema.UUID }
	known, have, want := map[schema.UUID]bool{}, map[place][]string{}, map[place][]string{}
	for _, t := range tables {
		known[t.ID] = true
	}
	for i := range m.SSTables {
		x := &m.SSTables[i]
		if _, member := m.Spans[x.Host]; !known[x.TableID] || !member {
			return fmt.Errorf("backup %s %w: %s belongs to none of its tables or nodes", m.Name, errDamaged, x.folder())
		}
		have[place{x.Host, x.TableID}] = append(have[place{x.Host, x.TableID}], x.Name)
	}
	if m.Inventory == nil {
		return nil
	}
	for host, list := range m.Inventory {
		for _, c := range list {
			want[place{host, c.TableID}] = c.SSTables
		}
	}
	for host := range m.Spans {
		for _, t := range tables {
			at := place{host, t.ID}
			if names, told := want[at]; !told {
				return fmt.Errorf("backup %s %w: the snapshot of node %s lacks table %s.%s", m.Name, errLacking, host, t.Keyspace, t.Name)
			} else if !slices.Equal(sortedSet(names), sortedSet(have[at])) {
				return fmt.Errorf("backup %s %w: table %s.%s had the SSTables %v on node %s, and the backup has %v", m.Name, errLacking,
					t.Keyspace, t.Name, names, host, have[at])
			}
		}
	}
	return nil
}
