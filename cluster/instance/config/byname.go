package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cluster/instance/protections"
)

// SetByName applies the settings of a program that embeds a node. Names and values are written as in cassandra.yaml. A setting that
// Helenus does not support is an error, unless the setting only tunes Cassandra or has Cassandra's default value.
//
// The map "fixed" lists the settings that the program must not set. For each of them it holds an error message, which says how to choose
// that setting instead.
func (c *Config) SetByName(settings, fixed map[string]string) error {
	c.Protections.File = "the embedding program"
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if err := c.setByName(name, settings[name], fixed); err != nil {
			return fmt.Errorf("setting %s: %w", name, err)
		}
	}
	if err := c.Check(); err != nil {
		return err
	}
	if err := c.ResolveLogins(); err != nil {
		return err
	}
	c.notices = append(c.notices, c.Partly()...)
	return c.Locate("")
}

func (c *Config) setByName(name, value string, fixed map[string]string) error {
	top, err := parseYAML(name, []byte(value))
	if err != nil {
		return fmt.Errorf("%q is not YAML", value)
	}
	node := cmp.Or(top, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"})
	s, old := find(name)
	if s != nil && fixed[s.name] != "" {
		return fmt.Errorf("%s", fixed[s.name])
	}
	switch {
	case s == nil && known(name):
		if g := groupOf(name); g.mark != markTuning && !asksForNothing(name, node) {
			return fmt.Errorf("%q is not supported: %s", value, g.instead)
		}
		c.notices = append(c.notices, Ignored(name))
		return nil
	case s == nil:
		if near := nearest(name); near != "" {
			return fmt.Errorf("there is no such setting; did you mean %s?", near)
		}
		return fmt.Errorf("there is no such setting")
	case node.Tag == "!!null" && !s.nullable:
		return nil
	case c.Given[s.name] != "":
		return fmt.Errorf("%s is given too, which is the same by another name", s.name)
	}
	if err := s.set(c, node, old); err != nil {
		return err
	}
	c.Protections.SetSource(s.name, protections.OwnLine)
	c.note(s, "", value, old)
	return nil
}
