package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cluster/instance/protections"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// setting is a supported setting.
type setting struct {
	name string
	// help describes the setting in the manual.
	help string
	// The field "old" is the name that the setting had before Cassandra 4.1. Under that name, the value is a plain number. The field
	// "unit" gives the unit of that number, such as "ms" or "KiB".
	old, unit string
	set       func(c *Config, v *yaml.Node, old bool) error
	// This function formats the value as Cassandra shows it. If the function is nil, the original text is shown.
	shown func(c *Config) string
	// This function formats the setting as it would be written in cassandra.yaml. It returns "" if the node chooses the value itself. The
	// field is nil for a block of options. It is also nil if the function in the field "shown" already produces that form.
	value func(c *Config) string
	// If this flag is true, an empty value in cassandra.yaml is applied like any other value. Otherwise an empty value keeps the default.
	nullable bool
	// nested says that the value is a block.
	nested bool
	// preset gives the setting its default. It is nil if the default is the zero value, or comes from another package.
	preset func(c *Config)
	// check, unless nil, tests the final value after all sources of settings were applied.
	check func(c *Config) error
}

// note records that a setting was set, and where.
func (c *Config) note(s *setting, from, value string, old bool) {
	if old {
		value += s.unit
	}
	if s.shown != nil {
		value = s.shown(c)
	}
	c.Given[s.name], c.from[s.name] = value, from
}

// IsSet reports whether the file, a variable or a flag has set the setting with the given current name.
func (c *Config) IsSet(name string) bool { return c.from[name] != "" }

// says completes the declaration of a setting with its description for the manual.
func (s setting) says(help string) setting {
	s.help = help
	return s
}

// A section is a group of settings with its heading in the manual. Each file settings_*.go declares one section.
type section struct {
	title    string
	settings []setting
}

var sections = []section{
	clusterSettings, dataSettings, memorySettings, requestSettings, accessSettings,
	streamingSettings, internodeSettings, clientSettings, tableSettings, logSettings, {"Guardrails", guardrailSettings()},
}

// settings lists the supported settings.
var settings = slices.Concat(sliceutil.Map(sections, func(s section) []setting { return s.settings })...)

// A few settings have two old names, but the type "setting" has room for only one. otherOldNames maps the extra old name to the name in
// the field setting.old.
var otherOldNames = map[string]string{
	"compaction_large_partition_warning_threshold":  "compaction_large_partition_warning_threshold_mb",
	"internode_socket_send_buffer_size_in_bytes":    "internode_send_buff_size_in_bytes",
	"internode_socket_receive_buffer_size_in_bytes": "internode_recv_buff_size_in_bytes",
}

// This function returns the setting with the given name, or nil. The result "old" is true if the given name is the setting's old name.
func find(name string) (s *setting, old bool) {
	name = cmp.Or(otherOldNames[name], name)
	for i := range settings {
		if settings[i].name == name {
			return &settings[i], false
		}
		if settings[i].old == name && name != "" {
			return &settings[i], true
		}
	}
	return nil, false
}

// Honoured reports whether Helenus supports a setting. The setting may be given by its old or its new name.
func Honoured(name string) bool {
	s, _ := find(name)
	return s != nil
}

// Set sets a supported setting from text. A dotted name sets an option of a block. The parameter "from" names the environment variable or
// flag that the value comes from, for error messages. The result "ok" is false if the setting is not supported.
func (c *Config) Set(from, name, value string) (ok bool, err error) {
	n := &yaml.Node{Kind: yaml.ScalarNode, Value: value}
	block, option, dotted := strings.Cut(name, ".")
	s, old := find(block)
	if s == nil {
		if err := CheckUnknown(name, value); err != nil && value != "" {
			return false, fmt.Errorf("%s: %w", from, err)
		}
		return false, nil
	}
	if dotted {
		options := &yaml.Node{Kind: yaml.MappingNode}
		if err := put(options, strings.Split(option, "."), n, 1); err != nil {
			return true, fmt.Errorf("%s: %w", from, err)
		}
		n = options
	}
	c.noteSecurity(from, block, n, protections.Variable)
	if err := s.set(c, n, old); err != nil {
		return true, fmt.Errorf("%s: %w", from, err)
	}
	c.note(s, from, value, old)
	return true, nil
}

// setSeeds parses seed_provider. It accepts three forms: a list with one block, as in cassandra.yaml; a single block; or just the seeds,
// separated by commas.
func setSeeds(c *Config, v *yaml.Node, _ bool) (err error) {
	c.Seeds = nil
	defer func() { c.Given["seed_provider"] = strings.Join(c.Seeds, ",") }()
	if v.Kind == yaml.ScalarNode {
		c.Seeds, err = words(v)
		return err
	}
	provider := only(v)
	parameters := only(member(provider, "parameters"))
	seeds := member(parameters, "seeds")
	if seeds == nil {
		if class := member(provider, "class_name"); class != nil && short(class.Value) != "SimpleSeedProvider" {
			return fmt.Errorf("%q is not supported; supported: SimpleSeedProvider", class.Value)
		}
		return fmt.Errorf("expected parameters with seeds, as in {parameters: {seeds: 10.0.0.1}}")
	}
	if seeds.Tag != "!!null" {
		c.Seeds, err = words(seeds)
	}
	return err
}

// If v is a list, this function returns the list's last element. It returns any other value unchanged.
func only(v *yaml.Node) *yaml.Node {
	if v != nil && v.Kind == yaml.SequenceNode && len(v.Content) > 0 {
		return v.Content[len(v.Content)-1]
	}
	return v
}
