package config

import (
	"fmt"
	"io"
	"strings"
)

// WritePage writes a Markdown page that lists all supported settings, each with its name, its default and what it does.
func WritePage(w io.Writer) error {
	def := Default()
	var page strings.Builder
	for _, section := range sections {
		fmt.Fprintf(&page, "\n## %s\n\n| Setting | Default | What it does |\n|---|---|---|\n", section.title)
		for _, s := range section.settings {
			if s.help == "" { // the thresholds of guardrails have a table of their own
				continue
			}
			value := s.current(def)
			if value != "" {
				value = "`" + value + "`"
			}
			fmt.Fprintf(&page, "| `%s` | %s | %s |\n", s.name, value, s.help+formerly(&s))
		}
	}
	writeThresholds(&page, def)
	writeIgnored(&page)
	_, err := io.WriteString(w, strings.TrimPrefix(page.String(), "\n"))
	return err
}

// This function returns a sentence that gives the old name of a setting, or "" if the setting has no old name. The sentence also gives the
// unit, unless the old name includes the unit.
func formerly(s *setting) string {
	switch {
	case s.old == "":
		return ""
	case s.unit == "" || strings.Contains(s.old, "_in_"):
		return fmt.Sprintf(" Formerly `%s`.", s.old)
	}
	return fmt.Sprintf(" Formerly `%s`, in %s.", s.old, s.unit)
}
