package config

import (
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql/schema"
)

// tableSettings are the defaults for new tables and indexes.
var tableSettings = []setting{
	block("default_compaction", func(c *Config, v *yaml.Node) error {
		class, options, err := c.parameterized("default_compaction", v)
		if err == nil {
			options["class"] = class
			c.Tables.Compaction, err = schema.Compaction(options)
		}
		return err
	}),
	block("memtable", setMemtables),
	{name: "default_secondary_index_enabled", set: func(c *Config, v *yaml.Node, _ bool) error {
		on, err := parseTruth(v)
		c.Tables.NoDefaultIndex = !on
		return err
	}, shown: func(c *Config) string { return strconv.FormatBool(!c.Tables.NoDefaultIndex) }},
}

// setMemtables reads the names of the memtable configurations.
func setMemtables(c *Config, v *yaml.Node) error {
	c.Tables.Memtables = nil
	return eachOption(v, func(name string, all *yaml.Node) error {
		if name != "configurations" {
			return errUnknownOption
		}
		c.notices = append(c.notices, "memtable: tables can name these configurations, but all use the same memtable implementation")
		return eachOption(all, func(name string, _ *yaml.Node) error {
			c.Tables.Memtables = append(c.Tables.Memtables, name)
			c.Given["memtable.configurations"] = "{" + strings.Join(c.Tables.Memtables, ", ") + "}"
			return nil
		})
	})
}
