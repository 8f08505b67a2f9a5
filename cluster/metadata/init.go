package metadata

import (
	"context"

	"github.com/helenusdb/helenus/cql/schema"
)

// InitStage says how far the node that founded a cluster has come with its init files.
type InitStage string

// These are the stages, in order. From InitScripts on, the nodes accept clients, because a shell script connects like any other client.
const (
	InitStatements InitStage = "statements"
	InitScripts    InitStage = "scripts"
	InitDone       InitStage = "done"
)

// Init is the part of the State that says whether the application can begin. It is zero once the init files are done, or if there were none.
type Init struct {
	Node  schema.UUID `json:"node"`
	Stage InitStage   `json:"stage"`
}

// InitStage returns the stage of the init files. Nobody waits for the files of a node that was removed.
func (s *State) InitStage() InitStage {
	if s.Init.Stage == "" || s.IsOut(s.Init.Node) {
		return InitDone
	}
	return s.Init.Stage
}

// advanceInit ignores the report of any other node than the founder. It must not refuse the command, because older versions accept it.
func (s *State) advanceInit(node schema.UUID, to InitStage) {
	switch {
	case node != s.Init.Node:
	case to == InitScripts:
		s.Init.Stage = to
	case to == InitDone:
		s.Init = Init{}
	}
}

// ReportInit puts the stage of this node's init files into the log, as a command with the given id.
func (s *Service) ReportInit(ctx context.Context, id schema.UUID, stage InitStage) error {
	return s.registerAgain(ctx, id, func(r *Register) { r.Init = stage })
}
