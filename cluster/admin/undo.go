package admin

import (
	"context"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/undo"
)

// Undoer is the interface through which helenus restore --at uses a node's undo window.
type Undoer interface {
	// TablePast returns the node's history of a table, and the token ranges of its keyspace that the node serves now.
	TablePast(t operations.PastTable) (eras []undo.Era, now token.Ranges, err error)
	StagePast(ctx context.Context, c operations.PastCopy) error
	// CompleteCopy takes schema.IncompleteCopy off the comment of a table.
	CompleteCopy(ctx context.Context, id schema.UUID) error
}

// These are the admin operations (verbs) that call the methods of the interface Undoer.
var (
	UndoPastVerb = query("undopast", lasting|undrained|relayedReport, undoPast)
	UndoCopyVerb = command("undocopy", lasting|undrained|relayed, undoCopy)
	UndoEndVerb  = command("undoend", lasting|undrained, undoEnd)
)

// Past is the answer to undopast.
type Past struct {
	Eras   []undo.Era   `json:"eras"`
	Ranges token.Ranges `json:"ranges"`
}

// TableID names a table by its id.
type TableID struct {
	ID schema.UUID `json:"id"`
}

func undoPast(_ context.Context, n Undoer, t operations.PastTable) (p Past, err error) {
	p.Eras, p.Ranges, err = n.TablePast(t)
	return p, err
}

func undoCopy(ctx context.Context, n Undoer, c operations.PastCopy) error { return n.StagePast(ctx, c) }

func undoEnd(ctx context.Context, n Undoer, t TableID) error { return n.CompleteCopy(ctx, t.ID) }
