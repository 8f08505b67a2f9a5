package planner

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser/ast"
)

// FeedPlan is the body of a statement that creates, alters or drops a change feed.
type FeedPlan struct{ Def schema.FeedDef }

func (*FeedPlan) planBody() {}

func (s *scope) prepareFeed(st *ast.Feed) (*Plan, error) {
	def := schema.FeedDef{Action: schema.FeedAction(st.Action), Name: st.Name, If: st.If, HasSink: st.Sink != nil, With: properties(st.With)}
	if def.HasSink {
		def.Sink = *st.Sink
	}
	for _, t := range st.Tables {
		ks, name, err := s.qualify(t)
		if err != nil {
			return nil, err
		}
		def.Tables = append(def.Tables, schema.FeedTable{Keyspace: ks, Name: name})
	}
	return &Plan{Kind: KindOther, Body: &FeedPlan{def}}, nil
}
