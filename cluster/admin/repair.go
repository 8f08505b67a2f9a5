package admin

import (
	"context"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// Repairer has the methods behind the admin operations about repairs.
type Repairer interface {
	operations.Schemer
	// Repair starts a repair and returns its number. The repair continues even if nobody polls it.
	Repair(o operations.RepairOptions, tables []*schema.Table) (int, error)
	// RepairProgress waits until the given repair has written new output. The parameter "lines" is the number of output lines that the
	// caller already has. The result holds the new lines, and says whether the repair has ended.
	RepairProgress(ctx context.Context, id, lines int) (operations.RepairProgress, error)
	Repairs() []operations.RepairSession
	RepairSummary(tables []*schema.Table) ([]operations.RepairSummary, error)
	// CancelRepair cancels the repair that the given session belongs to.
	CancelRepair(session string) error
	// RepairSchedule returns the node's scheduled repairs.
	RepairSchedule(ctx context.Context) (operations.RepairSchedule, error)
	// PauseRepairs pauses or resumes the scheduled repairs. The choice survives a restart.
	PauseRepairs(on bool) error
}

// These are the admin operations (verbs) that call the methods of the interface Repairer.
var (
	RepairSummaryVerb    = query("repairsummary", harmless, repairSummary)
	RepairVerb           = query("repair", logged|reachable|heavy, repair)
	RepairProgressVerb   = query("repairprogress", harmless|lasting, repairProgress)
	RepairsVerb          = query("repairs", harmless, listRepairs)
	CancelRepairVerb     = command("cancelrepair", 0, cancelRepair)
	AutoRepairStatusVerb = query("autorepairstatus", harmless, repairSchedule)
	PauseAutoRepairVerb  = command("pauseautorepair", relayed, pauseRepairs(true)).offered("Pause the schedule of repairs of this node")
	ResumeAutoRepairVerb = command("resumeautorepair", relayed, pauseRepairs(false)).offered("Resume the schedule of repairs of this node")
)

// RepairStarted names a repair that has begun.
type RepairStarted struct {
	ID int `json:"id"`
}

// RepairArguments ask for the progress of a repair.
type RepairArguments struct {
	ID    int `json:"id"`
	Lines int `json:"lines"` // the number of lines that the caller already has
}

// RepairSessions is the answer to repairs.
type RepairSessions struct {
	Sessions []operations.RepairSession `json:"sessions"`
}

// CancelArguments are the arguments of cancelrepair.
type CancelArguments struct {
	Session string `json:"session"`
}

func repair(_ context.Context, n Repairer, a operations.RepairOptions) (RepairStarted, error) {
	tables, err := a.Find(n.Schema(), operations.Refused)
	if err != nil {
		return RepairStarted{}, err
	}
	id, err := n.Repair(a, tables)
	return RepairStarted{id}, err
}

func repairProgress(ctx context.Context, n Repairer, a RepairArguments) (operations.RepairProgress, error) {
	return n.RepairProgress(ctx, a.ID, a.Lines)
}

func listRepairs(_ context.Context, n Repairer, _ Nothing) (RepairSessions, error) {
	return RepairSessions{n.Repairs()}, nil
}

func cancelRepair(_ context.Context, n Repairer, a CancelArguments) error {
	return n.CancelRepair(a.Session)
}

func repairSchedule(ctx context.Context, n Repairer, _ Nothing) (operations.RepairSchedule, error) {
	return n.RepairSchedule(ctx)
}

func pauseRepairs(on bool) func(context.Context, Repairer, Nothing) error {
	return func(_ context.Context, n Repairer, _ Nothing) error { return n.PauseRepairs(on) }
}

// RepairSummaries is the answer to repairsummary.
type RepairSummaries struct {
	Tables []operations.RepairSummary `json:"tables"`
}

func repairSummary(_ context.Context, n Repairer, a operations.Names) (RepairSummaries, error) {
	tables, err := a.Find(n.Schema(), operations.Refused)
	if err != nil {
		return RepairSummaries{}, err
	}
	list, err := n.RepairSummary(tables)
	return RepairSummaries{list}, err
}
