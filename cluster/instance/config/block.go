package config

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql"
)

var errUnknownOption = errors.New("unknown option")

// This function returns a setting whose value is a YAML block of options. In an environment variable, the block is written as YAML text.
// The callback "set" applies the block to the Config. If system_views.settings may show an option, the callback must also add that option
// to Config.Given, under a key of the form "block.option".
func block(name string, set func(*Config, *yaml.Node) error) setting {
	return setting{name: name, nested: true, set: func(c *Config, v *yaml.Node, _ bool) error {
		if v.Kind == yaml.ScalarNode {
			top, err := parseYAML(name, []byte(v.Value))
			if err != nil {
				return err
			}
			v = cmp.Or(top, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"})
		}
		return set(c, v)
	}}
}

// eachOption calls f for each option in a block whose value is not null. A missing block has no options.
func eachOption(v *yaml.Node, f func(name string, value *yaml.Node) error) error {
	if v == nil || v.Tag == "!!null" {
		return nil
	}
	if v.Kind != yaml.MappingNode {
		return errors.New("expected options of the form name: value")
	}
	for i := 0; i+1 < len(v.Content); i += 2 {
		if key, value := v.Content[i], v.Content[i+1]; value.Tag != "!!null" {
			if err := f(key.Value, value); err != nil {
				return fmt.Errorf("line %d: %s: %w", key.Line, key.Value, err)
			}
		}
	}
	return nil
}

// This method parses a value that selects a class. The value is either just the class name, or a block of the form {class_name: ...,
// parameters: ...}.
func (c *Config) parameterized(name string, v *yaml.Node) (class string, parameters map[string]string, err error) {
	v, parameters = only(v), map[string]string{}
	if class, err = scalar(cmp.Or(member(v, "class_name"), v)); err != nil {
		return "", nil, errors.New("expected a class_name")
	}
	for i := 0; i < len(v.Content); i += 2 {
		if key := v.Content[i].Value; key != "class_name" && key != "parameters" {
			return "", nil, fmt.Errorf("%s: %w; expected class_name or parameters", key, errUnknownOption)
		}
	}
	var names []string
	err = eachOption(only(member(v, "parameters")), func(name string, value *yaml.Node) (err error) {
		names = append(names, name)
		parameters[name], err = scalar(value)
		return err
	})
	names = cql.HashSetOrder(names)
	for i, n := range names {
		names[i] += "=" + parameters[n]
		if strings.HasSuffix(n, "password") {
			names[i] = n + "=<REDACTED>"
		}
	}
	c.Given[name+".class_name"], c.Given[name+".parameters"] = class, "{"+strings.Join(names, ", ")+"}"
	return class, parameters, err
}
