package compaction

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// ErrStopped is wrapped by the error of a task that was stopped. An operator, a major compaction, or the end of the process can stop a
// task. Source: org.apache.cassandra.db.compaction.CompactionInterruptedException.
var ErrStopped = errors.New("the compaction was stopped")

// Job is a running task.
type Job struct {
	id     string
	kind   Kind
	store  Store
	tables []string
	// capacity is the lowest Crowding.Capacity before a task that serves only the free space has replaced its inputs. It is 0 for other tasks.
	capacity int64
	// started is the time at which the job started.
	started time.Time
	// These fields count bytes of input SSTables on disk. The field "total" is the input of the current step, and "completed" is the part
	// of that input that is already processed. The field "past" is the input of the finished steps, and "planned" is the input of all
	// steps.
	total, completed, past, planned atomic.Int64
	// The list "outputs" has the ids of the SSTables that the job has written. These SSTables stay claimed until the job ends. The list
	// "removed" has the ids of the SSTables that the job has replaced. The manager's mutex guards both lists.
	outputs, removed []string
	// trying is true if the job begins a step even if a copy of the step's inputs would not fit on the disk.
	trying bool
	// The field "need" is the size of the current step's inputs with all their files, and 0 between steps. The field "allowed" is the room
	// that the step had at its start. Only the job's goroutine changes them once the job runs, and it holds the manager's mutex for that.
	need, allowed int64
	// borrows is true if the current step may use Space.Loan. It belongs to the job's goroutine.
	borrows bool
	// written is the disk space that the current step's outputs take so far.
	written atomic.Int64
	// reduced is true if the job has left out inputs for lack of disk space. The manager's mutex guards it.
	reduced bool
	// The function "cancel" is nil until the job starts. The error "stopped" is the reason why the job was stopped, and may be set even
	// before the job starts. The manager's mutex guards both fields.
	cancel  context.CancelCauseFunc
	stopped error
}

// stop makes the job end soon. The caller holds the manager's mutex.
func (j *Job) stop(why error) {
	j.stopped = cmp.Or(j.stopped, why)
	if j.cancel != nil {
		j.cancel(why)
	}
}

// Info is the state of a job as shown by compactionstats. Completed and Total count bytes of the input SSTables on disk.
type Info struct {
	ID              string // a time-based UUID
	Kind            Kind
	Keyspace, Table string
	Completed       int64
	Total           int64
	Unit            string
	Started         time.Time
	// Tables are the ids of the inputs; Directory is the folder of the outputs.
	Tables    []string
	Directory string
}

func (j *Job) info() Info {
	t, past, step := j.store.Schema(), j.past.Load(), j.total.Load()
	return Info{
		ID: j.id, Kind: j.kind, Keyspace: t.Keyspace, Table: t.Name, Completed: past + min(j.completed.Load(), step),
		Total: max(j.planned.Load(), past+step), Unit: "bytes", Started: j.started, Tables: j.tables,
		Directory: j.store.Dir(),
	}
}

// gregorian is the epoch of version 1 UUIDs, 15 October 1582, in seconds before 1970.
const gregorian = 12219292800

// NewID returns the text of a time-based UUID with a random node.
func NewID(at time.Time) string {
	var b [16]byte
	rand.Read(b[8:])
	ticks := uint64(at.Unix()+gregorian)*1e7 + uint64(at.Nanosecond()/100)
	binary.BigEndian.PutUint32(b[:], uint32(ticks))
	binary.BigEndian.PutUint16(b[4:], uint16(ticks>>32))
	binary.BigEndian.PutUint16(b[6:], uint16(ticks>>48)&0x0fff|0x1000)
	b[8], b[10] = b[8]&0x3f|0x80, b[10]|1
	return schema.UUID(b).String()
}

// Entry is a completed task as shown by compactionhistory.
type Entry struct {
	ID                string
	Kind              Kind
	Keyspace, Table   string
	At                time.Time
	BytesIn, BytesOut int64
	// Merged counts the partitions of the outputs by the number of inputs that contained them.
	Merged          map[int]int64
	Inputs, Outputs int
}

// Stats holds counters since the start.
type Stats struct {
	Completed int64 // tasks
	Bytes     int64 // read by completed tasks
	Aborted   int64 // tasks that were stopped or failed
	Reduced   int64 // tasks with fewer inputs because of low disk space
	// Dropped counts the inputs that were left out because of low disk space.
	Dropped int64
}
