package remote

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// The kinds of columns, as system_schema names them.
const (
	PartitionKey = "partition_key"
	Clustering   = "clustering"
	Static       = "static"
)

// Column is a column of a table or view. Type is its CQL text.
type Column struct {
	Name, Kind, Type string
	position         int32
}

// IsKey reports whether c is part of the primary key.
func (c Column) IsKey() bool { return c.Kind == PartitionKey || c.Kind == Clustering }

// Names reads one column of a schema table, such as table_name of system_schema.tables, and returns the sorted values. If a keyspace is
// given, only the rows that describe that keyspace are read. Virtual keyspaces are included if the server has them.
func (s *Session) Names(ctx context.Context, column, table, keyspace string) (names []string) {
	for _, schema := range []string{"system_schema", "system_virtual_schema"} {
		text, values := "SELECT "+column+" FROM "+schema+"."+table, []string(nil)
		if keyspace != "" {
			text, values = text+" WHERE keyspace_name = ?", []string{keyspace}
		}
		// An error is ignored, because not every table exists in both system_schema and system_virtual_schema.
		rows, _ := s.Lookup(ctx, text, values...)
		names = sliceutil.Append(names, rows, func(row [][]byte) string { return string(row[0]) })
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Columns returns the columns of a table or view: the primary key in its order, then the others by name.
func (s *Session) Columns(ctx context.Context, keyspace, table string) (columns []Column, err error) {
	const query = "SELECT column_name, kind, type, position FROM %s.columns WHERE keyspace_name = ? AND table_name = ?"
	rows, err := s.Lookup(ctx, fmt.Sprintf(query, "system_schema"), keyspace, table)
	if err != nil {
		return nil, s.Explain(err)
	}
	if len(rows) == 0 {
		rows, _ = s.Lookup(ctx, fmt.Sprintf(query, "system_virtual_schema"), keyspace, table) // older servers have no virtual tables, so an error is ignored
	}
	if len(rows) == 0 && keyspace != "" && len(s.Names(ctx, "keyspace_name", "keyspaces", keyspace)) == 0 {
		//lint:ignore ST1005 The shell prints this text to the user as it is.
		return nil, fmt.Errorf("Keyspace %s not found.", display.Quote(keyspace))
	}
	if len(rows) == 0 {
		return nil, fmt.Errorf("Column family %s not found", table)
	}
	for _, row := range rows {
		c := Column{Name: string(row[0]), Kind: string(row[1]), Type: string(row[2])}
		if len(row[3]) == 4 {
			c.position = types.Int32(row[3])
		}
		if c.Type != "empty" { // the hidden column of a compact table
			columns = append(columns, c)
		}
	}
	if slices.ContainsFunc(columns, func(c Column) bool { return c.Kind == Static }) && s.isCompact(ctx, keyspace, table) {
		// A compact table without clustering columns stores its declared columns as static columns. Drop its two hidden columns.
		columns = slices.DeleteFunc(columns, func(c Column) bool { return c.Kind != PartitionKey && c.Kind != Static })
	}
	rank := func(c Column) int { return slices.Index([]string{Clustering, PartitionKey}, c.Kind) }
	slices.SortStableFunc(columns, func(a, b Column) int { return cmp.Or(rank(b)-rank(a), cmp.Compare(a.position, b.position)) })
	return columns, nil
}

// isCompact reports whether a table has COMPACT STORAGE and no compound key.
func (s *Session) isCompact(ctx context.Context, keyspace, table string) bool {
	rows, _ := s.Lookup(ctx, "SELECT flags FROM system_schema.tables WHERE keyspace_name = ? AND table_name = ?", keyspace, table) // a view has no row
	if len(rows) == 0 {
		return false
	}
	flags, err := types.Texts(rows[0][0])
	return err == nil && !slices.Contains(flags, "compound")
}

// AwaitSchema waits up to ten seconds until the other nodes have this node's schema, and reports whether they do. The wait is needed
// because Cassandra answers a schema change before all nodes have it. After one second, AwaitSchema stops waiting for nodes that cannot be
// reached. A server in this process is Helenus, which has waited for the other nodes itself.
func (s *Session) AwaitSchema(ctx context.Context) bool {
	if s.Target.Connect != nil {
		return true
	}
	for began := time.Now(); time.Since(began) < 10*time.Second; {
		behind := s.behind(ctx)
		if len(behind) == 0 || time.Since(began) > time.Second && !slices.ContainsFunc(behind, s.listens) || backoff.Sleep(ctx, 50*time.Millisecond) != nil {
			return true
		}
	}
	return false
}

// This method returns the addresses of the peers whose schema version differs from this node's. It returns nil if the server does not
// report its peers.
func (s *Session) behind(ctx context.Context) (nodes []net.IP) {
	peers, _ := s.Lookup(ctx, "SELECT schema_version, rpc_address FROM system.peers")
	if len(peers) == 0 {
		return nil
	}
	local, _ := s.Lookup(ctx, "SELECT schema_version FROM system.local WHERE key = 'local'")
	for _, peer := range peers {
		if len(local) > 0 && peer[0] != nil && !bytes.Equal(peer[0], local[0][0]) {
			nodes = append(nodes, peer[1])
		}
	}
	return nodes
}

func (s *Session) listens(node net.IP) bool {
	c, err := net.DialTimeout("tcp", net.JoinHostPort(node.String(), s.Target.Port), time.Second)
	if err == nil {
		_ = c.Close()
	}
	return err == nil
}
