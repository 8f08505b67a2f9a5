package system

import (
	"context"
	"runtime"
	"strconv"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/statements"

	"github.com/helenusdb/helenus/cql/types"
)

// Activity supplies the rows of the tables that describe the node's data and its current work.
type Activity interface {
	TableFigures() []TableFigures
	Snapshots() []operations.Snapshot
	AttachedIndexes() []AttachedIndex
	Queries() []Query
	Statements(context.Context) []statements.Judged
	Log() []LogLine
	Access() Access
}

// TableFigures holds the figures of one table for virtual tables such as system_views.disk_usage and rows_per_read. Sizes are in bytes.
type TableFigures struct {
	Keyspace, Table                string
	Disk, MaxPartition, MaxSSTable int64
	// MaxDuration is the longest span of timestamps in one SSTable, in milliseconds.
	MaxDuration      int64
	Rows, Tombstones PerRead
}

// PerRead summarizes how many rows or tombstones each read has scanned. Count is the number of reads.
type PerRead struct {
	Count         int64
	Max, P50, P99 float64
}

// Query is a row of system_views.queries.
type Query struct {
	ID, Task string
	Micros   int64
}

// LogLine is a row of system_views.system_logs.
type LogLine struct {
	At                     int64 // Unix milliseconds
	Level, Logger, Message string
}

func perTable(of func(*TableFigures) record) func(Source, func(record)) {
	return func(s Source, yield func(record)) {
		for _, t := range s.TableFigures() {
			r := of(&t)
			r["keyspace_name"], r["table_name"] = text(t.Keyspace), text(t.Table)
			yield(r)
		}
	}
}

// mebibytes returns a record with a size in MiB, rounded up.
func mebibytes(bytes int64) record { return record{"mebibytes": long((bytes + 1<<20 - 1) >> 20)} }

func (p PerRead) record() record {
	return record{"count": long(p.Count), "max": double(p.Max), "p50th": double(p.P50), "p99th": double(p.P99)}
}

func snapshots(s Source, yield func(record)) {
	for _, x := range s.Snapshots() {
		r := record{
			"name": text(x.Tag), "keyspace_name": text(x.Keyspace), "table_name": text(x.Table), "created_at": long(x.Created),
			"ephemeral": types.AppendBool(nil, false), "size_on_disk": long(x.Size), "true_size": long(x.True),
		}
		if x.Expires != 0 {
			r["expires_at"] = long(x.Expires)
		}
		yield(r)
	}
}

// queries yields the rows of system_views.queries. The queued time is always 0, because requests do not wait for a thread.
func queries(s Source, yield func(record)) {
	for _, q := range s.Queries() {
		yield(record{"thread_id": text(q.ID), "queued_micros": long(0), "running_micros": long(q.Micros), "task": text(q.Task)})
	}
}

func systemLogs(s Source, yield func(record)) {
	order := map[int64]int32{}
	for _, l := range s.Log() {
		yield(record{
			"timestamp": long(l.At), "order_in_millisecond": integer(order[l.At]), "level": text(l.Level), "logger": text(l.Logger), "message": text(l.Message),
		})
		order[l.At]++
	}
}

func systemProperties(_ Source, yield func(record)) {
	for name, value := range map[string]string{
		"os.name": runtime.GOOS, "os.arch": runtime.GOARCH, "go.version": runtime.Version(),
		"cassandra.available_processors": strconv.Itoa(runtime.GOMAXPROCS(0)),
	} {
		yield(record{"name": text(name), "value": text(value)})
	}
}
