package main

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/format"
)

// version is the release number. The commit is read from the build information instead.
const version = "0.5.0"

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

// asksForVersion reports whether cobra would answer args with the program's version. The program answers first, because cobra's text can be
// changed only by a template, and linking text/template adds about 10 MB.
func asksForVersion(root *cobra.Command, args []string) bool {
	if cmd, _, err := root.Find(args); err != nil || cmd != root {
		return false
	}
	flags := pflag.NewFlagSet(root.Name(), pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	wantsVersion, wantsHelp := flags.BoolP("version", "v", false, ""), flags.BoolP("help", "h", false, "")
	if flags.Parse(args) != nil || !*wantsVersion || *wantsHelp {
		return false
	}
	// Find does not know the verbs for shell completion, because cobra adds them later.
	return flags.Arg(0) != "completion" && !strings.HasPrefix(flags.Arg(0), cobra.ShellCompRequestCmd)
}

// printVersionLine answers --version, and returns the exit code.
func printVersionLine() int {
	if _, err := fmt.Fprint(os.Stdout, versionLine()); err != nil {
		fmt.Fprintf(os.Stderr, "helenus: %v\n", err)
		return 1
	}
	return 0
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
