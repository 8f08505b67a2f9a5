package session

import (
	"cmp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
)

// unplanned stands for all statements that were refused before they had a plan. Their texts are never shown, because a value that lacks
// its quotes looks like a name.
var unplanned = &statement{plan: &planner.Plan{}, event: audit.Event{Type: "(invalid statements)"}}

// findEntry returns the entry of the statistics for a statement and the client's role. The statement remembers the entry of its first role.
func (k *call) findEntry(st *statement) *statements.Entry {
	text := cmp.Or(st.text, k.queried)
	id := k.outlineID(st, text)
	e := k.h.statistics.Find(id, k.c.role)
	if e == nil {
		info := k.infoOf(st)
		info.Text = string(k.outline(st, text))
		e = k.h.statistics.Enter(id, k.c.role, &info)
	}
	if st != unplanned && !st.entry.Load().Listed() {
		st.entry.Store(e)
	}
	return e
}

// infoOf describes a statement, apart from its text.
func (k *call) infoOf(st *statement) statements.Info {
	info, t := statements.Info{Role: k.c.user, Kind: statements.Write}, st.plan.Table
	switch body := st.plan.Body.(type) {
	case *planner.SelectPlan:
		if info.Kind = statements.Read; body.Group != nil || body.Explained != nil {
			info.Kind = statements.Aggregate
		}
	case *planner.ModificationPlan:
	case *planner.BatchPlan:
		if len(body.Statements) > 0 {
			t = body.Statements[0].Table
		}
	case *planner.TransactionPlan:
		if len(body.Tables) > 0 {
			t = body.Tables[0]
		}
	default:
		info.Kind, t = "", nil
	}
	if t != nil {
		info.Keyspace, info.Table = t.Keyspace, t.Name
	}
	return info
}

// outline returns the text of a statement for the statistics, in the buffer k.key. A statement about the schema or about roles shows only
// its kind, because such statements seldom repeat, and may hold secrets.
func (k *call) outline(st *statement, text string) []byte {
	if k.infoOf(st).Kind == "" {
		k.key = append(k.key[:0], st.verb()...)
	} else {
		k.key = parser.Outline(k.key, text)
	}
	return k.key
}

// verb returns the kind of the statement in words, such as DROP INDEX.
func (s *statement) verb() string { return cmp.Or(strings.ReplaceAll(s.event.Type, "_", " "), "OTHER") }

// outlineID returns a hash of the statement's outline and keyspace, which the statement remembers.
func (k *call) outlineID(st *statement, text string) statements.ID {
	if st.outline.Load() == 0 {
		st.outline.Store(uint64(hashOutline(k.outline(st, text), k.infoOf(st).Keyspace)))
	}
	return statements.ID(st.outline.Load())
}

// hashOutline returns the hash of an outline and the keyspace of its table. It may overwrite the spare capacity of the outline.
func hashOutline(outline []byte, keyspace string) statements.ID {
	return statements.Hash(append(append(outline, 0), keyspace...))
}

// batchOutlines is the number of different statements by which batches are told apart.
const batchOutlines = 8

var batchHeads = map[cql.BatchKind]string{cql.LoggedBatch: "BATCH: ", cql.UnloggedBatch: "UNLOGGED BATCH: ", cql.CounterBatch: "COUNTER BATCH: "}

// countBatch makes a BATCH message count for the set of its different statements.
func (k *call) countBatch() {
	type part struct {
		id statements.ID
		at int
	}
	text := func(i int) string { return cmp.Or(k.parts[i].text, string(k.batch.Items[i].Text)) }
	parts, prepared := make([]part, 0, batchOutlines), true
	for i, st := range k.parts {
		if i > 0 && st == k.parts[i-1] {
			continue
		}
		id := statements.ID(st.outline.Load())
		if id == 0 {
			id = k.outlineID(st, text(i))
		}
		prepared = prepared && k.batch.Items[i].Prepared
		at, known := slices.BinarySearchFunc(parts, id, func(p part, id statements.ID) int { return cmp.Compare(p.id, id) })
		if !known && len(parts) < batchOutlines {
			parts = slices.Insert(parts, at, part{id, i})
		}
	}
	id := statements.ID(k.batch.Type) + 1
	for _, p := range parts {
		id = id.With(p.id)
	}
	e := k.h.statistics.Find(id, k.c.role)
	if e == nil {
		info, texts := k.infoOf(conditionalBatch), []string{}
		for _, p := range parts {
			info, texts = k.infoOf(k.parts[p.at]), append(texts, string(k.outline(k.parts[p.at], text(p.at))))
		}
		all := strings.Join(texts, "; ")
		info.Text = batchHeads[cql.BatchKind(k.batch.Type)] + strings.ToValidUTF8(all[:min(len(all), parser.MaxOutline)], "")
		e = k.h.statistics.Enter(id, k.c.role, &info)
	}
	k.countAs(e, prepared)
}
