package config

import (
	"strings"

	"go.yaml.in/yaml/v3"
)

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
