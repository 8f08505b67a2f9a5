package config

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file parses single values by the rules of YAML 1.1, which Cassandra uses.

// This map converts lower-case words to booleans. Cassandra accepts all of these words except 1, 0, t and f.
var truths = map[string]bool{
	"true": true, "yes": true, "on": true, "false": false, "no": false, "off": false, "1": true, "0": false, "t": true, "f": false,
}

func parseTruth(v *yaml.Node) (bool, error) {
	yes, ok := truths[strings.ToLower(v.Value)]
	if !ok || v.Kind != yaml.ScalarNode {
		return false, fmt.Errorf("expected true or false, not %s", shown(v))
	}
	return yes, nil
}

// parseWhole parses integers, including 0x10, 010 and 1_000.
func parseWhole(v *yaml.Node) (int, error) {
	n, err := strconv.ParseInt(strings.ReplaceAll(v.Value, "_", ""), 0, 32)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, fmt.Errorf("%s is out of range", v.Value)
	case err != nil || v.Kind != yaml.ScalarNode:
		return 0, fmt.Errorf("expected a whole number, not %s", shown(v))
	}
	return int(n), nil
}

func parseNumber(v *yaml.Node) (float64, error) {
	f, err := strconv.ParseFloat(strings.ReplaceAll(v.Value, "_", ""), 64)
	if err != nil || v.Kind != yaml.ScalarNode {
		return 0, fmt.Errorf("expected a number, not %s", shown(v))
	}
	return f, nil
}

func scalar(v *yaml.Node) (string, error) {
	if v.Kind != yaml.ScalarNode {
		return "", fmt.Errorf("expected a value, not %s", shown(v))
	}
	return v.Value, nil
}

// This function parses a YAML list of values, or a text whose values are separated by commas or blanks.
func words(v *yaml.Node) (list []string, err error) {
	if v.Kind == yaml.ScalarNode {
		return strings.FieldsFunc(v.Value, func(r rune) bool { return r == ',' || r == ' ' }), nil
	}
	if v.Kind != yaml.SequenceNode {
		return nil, fmt.Errorf("expected a list, not %s", shown(v))
	}
	for _, item := range v.Content {
		s, err := scalar(item)
		if err != nil {
			return nil, err
		}
		list = append(list, s)
	}
	return list, nil
}

// This function looks up a name in the YAML block v, and returns the entry's value, or nil if there is no such entry. If the name occurs
// several times, the last entry counts.
func member(v *yaml.Node, name string) (found *yaml.Node) {
	for i := 0; v != nil && v.Kind == yaml.MappingNode && i+1 < len(v.Content); i += 2 {
		if v.Content[i].Value == name {
			found = v.Content[i+1]
		}
	}
	return found
}

// shown formats a YAML value for an error message.
func shown(v *yaml.Node) string {
	switch v.Kind {
	case yaml.ScalarNode:
		return strconv.Quote(v.Value)
	case yaml.SequenceNode:
		return "a list"
	default:
		return "a block of settings"
	}
}
