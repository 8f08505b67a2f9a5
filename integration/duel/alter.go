package main

import (
	"fmt"
	"slices"
)

// alter writes DDL for a table that has rows. Later statements may still name a column that it drops.
func (g *generator) alter(t *table) {
	g.prepared = false
	c := g.column(t)
	if g.extra(4) {
		g.alterExtras(t, c)
		return
	}
	switch g.Intn(16) {
	case 0, 1, 2:
		c := &column{name: fmt.Sprintf("v%d", 8+g.Intn(4)), kind: g.native(false), static: g.chance(5)}
		if g.chance(3) {
			c.kind = g.compound(1)
			c.kind.frozen = c.kind.name != "tuple" && c.kind.name != "vector" && g.chance(2)
		}
		taken := slices.ContainsFunc(t.others, func(o *column) bool { return o.name == c.name })
		if !taken && !t.counter {
			t.others = append(t.others, c)
		}
		text := "ALTER TABLE " + t.name + " ADD " + c.name + " " + c.kind.String()
		if c.static {
			text += " static"
		}
		g.say(text)
	case 3, 4:
		g.say("ALTER TABLE " + t.name + " DROP " + c.name)
	case 5:
		g.say("ALTER TABLE " + t.name + " RENAME " + c.name + " TO " + g.pick(c.name, "renamed", g.column(t).name))
	case 6, 7:
		g.index(t)
	case 8:
		g.say("DROP INDEX " + t.name + "_" + c.name + "_idx")
	case 9:
		g.say("ALTER TYPE " + g.types[g.Intn(len(g.types))].udt + g.pick(" ADD ", " ADD IF NOT EXISTS ") + fmt.Sprintf("g%d ", g.Intn(5)) + g.native(false).name)
	case 10:
		u := g.types[g.Intn(len(g.types))]
		g.say("ALTER TYPE " + u.udt + " RENAME " + u.fields[0] + " TO " + u.fields[0])
	case 11:
		g.say("ALTER TABLE " + t.name + " WITH " + g.pick(properties...))
	case 12:
		g.say("DROP TYPE " + g.types[0].udt)
	case 13:
		g.say("SELECT column_name, kind, position, type, clustering_order FROM system_schema.columns WHERE keyspace_name = '" + g.keyspace +
			"' AND table_name = '" + t.name + "'")
	default:
		g.say("DESCRIBE " + g.pick("TABLE "+t.name, "KEYSPACE", "TYPES", "INDEX "+t.name+"_"+c.name+"_idx", "TYPE u1"))
	}
}

// properties are table options, valid and invalid.
var properties = []string{
	"comment = 'it''s'", "gc_grace_seconds = 100", "default_time_to_live = 1000000", "default_time_to_live = -1", "bloom_filter_fp_chance = 0.1",
	"bloom_filter_fp_chance = 2", "caching = {'keys': 'NONE'}", "caching = {'keys': 'x'}", "compression = {'enabled': false}",
	"compression = {'class': 'ZstdCompressor', 'chunk_length_in_kb': 8}", "compression = {'chunk_length_in_kb': 3}", "speculative_retry = '50ms'",
	"speculative_retry = 'x'", "compaction = {'class': 'LeveledCompactionStrategy', 'sstable_size_in_mb': 10}", "compaction = {'class': 'x'}",
	"compaction = {'class': 'SizeTieredCompactionStrategy', 'min_threshold': 1}", "crc_check_chance = 0.5", "memtable_flush_period_in_ms = 60001",
	"min_index_interval = 0", "max_index_interval = 1", "nothing = 1", "read_repair = 'NONE'", "cdc = true", "extensions = {}",
	"additional_write_policy = 'ALWAYS'", "memtable = 'x'", "id = 12345678-1234-5678-1234-567812345678", "comment = 'a' AND comment = 'b'",
}

// index writes CREATE INDEX.
func (g *generator) index(t *table) {
	c := g.column(t)
	on := c.name
	if len(c.kind.elems) > 0 {
		on = g.pick("%s", "values(%s)", "keys(%s)", "entries(%s)", "full(%s)")
		if c.kind.frozen && !g.chance(4) {
			on = "full(%s)"
		}
		on = fmt.Sprintf(on, c.name)
	}
	text := "CREATE INDEX ON " + t.name + " (" + on + ")"
	if t.attached != g.chance(12) {
		text += " USING 'sai'"
		if g.chance(6) {
			text += " WITH OPTIONS = {" + g.pick("'case_sensitive': 'false'", "'normalize': 'true', 'ascii': 'true'", "'similarity_function': 'euclidean'", "'x': 'y'") + "}"
		}
		g.directive("mask warnings")
		g.say(text)
		g.directive("wait 400")
	} else {
		g.say(text)
		g.directive("wait 100")
	}
	g.say("SELECT * FROM " + t.name + " LIMIT 1")
}
