package session

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
)

// joinedBatch plans BEGIN BATCH ... APPLY BATCH from the cached plans of its statements. Caching the plans of whole batches would not
// help, because batches combine the same few statements in too many ways. joinedBatch returns nil if text is not such a batch, or on any
// error. The caller then plans the whole text, and so finds the error that Cassandra would report first.
func (h *Handler) joinedBatch(snap *schema.Snapshot, keyspace, text string, k *call) *statement {
	empty, texts := parser.SplitBatch(text)
	if texts == nil || k.tab.Take(statementBytes*len(texts)) != nil {
		return nil
	}
	var literals []string
	var head *statement
	plans, slots := make([]*planner.Plan, 0, len(texts)+1), make([]int, 0, len(texts)+1)
	qualified, shared := true, true
	for _, piece := range slices.Concat([]string{empty}, texts) {
		st, err := h.statementAt(snap, keyspace, piece, k)
		if err != nil {
			return nil
		}
		if shared = shared && st.shared; head == nil {
			head = st
		} else {
			qualified = qualified && st.qualified
		}
		plans, slots, literals = append(plans, st.plan), append(slots, len(literals)), append(literals, k.env.Literals...)
	}
	plan := planner.JoinBatch(plans[0], plans[1:], slots[1:])
	if plan == nil {
		return nil
	}
	st := newStatement(plan)
	st.event, st.qualified, st.shared = head.event, qualified, shared
	k.texts, k.env.Literals = literals, literals
	return st
}
