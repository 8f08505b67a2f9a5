package config

import (
	"cmp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql/schema"
)

var tableSettings = section{"Defaults of tables", []setting{
	defaultCompaction().says("The default compaction strategy for new tables, given as `class_name` and `parameters`."),
	setting{name: "default_secondary_index_enabled", set: func(c *Config, v *yaml.Node, _ bool) error {
		on, err := parseTruth(v)
		c.Tables.NoDefaultIndex = !on
		return err
	}, shown: func(c *Config) string { return strconv.FormatBool(!c.Tables.NoDefaultIndex) }}.
			says("Allow CREATE INDEX without USING."),
	block("memtable", setMemtables).
		says("Its option `configurations` defines the names that a table may use in `WITH memtable`. The choice has no effect, because " +
			"Helenus has only one memtable implementation."),
}}

// defaultCompaction returns the setting default_compaction, whose shown value is the short name of the strategy.
func defaultCompaction() setting {
	s := block("default_compaction", func(c *Config, v *yaml.Node) error {
		class, options, err := c.parameterized("default_compaction", v)
		if err == nil {
			options["class"] = class
			c.Tables.Compaction, err = schema.Compaction(options)
		}
		return err
	})
	s.shown = func(c *Config) string {
		class := cmp.Or(c.Tables.Compaction["class"], "SizeTieredCompactionStrategy")
		return class[strings.LastIndexByte(class, '.')+1:]
	}
	return s
}
