package complete

import (
	"cmp"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/script"
)

// This method returns the names that may come next in the statement. The names are quoted where necessary.
func (p *place) names(ctx context.Context) []string {
	keyspace, at := "", *p
	if n := len(p.tokens); n >= 2 && p.follows(".") {
		keyspace, at.tokens = p.tokens[n-2].Name(), p.tokens[:n-2]
	}
	if n := len(at.tokens); at.follows("EXISTS") && at.begins("DROP", "ALTER") && n > 2 {
		at.tokens = at.tokens[:n-2]
	}
	kinds := at.objects()
	switch {
	case len(kinds) == 0:
		return p.columns(ctx)
	case kinds[0] == "keyspace":
		return quoted(p.Session.Names(ctx, "keyspace_name", "keyspaces", ""), "")
	}
	var names []string
	if keyspace == "" {
		names = quoted(p.Session.Names(ctx, "keyspace_name", "keyspaces", ""), ".")
	}
	if keyspace = cmp.Or(keyspace, p.Session.Keyspace()); keyspace != "" {
		for _, kind := range kinds {
			table := cmp.Or(map[string]string{"index": "indexes"}[kind], kind+"s")
			names = append(names, quoted(p.Session.Names(ctx, kind+"_name", table, keyspace), " ")...)
		}
	}
	return names
}

// This method returns the kinds of schema objects, such as "table" or "keyspace", whose name may come next in the statement. The kinds are
// named as in system_schema.
func (p *place) objects() []string {
	switch {
	case p.isAboutFeed():
		return p.feedObjects()
	case p.begins("CREATE") && !p.follows("ON", "FROM"):
	case p.follows("USE", "KEYSPACE"):
		return []string{"keyspace"}
	case p.follows("FROM") && p.begins("SELECT"), len(p.tokens) == 1 && p.follows("COPY", "DESCRIBE", "DESC"):
		return []string{"table", "view"}
	case p.follows("FROM") && p.begins("DELETE", "CREATE"), p.follows("INTO", "UPDATE", "TRUNCATE", "TABLE", "COLUMNFAMILY"),
		p.follows("ON") && p.begins("CREATE", "GRANT", "REVOKE", "LIST"):
		return []string{"table"}
	case p.begins("DROP", "ALTER", "DESCRIBE", "DESC") && len(p.tokens) <= 3 && p.follows("INDEX", "VIEW", "TYPE", "FUNCTION", "AGGREGATE"):
		return []string{p.tokens[len(p.tokens)-1].Name()}
	}
	return nil
}

// This method returns the column names of the statement's table, or nil if a column name cannot come next.
func (p *place) columns(ctx context.Context) []string {
	inValues := p.has("VALUES") || p.begins("COPY") && (p.has("FROM") || p.has("TO"))
	if inValues || p.isAboutFeed() || p.has("WITH") || !p.follows("SELECT", "DISTINCT", "JSON", "DELETE", "WHERE", "AND", "SET", "IF", "BY", "DROP", "RENAME", "(", ",") {
		return nil
	}
	for i := 1; i < len(p.all); i++ {
		if lead := (place{tokens: p.all[:i]}); !slices.Contains(lead.objects(), "table") || p.all[i].Kind == script.Mark {
			continue
		}
		keyspace, table := p.Session.Keyspace(), p.all[i].Name()
		if i+2 < len(p.all) && p.all[i+1].Is(".") {
			keyspace, table = table, p.all[i+2].Name()
		}
		columns, _ := p.Session.Columns(ctx, keyspace, table) // a table that does not exist has none
		var names []string
		for _, c := range columns {
			names = append(names, cql.QuoteIdent(c.Name))
		}
		return names
	}
	return nil
}

func quoted(names []string, suffix string) []string {
	for i, name := range names {
		names[i] = cql.QuoteIdent(name) + suffix
	}
	return names
}
