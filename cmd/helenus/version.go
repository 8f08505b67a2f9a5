package main

import (
	"fmt"
	"regexp"
	"runtime/debug"
	"sync"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/format"
)

// version is the release number. The commit is read from the build information instead.
const version = "0.1.0"

func versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version, and the formats of data folders that it opens",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "%sData formats %d to %d\n", versionLine(), format.V1, format.Newest)
			return err
		},
	}
}

// versionLine names the release, the commit and the compatible Cassandra version.
func versionLine() string {
	from := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		if c := commitOf(info); c != "" {
			from = " (" + c + ")"
		}
	}
	return fmt.Sprintf("Helenus %s%s (Cassandra %s compatible, CQL %s, protocol v3-v5)\n", version, from, cql.ReleaseVersion, cql.LanguageVersion)
}

// pseudoVersion matches the version that Go gives to a commit without a tag, such as v0.0.0-20261220112545-0abfd7e14bd7.
var pseudoVersion = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^v.*[-.]\d{14}-([0-9a-f]{12})(\+.*)?$`)
})

// commitOf returns the first 12 digits of the hash of the binary's commit. After `go install` of a tag, the commit is unknown, and
// commitOf returns the tag.
func commitOf(info *debug.BuildInfo) string {
	revision, changed := "", ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision" && len(s.Value) >= 12:
			revision = s.Value[:12]
		case s.Key == "vcs.modified" && s.Value == "true":
			changed = ", changed"
		}
	}
	if revision != "" {
		return revision + changed
	}
	if m := pseudoVersion().FindStringSubmatch(info.Main.Version); m != nil {
		return m[1]
	}
	if info.Main.Version == "(devel)" {
		return ""
	}
	return info.Main.Version
}
