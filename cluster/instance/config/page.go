package config

import (
	_ "embed"
	"fmt"
	"io"
	"strings"
)

// describedText says in its sections what each honoured setting does.
//
//go:embed described.txt
var describedText string

// WritePage writes all honoured settings as a page in Markdown: names, defaults, what they do.
func WritePage(w io.Writer) error {
	def := Default()
	var page strings.Builder
	for line := range strings.Lines(describedText + describeGuardrails()) {
		line = strings.TrimSuffix(line, "\n")
		if title, ok := strings.CutPrefix(line, "# "); ok {
			fmt.Fprintf(&page, "\n## %s\n\n| Setting | Default | What it does |\n|---|---|---|\n", title)
			continue
		}
		name, text, ok := strings.Cut(line, ": ")
		if !ok {
			continue
		}
		s, _ := find(name)
		if s == nil {
			return fmt.Errorf("a description of %q, which is not a setting", name)
		}
		value := s.current(def)
		if value != "" {
			value = "`" + value + "`"
		}
		fmt.Fprintf(&page, "| `%s` | %s | %s |\n", name, value, text+formerly(s))
	}
	writeThresholds(&page, def)
	writeIgnored(&page)
	_, err := io.WriteString(w, strings.TrimPrefix(page.String(), "\n"))
	return err
}

// formerly names the setting's old name, with its unit unless the name ends in that.
func formerly(s *setting) string {
	switch {
	case s.old == "":
		return ""
	case s.unit == "" || strings.Contains(s.old, "_in_"):
		return fmt.Sprintf(" Formerly `%s`.", s.old)
	}
	return fmt.Sprintf(" Formerly `%s`, in %s.", s.old, s.unit)
}
