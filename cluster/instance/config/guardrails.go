package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// guardrailSettings returns the settings of the guardrails.
func guardrailSettings() (list []setting) {
	for _, g := range guardrail.Settings {
		old, help := oldGuardrails[g.Name], ""
		if !g.IsThreshold() {
			help = g.Help()
		}
		list = append(list, setting{name: g.Name, old: old.name, help: help, nullable: g.Category() != "flags",
			set: func(c *Config, v *yaml.Node, isOld bool) error {
				text, err := guardrailText(g, v)
				if err != nil {
					return err
				}
				if n, err := strconv.Atoi(text); isOld && err == nil {
					text = strconv.Itoa(n-old.system) + old.unit
				}
				return c.Guardrails.Set(g, text)
			},
			shown: func(c *Config) string { return c.Guardrails.Get(g) },
			value: func(c *Config) string { return strings.TrimPrefix(c.Guardrails.Get(g), "null") },
		})
	}
	return list
}

// oldGuardrails maps the name of a guardrail to the older setting that the guardrail has replaced. The older limits on the numbers of
// keyspaces and tables included the system keyspaces and system tables, but the guardrails do not count those. For these two limits, the
// field "system" gives the number of system keyspaces or system tables.
var oldGuardrails = map[string]struct {
	name, unit string
	system     int
}{
	"keyspaces_warn_threshold":            {name: "keyspace_count_warn_threshold", system: 5},
	"tables_warn_threshold":               {name: "table_count_warn_threshold", system: 48},
	"partition_size_warn_threshold":       {name: "compaction_large_partition_warning_threshold_mb", unit: "MiB"},
	"partition_tombstones_warn_threshold": {name: "compaction_tombstone_warning_threshold"},
}

// guardrailText converts a YAML value to the text that package guardrail parses.
func guardrailText(g guardrail.Setting, v *yaml.Node) (string, error) {
	switch {
	case v.Tag == "!!null":
		return "", nil
	case g.Category() == "flags":
		on, err := parseTruth(v)
		return strconv.FormatBool(on), err
	case g.Category() == "values":
		list, err := words(v)
		return strings.Join(list, ","), err
	}
	if n, err := parseWhole(v); err == nil {
		return strconv.Itoa(n), nil
	}
	return scalar(v)
}

// idleGuardrails returns a warning for each guardrail that is set but cannot apply to a statement.
func (c *Config) idleGuardrails() (warnings []string) {
	standard := guardrail.Default()
	for _, g := range guardrail.Settings {
		switch {
		case c.Guardrails.Get(g) == standard.Get(g) || g.LogsOnly() || g.Rule == guardrail.SSTableIndexes:
		case g.Rule == guardrail.DropTable || g.Rule == guardrail.DropKeyspace: // these apply to clients without a login too
		case c.Authenticator == "AllowAllAuthenticator":
			warnings = append(warnings, g.Name+" does not apply to statements: without an authenticator every client counts as a superuser")
		}
	}
	return warnings
}

// writeThresholds adds a table to the page of settings, with one row for each guardrail's pair of warn and fail thresholds.
func writeThresholds(page *strings.Builder, def *Config) {
	page.WriteString("\nEach threshold is off by default, unless its row gives defaults.\n\n| Threshold for a warning | Threshold for a refusal | What is limited |\n|---|---|---|\n")
	off := func(value string) bool { return value == "" || value == "-1" }
	for pair := range slices.Chunk(sliceutil.Filter(guardrail.Settings, guardrail.Setting.IsThreshold), 2) {
		warn, _ := find(pair[0].Name)
		fail, _ := find(pair[1].Name)
		text := strings.ToUpper(pair[0].Help()[:1]) + strings.TrimSuffix(pair[0].Help()[1:], ",") + "."
		if w, f := warn.current(def), fail.current(def); !off(w) || !off(f) {
			text += fmt.Sprintf(" Defaults: `%s`, `%s`.", w, f)
		}
		fmt.Fprintf(page, "| `%s` | `%s` | %s%s%s |\n", warn.name, fail.name, text, formerly(warn), formerly(fail))
	}
}
