package config

import (
	"maps"

	"go.yaml.in/yaml/v3"
)

// InForce returns the values for system_views.settings. It includes the settings that were set or implied, and the settings whose default in
// Helenus differs from the default in Cassandra. It contains no passwords or keys.
func (c *Config) InForce() map[string]string {
	all, cassandra, helenus := maps.Clone(c.Given), Default(), Default()
	for i := range settings {
		s := &settings[i]
		standard := knownDefaults[s.name]
		if s.nested {
			delete(all, s.name)
		}
		if all[s.name] != "" || s.current(c) == "" || standard == "" || standard == "?" {
			continue
		}
		if s.set(cassandra, &yaml.Node{Kind: yaml.ScalarNode, Value: standard}, false) != nil || s.current(cassandra) != s.current(c) ||
			s.current(helenus) != s.current(c) {
			all[s.name] = s.current(c)
		}
	}
	all["data_file_directories"] = "[" + all["data_file_directories"] + "]"
	return all
}

// This method returns the current value of a setting, as it would be written in cassandra.yaml. The result is "" if the node chooses the
// value itself.
func (s *setting) current(c *Config) string {
	switch {
	case s.value != nil:
		return s.value(c)
	case s.shown != nil:
		return s.shown(c)
	}
	return ""
}
