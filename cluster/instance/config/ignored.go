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

// ignoredText lists the settings of Cassandra that have no effect. Each paragraph has a mark, what happens instead, and
// on further lines the names.
//
//go:embed ignored.txt
var ignoredText string

// The marks besides '-'.
const (
	markSafety = '!' // warn even about Cassandra's default
	markTuning = '~' // clients see no difference, so programs that embed a node may set it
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

// renames holds the new names that do not follow from the old ones.
var renames = map[string]string{
	"cross_node_timeout": "internode_timeout", "tracetype_repair_ttl": "trace_type_repair_ttl",
	"native_transport_max_concurrent_requests_in_bytes_per_ip": "native_transport_max_request_data_in_flight_per_ip",
}

var unitSuffix = regexp.MustCompile(`_(in_[a-z]+|ms|seconds|megabits_per_sec)$`)

// groupOf returns the group of a setting without effect, by its old or new name.
func groupOf(name string) ignoredGroup {
	names := []string{name, renames[name], unitSuffix.ReplaceAllString(name, ""), strings.TrimPrefix(name, "enable_") + "_enabled"}
	for _, g := range ignoredGroups() {
		if slices.ContainsFunc(names, func(n string) bool { return slices.Contains(g.names, n) }) {
			return g
		}
	}
	if block, _, ok := strings.Cut(name, "_options_"); ok { // a name that only system_views.settings has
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

// asksForNothing reports whether a setting without effect has Cassandra's default, or is a block that is turned off.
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

// ignore returns the warning for a setting without effect in a file. If there is no reason to warn, it returns "" and
// leaves the name to Notices.
func (c *Config) ignore(name string, v *yaml.Node) string {
	if !asksForNothing(name, v) || groupOf(name).mark == markSafety && v.Kind == yaml.ScalarNode {
		return Ignored(name)
	}
	c.unused = append(c.unused, name)
	return ""
}

// Notices returns lines for the log that name the settings without effect that no warning has named.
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
