package admin

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
)

// Sampler is the interface through which nodetool profileload uses a node.
type Sampler interface {
	operations.Schemer
	Sample(ctx context.Context, s Sampling) (Samples, error)
	// ScheduleSampling repeats the sampling at the interval s.Interval, and logs each result.
	ScheduleSampling(s Sampling) error
	// StopSampling stops the scheduled samplings of the tables that the argument selects.
	StopSampling(s Sampling) error
	ScheduledSamplings() []Sampling
}

// These are the admin operations (verbs) that call the methods of the interface Sampler.
var (
	ProfileLoadVerb  = query("profileload", lasting|relayedReport, profileLoad)
	StopSamplingVerb = command("stopsampling", relayed, stopSampling)
	ListSamplingVerb = query("listsampling", relayedReport, listSampling)
)

// Samplers lists the names of the samplers, in the order of sampler.Kind.
var Samplers = []string{"READS", "WRITES", "LOCAL_READ_TIME", "READ_ROW_COUNT", "READ_TOMBSTONE_COUNT", "READ_SSTABLE_COUNT", "WRITE_SIZE", "CAS_CONTENTIONS"}

// Sampling holds the arguments of profileload. An empty name selects all keyspaces or all tables. Times are in milliseconds.
type Sampling struct {
	Keyspace string   `json:"keyspace,omitempty"`
	Table    string   `json:"table,omitempty"`
	Samplers []string `json:"samplers"`
	Capacity int      `json:"capacity"`
	Top      int      `json:"top"`
	Duration int64    `json:"duration"`
	Interval int64    `json:"interval,omitempty"` // 0 means to sample only once
}

// Covers reports whether the sampling includes a table.
func (s *Sampling) Covers(keyspace, table string) bool {
	return (s.Keyspace == "" || s.Keyspace == keyspace) && (s.Table == "" || s.Table == table)
}

// Samples holds the result of each sampler.
type Samples map[string][]Sample

// Sample is a partition or a query that a sampler has counted. Its Count is an estimate, which exceeds the true count by at most the value
// of its Error field.
type Sample struct {
	Table string `json:"table"`
	Value string `json:"value"`
	Count int64  `json:"count"`
	Error int64  `json:"error"`
}

// Samplings is the answer to listsampling.
type Samplings struct {
	Scheduled []Sampling `json:"scheduled"`
}

const (
	maxSampleCapacity = 1024
	maxSampleTime     = 24 * time.Hour
)

func profileLoad(ctx context.Context, n Sampler, a Sampling) (Samples, error) {
	switch {
	case a.Top < 1:
		return Samples{}, operations.Argument("TopK count (-k) option must have positive value")
	case a.Top >= a.Capacity:
		return Samples{}, operations.Argument("TopK count (-k) option must be smaller then the summary capacity (-s)")
	case a.Capacity > maxSampleCapacity:
		return Samples{}, operations.Argument("Capacity (-s) cannot exceed %d.", maxSampleCapacity)
	case a.Duration < 1 || max(a.Duration, a.Interval) > maxSampleTime.Milliseconds():
		return Samples{}, operations.Argument("duration and interval must be between 1 ms and a day")
	case a.Interval != 0 && a.Interval < a.Duration:
		return Samples{}, operations.Argument("the interval (%d ms) is shorter than the duration (%d ms)", a.Interval, a.Duration)
	}
	for i, name := range a.Samplers {
		if a.Samplers[i] = strings.ToUpper(name); !slices.Contains(Samplers, a.Samplers[i]) {
			return Samples{}, operations.Argument("'%s' sampler is not available from: [%s]", name, strings.Join(Samplers, ", "))
		}
	}
	if _, err := (&operations.Names{Keyspace: a.Keyspace, Tables: strings.Fields(a.Table)}).Find(n.Schema(), operations.Argument); err != nil {
		return Samples{}, err
	}
	if a.Interval != 0 {
		return Samples{}, n.ScheduleSampling(a)
	}
	return n.Sample(ctx, a)
}

func stopSampling(_ context.Context, n Sampler, a Sampling) error { return n.StopSampling(a) }

func listSampling(_ context.Context, n Sampler, _ Nothing) (Samplings, error) {
	return Samplings{n.ScheduledSamplings()}, nil
}
