package loader

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// survey holds what the load of a data folder must know about the target cluster.
type survey struct {
	// tables holds the id of each table, by KEYSPACE.TABLE.
	tables map[string]schema.UUID
	hosts  []schema.UUID
	// grace holds gc_grace_seconds of each table.
	grace map[schema.UUID]time.Duration
	// truncated holds the end of the millisecond in which each table was last truncated, in microseconds.
	truncated map[schema.UUID]int64
}

// surveyCluster asks each node of o.Nodes, because a node knows only of the truncations since it has joined.
func surveyCluster(ctx context.Context, o *Options) (*survey, error) {
	v := &survey{tables: map[string]schema.UUID{}, grace: map[schema.UUID]time.Duration{}, truncated: map[schema.UUID]int64{}}
	for _, address := range o.Nodes {
		if err := v.ask(ctx, address, o.Client); err != nil {
			return nil, err
		}
	}
	return v, nil
}

// ask adds the answers of one node.
func (v *survey) ask(ctx context.Context, address string, o client.Options) error {
	s, err := openSession(ctx, []string{address}, 0, o)
	if err != nil {
		return err
	}
	defer s.Close()
	// The first column of each query is a UUID.
	each := func(query string, more int, visit func(schema.UUID, [][]byte)) error {
		res, err := s.run(query, nil, row.NoTimestamp, true)
		for _, r := range res.Rows {
			if len(r) == 1+more && len(r[0]) == len(schema.UUID{}) {
				visit(schema.UUID(r[0]), r[1:])
			}
		}
		return err
	}
	return errors.Join(
		each("SELECT id, keyspace_name, table_name, gc_grace_seconds FROM system_schema.tables", 3, func(id schema.UUID, r [][]byte) {
			if v.tables[string(r[0])+"."+string(r[1])] = id; len(r[2]) == 4 {
				v.grace[id] = time.Duration(binary.BigEndian.Uint32(r[2])) * time.Second
			}
		}),
		each("SELECT host_id FROM system.peers_v2", 0, func(id schema.UUID, _ [][]byte) { v.hosts = append(v.hosts, id) }),
		each("SELECT host_id, truncated_at FROM system.local", 1, func(id schema.UUID, r [][]byte) {
			v.hosts = append(v.hosts, id)
			v.addTruncations(r[0])
		}))
}

// addTruncations decodes system.local.truncated_at. That map has a count of 4 bytes, and then entries of a fixed size: a length, the
// table's id, a length, a commit log position of 12 bytes, and the time in milliseconds.
func (v *survey) addTruncations(value []byte) {
	const length, idEnd, timeAt, size = 4, 20, 36, 44
	for entry := range slices.Chunk(value[min(length, len(value)):], size) {
		if len(entry) == size {
			id := schema.UUID(entry[length:idEnd])
			v.truncated[id] = max(v.truncated[id], int64(binary.BigEndian.Uint64(entry[timeAt:]))*1000+999)
		}
	}
}
