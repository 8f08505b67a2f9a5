package backup

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
)

const networkTopology = "org.apache.cassandra.locator.NetworkTopologyStrategy"

// missingSchema compares the backup's keyspace k with "have", the cluster's keyspace of the same name. If the cluster has no such
// keyspace, "have" is nil. The result is the schema changes that create whatever the cluster lacks. An existing table keeps its options,
// indexes and views, but its columns must fit the restored rows.
func (r *restorer) missingSchema(k, have *schema.Keyspace) (changes []schema.Change, err error) {
	if have == nil {
		replication, err := r.replication(k)
		if err != nil {
			return nil, err
		}
		changes, have = append(changes, &schema.PutKeyspace{Name: k.Name, DurableWrites: k.DurableWrites, Replication: replication}), &schema.Keyspace{}
	}
	for _, name := range k.TypeNames() {
		if c := (&schema.PutType{Type: k.Types[name]}); have.Types[name] == nil {
			changes = append(changes, c)
		} else if !sameChange(c, &schema.PutType{Type: have.Types[name]}) {
			return nil, fmt.Errorf("type %s.%s exists, and differs from the one in the backup", k.Name, name)
		}
	}
	for _, t := range baseTables(k) {
		old := have.Tables.At(t.Name)
		if old == nil {
			changes = append(changes, &schema.PutTable{Table: t})
		} else if err := checkColumns(t, old); err != nil {
			return nil, fmt.Errorf("table %s.%s exists, and %w", k.Name, t.Name, err)
		}
		for _, v := range t.Views {
			switch {
			case have.Tables.At(v.Name) != nil:
			case old == nil || sameChange(&schema.PutTable{Table: t}, &schema.PutTable{Table: old}):
				changes = append(changes, &schema.PutTable{Table: v})
			default:
				r.Report.printf("Warning: view %s.%s is not created, because its table exists with another definition", k.Name, v.Name)
			}
		}
		for _, x := range t.Indexes {
			if old != nil && old.Index(x.Name) == nil {
				r.Report.printf("Warning: index %s.%s is not created, because its table exists without it", k.Name, x.Name)
			}
		}
	}
	for _, f := range k.FunctionsInOrder() {
		if old := have.Function(f.Name, f.Args); old == nil {
			changes = append(changes, &schema.PutFunction{Function: f})
		} else if !f.Equal(old) {
			r.Report.printf("Warning: function %s.%s exists with another definition, which it keeps", k.Name, f.Signature())
		}
	}
	for _, n := range k.NoteChanges() {
		if have.Notes[n.Of] == (schema.Note{}) {
			changes = append(changes, n)
		}
	}
	return changes, nil
}

func sameChange(a, b schema.Change) bool {
	return slices.Equal(schema.AppendChange(nil, a), schema.AppendChange(nil, b))
}

// baseTables returns the tables of a keyspace without its views, ordered by name.
func baseTables(k *schema.Keyspace) (out []*schema.Table) {
	for _, name := range k.TableNames() {
		if t := k.Tables.At(name); t.View == nil {
			out = append(out, t)
		}
	}
	return out
}

// checkColumns returns an error if the rows of the backup's table t do not fit the columns of the existing table.
func checkColumns(t, into *schema.Table) error {
	if into.View != nil || len(t.PartitionKey) != len(into.PartitionKey) || len(t.Clustering) != len(into.Clustering) {
		return errors.New("has another primary key")
	}
	for _, c := range t.AllColumns() {
		switch o := into.ByName[c.Name]; {
		case o == nil:
			return fmt.Errorf("has no column %s", c.Name)
		case o.Kind != c.Kind || o.Position != c.Position || o.Desc != c.Desc || o.Type.String() != c.Type.String():
			return fmt.Errorf("its column %s differs from the one in the backup", c.Name)
		case o.Type.HasOwnOrder() != c.Type.HasOwnOrder():
			return fmt.Errorf("its column %s sorts otherwise than in the backup: drop the table, and the restore creates it", c.Name)
		case c.Mask != nil && o.Mask == nil:
			return fmt.Errorf("its column %s is not masked as in the backup", c.Name)
		case o.DroppedAt > c.DroppedAt:
			return fmt.Errorf("its column %s was dropped after the backup, which would hide the restored values", c.Name)
		}
	}
	return nil
}

// replication returns the replication of a keyspace that the restore creates.
func (r *restorer) replication(k *schema.Keyspace) (map[string]string, error) {
	m := k.Replication
	if len(r.Replication) > 0 {
		m = map[string]string{"class": networkTopology}
		for dc, n := range r.Replication {
			m[dc] = strconv.Itoa(n)
		}
	}
	nodes := map[string]int{}
	for _, x := range r.cluster.layout().Nodes {
		if m["class"] == networkTopology {
			nodes[x.DC]++
		} else {
			nodes["replication_factor"]++
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m)) {
		switch factor, _ := strconv.Atoi(m[name]); {
		case factor <= nodes[name]:
		case nodes[name] == 0:
			return nil, fmt.Errorf("keyspace %s has replicas in data center %s, but the cluster has only %s: give --replication DC=N, or create the keyspace first",
				k.Name, name, strings.Join(slices.Sorted(maps.Keys(nodes)), ", "))
		default:
			r.Report.printf("Warning: keyspace %s wants %d replicas (%s) on %d nodes; lower that with ALTER KEYSPACE", k.Name, factor, name, nodes[name])
		}
	}
	return m, nil
}
