package backupcmd

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/backup"
)

// parseExcerpt reads the flags --table, --keyspace and --as of helenus restore. It returns nil if neither --table nor --as is given.
func parseExcerpt(cmd *cobra.Command, tables, keyspaces []string, as string) (*backup.Excerpt, error) {
	var e backup.Excerpt
	renames := cmd.Flags().Changed("as")
	names := slices.Concat(tables, keyspaces)
	switch {
	case !renames && !cmd.Flags().Changed("table"):
		return nil, nil
	case len(names) != 1 || cmd.Flags().Changed("once"):
		return nil, errors.New("--table and --as take either one table or one keyspace, and do not go with --once")
	case !renames:
		as = names[0]
	case as == names[0]:
		return nil, errors.New("--as names the original: leave it out, or give another name")
	}
	form, wanted := `^\w{1,48}$`, "--keyspace and --as each take the name of a keyspace"
	if len(tables) > 0 {
		form, wanted = `^\w{1,48}\.\w+$`, "--table and --as each take KEYSPACE.TABLE"
	}
	if valid := regexp.MustCompile(form); !valid.MatchString(names[0]) || !valid.MatchString(as) {
		return nil, errors.New(wanted)
	}
	e.Keyspace, e.Table, _ = strings.Cut(names[0], ".")
	e.AsKeyspace, e.AsTable, _ = strings.Cut(as, ".")
	return &e, nil
}
