package mover_test

import (
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestMovesTogether is TestMoves with groups of nodes that join or leave at once. Joiners and their sources also die for good.
func TestMovesTogether(t *testing.T) {
	harness.Tier2(t)
	if seen := runMoves(t, 6, true); seen["groups"] > 5 && seen["joint Bootstrap, completed: true"] == 0 {
		t.Error("no nodes have joined together")
	}
}
