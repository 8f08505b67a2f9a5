package config

import (
	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql/tuning"
)

// liveSettings returns the settings of package tuning that are plain numbers or booleans. These settings can also be changed while the
// node runs.
func liveSettings() (list []setting) {
	for _, s := range tuning.All {
		if s.Unit != "" {
			continue
		}
		list = append(list, setting{name: s.Name, shown: func(c *Config) string { return s.Text(c.Tuning.Of(s)) }, set: func(c *Config, v *yaml.Node, _ bool) (err error) {
			if s.Most > 1 {
				c.Tuning[s], err = parseWhole(v)
				return err
			}
			on, err := parseTruth(v)
			if c.Tuning[s] = 0; on {
				c.Tuning[s] = 1
			}
			return err
		}})
	}
	return list
}
