package feed

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// validPrefix matches what may stand before the name of a topic.
var validPrefix = regexp.MustCompile(`^[\w.-]{0,64}$`)

// setOption applies an option of CREATE or of ALTER to a feed, which has its tables already.
func setOption(s *metadata.State, f *metadata.Feed, p schema.Property, creates bool, at Site) error {
	switch {
	case !creates && slices.Contains([]string{"initial_scan", "envelope", "datacenter"}, p.Name):
		return cql.Invalidf("The option %s of a change feed cannot be altered", p.Name)
	case p.Name == "columns":
		return setColumns(s, f, p)
	case p.Name == "sink" && !creates && !p.IsMap:
		f.Sink = p.Value
		return nil
	}
	value := strings.ToLower(p.Value)
	switch p.Name {
	case "initial_scan":
		if f.InitialScan = value == "true"; !f.InitialScan && value != "false" {
			return cql.Configf("initial_scan must be true or false")
		}
	case "envelope":
		if f.Envelope = value; value != envelope.JSON && value != envelope.Debezium && value != envelope.Row {
			return cql.Configf("envelope must be 'json', 'debezium' or 'row'")
		}
	case "max_lag":
		const longest = 36500 // days
		d, err := types.ParseDuration(value)
		if f.MaxLag = time.Duration(d.Days)*24*time.Hour + time.Duration(d.Nanos); err != nil || d.Months != 0 || d.Days > longest || f.MaxLag < leastMaxLag {
			return cql.Configf("max_lag must be a duration of at least %v, such as '3d'", leastMaxLag)
		}
	case "datacenter":
		f.Home = p.Value
	case "expiry":
		if f.Expired = cmp.Or(f.Expired, at.Now.Unix()); value == "false" {
			f.Expired = 0
		} else if value != "true" {
			return cql.Configf("expiry must be true or false")
		}
	case "topic_prefix":
		if f.TopicPrefix = p.Value; p.IsMap || !validPrefix.MatchString(p.Value) {
			return cql.Configf("topic_prefix must have at most 64 letters, digits, underscores, dots and hyphens")
		}
	default:
		return cql.Syntaxf("Unknown property '%s'", p.Name)
	}
	return nil
}

// identifier matches a name as CQL spells it, and the separator behind it.
var identifier = regexp.MustCompile(`^\s*(?:(\w+)|"((?:[^"]|"")+)")\s*([.,]|$)`)

// splitNames returns the names in a text that has them between separators, or false if the text has anything else.
func splitNames(text, separator string) (names []string, ok bool) {
	for text != "" {
		m := identifier.FindStringSubmatch(text)
		if m == nil || m[3] != "" && m[3] != separator {
			return nil, false
		}
		names, text = append(names, strings.ToLower(m[1])+strings.ReplaceAll(m[2], `""`, `"`)), text[len(m[0]):]
	}
	return names, true
}

// columnsKey returns the key of a table in metadata.Feed.Columns.
func columnsKey(t *schema.Table) string { return t.Keyspace + "." + t.Name }

// setColumns applies the option "columns". Tables that it does not name keep their columns.
func setColumns(s *metadata.State, f *metadata.Feed, p schema.Property) error {
	malformed := cql.Configf("columns must be a map such as {'keyspace.table': 'a, b'}, where '*' stands for all columns")
	if !p.IsMap {
		return malformed
	}
	if f.Columns == nil {
		f.Columns = map[string][]string{}
	}
	for i, key := range p.Keys {
		table, _ := splitNames(key, ".")
		names, ok := splitNames(p.Values[i], ",")
		if len(table) != 2 || !ok && p.Values[i] != "*" {
			return malformed
		}
		t := s.Schema.Table(table[0], table[1])
		if t == nil || !slices.Contains(f.Tables, t.ID) {
			return cql.Invalidf("The change feed does not follow the table %s", key)
		}
		if j := slices.IndexFunc(names, func(name string) bool { return t.ByName[name] == nil }); j >= 0 {
			return cql.Invalidf("Undefined column name %s in table %s", cql.QuoteIdent(names[j]), key)
		}
		if f.Columns[columnsKey(t)] = names; !ok {
			delete(f.Columns, columnsKey(t))
		}
	}
	return nil
}

// columnsOption returns the option "columns" of a feed, without the columns that have been dropped.
func columnsOption(s *metadata.State, f *metadata.Feed) schema.Property {
	p := schema.Property{Name: "columns", IsMap: true}
	for i, name := range tableNames(s, f) {
		t := s.Schema.ByID.At(f.Tables[i])
		if chosen, limited := f.Columns[columnsKey(t)]; limited {
			chosen = sliceutil.Filter(chosen, func(name string) bool { return t.ByName[name] != nil })
			p.Keys, p.Values = append(p.Keys, name), append(p.Values, strings.Join(sliceutil.Map(chosen, cql.QuoteIdent), ", "))
		}
	}
	return p
}
