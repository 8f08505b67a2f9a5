package config

import (
	"cmp"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"
)

// ignoredText lists the settings of Cassandra that have no effect in Helenus. Each paragraph is a group of settings. Its first line holds
// a character that classifies the group, and a text that says what Helenus does instead. The other lines list the names of the settings.
//
//go:embed ignored.txt
var ignoredText string

// Each paragraph of ignored.txt begins with a character that classifies the paragraph's settings. The ordinary character is '-'. The
// characters markSafety and markTuning have special meanings.
const (
	// markSafety marks settings that have no effect, and that cause a warning even if they have Cassandra's default value.
	markSafety = '!'
	// markTuning marks settings that make no difference to clients, so a program that embeds a node may set them without an error.
	markTuning = '~'
)

// ignoredGroup is a paragraph of ignoredText.
type ignoredGroup struct {
	mark    byte
	instead string
	names   []string
}

var ignoredGroups = sync.OnceValue(func() (groups []ignoredGroup) {
	for paragraph := range strings.SplitSeq(ignoredText, "\n\n") {
		head, names, _ := strings.Cut(paragraph, "\n")
		groups = append(groups, ignoredGroup{head[0], head[2:], slices.DeleteFunc(strings.Fields(names), Honoured)})
	}
	return groups
})

// renames maps old names of settings to their new names. It holds only the names that do not follow a general renaming rule.
var renames = map[string]string{
	"cross_node_timeout": "internode_timeout", "tracetype_repair_ttl": "trace_type_repair_ttl",
	"native_transport_max_concurrent_requests_in_bytes_per_ip": "native_transport_max_request_data_in_flight_per_ip",
}

var unitSuffix = regexp.MustCompile(`_(in_[a-z]+|ms|seconds|megabits_per_sec)$`)

// groupOf returns the paragraph of ignored.txt that lists a setting. The setting may be given by its old or its new name.
func groupOf(name string) ignoredGroup {
	names := []string{name, renames[name], unitSuffix.ReplaceAllString(name, ""), strings.TrimPrefix(name, "enable_") + "_enabled"}
	for _, g := range ignoredGroups() {
		if slices.ContainsFunc(names, func(n string) bool { return slices.Contains(g.names, n) }) {
			return g
		}
	}
	// Names of the form block_option appear only in system_views.settings. In cassandra.yaml the option is nested in its block.
	if block, _, ok := strings.Cut(name, "_options_"); ok {
		return ignoredGroup{instead: "set it in the block " + block + "_options"}
	}
	return ignoredGroup{}
}

// Ignored returns the warning for a setting of Cassandra that has no effect, and "" for any other name.
func Ignored(name string) string {
	if !known(name) || Honoured(name) {
		return ""
	}
	g := groupOf(name)
	if g.mark == markTuning {
		return name + " has no effect: " + g.instead
	}
	return name + " is not supported: " + g.instead
}

// asksForNothing reports whether the value of a setting is Cassandra's default, or is a block that is turned off. It is called for
// settings that have no effect in Helenus.
func asksForNothing(name string, v *yaml.Node) bool {
	if v.Kind == yaml.ScalarNode {
		return v.Tag == "!!null" || cmp.Or(v.Value, "(empty)") == knownDefaults[name]
	}
	if on := member(v, "enabled"); on != nil {
		yes, err := parseTruth(on)
		return err == nil && !yes
	}
	format := member(v, "selected_format")
	return len(v.Content) == 0 || name == "sstable" && (format == nil || format.Value == "big")
}

// This method handles a setting in cassandra.yaml that has no effect, and returns a warning about it. If the value is harmless, the result
// is "" instead. The setting's name is then only recorded, so that the method Notices lists it.
func (c *Config) ignore(name string, v *yaml.Node) string {
	if !asksForNothing(name, v) && !isStock(name, v) || groupOf(name).mark == markSafety && v.Kind == yaml.ScalarNode {
		return Ignored(name)
	}
	c.unused = append(c.unused, name)
	return ""
}

// Notices returns informational lines for the log. They name the settings that have no effect and that have not already caused a warning.
func (c *Config) Notices() []string {
	if len(c.unused) == 0 {
		return c.notices
	}
	return append(slices.Clip(c.notices), "These settings have Cassandra's defaults and no effect here (helenus settings says what happens instead): "+
		strings.Join(c.unused, ", "))
}

// writeIgnored adds the table of settings without effect to the page.
func writeIgnored(page *strings.Builder) {
	page.WriteString("\n## Settings without effect\n\n| Settings | What happens instead |\n|---|---|\n")
	for _, g := range ignoredGroups() {
		if len(g.names) > 0 {
			fmt.Fprintf(page, "| `%s` | %s |\n", strings.Join(g.names, "`, `"), g.instead)
		}
	}
}
