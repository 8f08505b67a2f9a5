package repairpart

import (
	"cmp"
	"context"
	"encoding/binary"
	"log/slog"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// The repair history is written to system_distributed for operators and their tools. Source:
// org.apache.cassandra.schema.SystemDistributedKeyspace.

// writeStart records in parent_repair_history that a repair command has begun.
func (c *repairCommand) writeStart(ctx context.Context) {
	names := sliceutil.Map(c.tables, func(t *schema.Table) string { return t.Name })
	c.rs.writeHistory(ctx, c.rs.historyRow("parent_repair_history", [][]byte{c.id[:]}, nil, map[string]any{
		"keyspace_name": c.ks, "columnfamily_names": names, "requested_ranges": c.texts(c.ranges), "started_at": c.started, "options": map[string]string{
			"parallelism": cmp.Or(c.o.Parallelism, "parallel"), "primaryRange": strconv.FormatBool(c.o.PrimaryRange), "incremental": strconv.FormatBool(!c.o.Full),
			"jobThreads": strconv.Itoa(c.o.JobThreads), "dataCenters": strings.Join(c.o.DataCenters, ","), "hosts": strings.Join(c.o.Hosts, ","),
			"sub_range_repair": strconv.FormatBool(c.o.Start != ""), "trace": "false", "pullRepair": strconv.FormatBool(c.o.Pull), "forceRepair": strconv.FormatBool(c.o.Force),
			"previewKind": "NONE", "optimiseStreams": "true", "repairPaxos": strconv.FormatBool(c.o.PaxosOnly), "paxosOnly": strconv.FormatBool(c.o.PaxosOnly),
		},
	}))
}

// writeEnd records in parent_repair_history how a repair command has ended.
func (c *repairCommand) writeEnd(ctx context.Context, err error) {
	columns := map[string]any{"finished_at": time.Now()}
	if err == nil {
		columns["successful_ranges"] = c.texts(c.ranges)
	} else {
		columns["exception_message"], columns["exception_stacktrace"] = err.Error(), err.Error()
	}
	c.rs.writeHistory(ctx, c.rs.historyRow("parent_repair_history", [][]byte{c.id[:]}, nil, columns))
}

// jobHistory writes the outcomes of repair jobs to the table repair_history. It writes in the background, so that no job waits for a
// distant node. If several jobs end while a write is in flight, the next write records them all.
type jobHistory struct {
	c       *repairCommand
	writing sync.WaitGroup

	mu   sync.Mutex // guards the rest
	rows []request.Mutation
	busy bool
}

// writeJobs records in repair_history that some repair jobs have started. As in Cassandra, a session has one row per table, and that row
// shows only the session's last range.
func (c *repairCommand) writeJobs(ctx context.Context, jobs []*repairJob) *jobHistory {
	if c.o.Preview {
		return &jobHistory{c: c}
	}
	var rows []request.Mutation
	for _, j := range jobs {
		var addresses []netip.Addr
		var names []string
		for _, x := range j.session.nodes {
			addresses, names = append(addresses, x.Internode.Addr()), append(names, x.Internode.String())
		}
		last := j.session.ranges[len(j.session.ranges)-1]
		rows = append(rows, c.jobRow(j, map[string]any{
			"parent_id": c.id[:], "range_begin": c.rs.opts.Partitioner.Format(last.Start), "range_end": c.rs.opts.Partitioner.Format(last.End),
			"coordinator": c.rs.opts.Self.Internode.Addr(), "coordinator_port": int32(c.rs.opts.Self.Internode.Port()),
			"participants": addresses, "participants_v2": names,
			"status": "STARTED", "started_at": time.Now(),
		}))
	}
	c.rs.writeHistory(ctx, rows...)
	return &jobHistory{c: c}
}

func (c *repairCommand) jobRow(j *repairJob, columns map[string]any) request.Mutation {
	return c.rs.historyRow("repair_history", [][]byte{[]byte(j.table.Keyspace), []byte(j.table.Name)}, [][]byte{j.session.id[:]}, columns)
}

// end records the end of a job.
func (h *jobHistory) end(j *repairJob, err error) {
	if h.c.o.Preview {
		return
	}
	columns := map[string]any{"status": "SUCCESS", "finished_at": time.Now()}
	if err != nil {
		columns["status"], columns["exception_message"], columns["exception_stacktrace"] = "FAILED", err.Error(), err.Error()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.rows = append(h.rows, h.c.jobRow(j, columns)); !h.busy {
		h.busy = true
		h.writing.Go(h.write)
	}
}

func (h *jobHistory) write() {
	for {
		h.mu.Lock()
		rows := h.rows
		h.rows, h.busy = nil, len(rows) > 0
		h.mu.Unlock()
		if len(rows) == 0 {
			return
		}
		h.c.rs.writeHistory(h.c.rs.opts.Life, rows...)
	}
}

// close records that the unfinished jobs have failed with err, and waits until all history rows are written.
func (h *jobHistory) close(jobs []*repairJob, err error) {
	for _, j := range jobs {
		if j.open > 0 {
			h.end(j, err)
		}
	}
	h.writing.Wait()
}

// historyRow returns a row of a table of system_distributed.
func (rs *Service) historyRow(table string, key, clustering [][]byte, columns map[string]any) request.Mutation {
	t := rs.opts.Cluster.Schema().Table("system_distributed", table)
	return rs.rowOf(t, key, clustering, columns, t.Options.DefaultTTL)
}

// historyRows is the largest number of history rows in one write. A write of this size stays far below the size limit of a mutation.
const historyRows = 1024

// writeHistory writes rows to the keyspace system_distributed at consistency level ONE. As in Cassandra, a failure is only logged.
func (rs *Service) writeHistory(ctx context.Context, rows ...request.Mutation) {
	for some := range slices.Chunk(rows, historyRows) {
		if err := rs.opts.Proxy.Write(ctx, some, cql.WriteSimple, cql.One); err != nil && ctx.Err() == nil {
			rs.opts.Log.Warn("The history of repairs cannot be written", slog.Any("reason", err))
		}
	}
}

// rowOf builds the mutation for one row. It supports only the column types of the repair history. ttl is in seconds; 0
// means no expiry.
func (rs *Service) rowOf(t *schema.Table, key, clustering [][]byte, columns map[string]any, ttl int32) request.Mutation {
	joined := key[0]
	if len(key) > 1 {
		joined = request.JoinKey(key)
	}
	var b request.Builder
	b.Reset(t, joined, rs.opts.Partitioner.Token(joined))
	b.Row(clustering)
	at, expiry := rs.opts.Clock.Timestamp(), row.NoLocal
	if ttl > 0 {
		expiry = at/1e6 + int64(ttl)
	}
	b.Liveness(row.Liveness{Timestamp: at, TTL: ttl, Expiry: expiry})
	for name, value := range columns {
		cell := func(path, v []byte) {
			b.Cell(row.Cell{Column: t.ByName[name].ID, Path: path, Value: v, Timestamp: at, TTL: ttl, Local: expiry})
		}
		switch v := value.(type) {
		case string:
			cell(nil, []byte(v))
		case []byte:
			cell(nil, v)
		case int32:
			cell(nil, binary.BigEndian.AppendUint32(nil, uint32(v)))
		case time.Time:
			cell(nil, binary.BigEndian.AppendUint64(nil, uint64(v.UnixMilli())))
		case netip.Addr:
			cell(nil, v.AsSlice())
		case []string:
			for _, x := range v {
				cell([]byte(x), []byte{})
			}
		case [][]byte:
			for _, x := range v {
				cell(x, []byte{})
			}
		case []netip.Addr:
			for _, x := range v {
				cell(x.AsSlice(), []byte{})
			}
		case map[string]string:
			for k, x := range v {
				cell([]byte(k), []byte(x))
			}
		}
	}
	return b.Mutation()
}
