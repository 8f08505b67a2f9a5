package session

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
)

// joinedBatch plans BEGIN BATCH ... APPLY BATCH from the cached plans of its statements. Whole batches are not worth caching, because the
// same few statements come in too many numbers and orders. It returns nil if text is not such a batch, or on any error. The caller then
// plans the whole text, which finds the error that Cassandra would report first.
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
