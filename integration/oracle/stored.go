package oracle

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// ReadStored returns the answer to a SELECT of each table and view that the named scripts have left. The rows are read as of the time
// "now", in Unix seconds, so that none expires between two calls.
func (r *Runner) ReadStored(scripts []string, now int32) (tables []Answer, err error) {
	var keyspaces []string
	for _, script := range scripts {
		keyspaces = append(keyspaces, keyspacesOf(script)...)
	}
	for _, keyspace := range keyspaces {
		names, err := r.tablesOf(keyspace)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			text := fmt.Sprintf(`SELECT * FROM %s."%s"`, keyspace, strings.ReplaceAll(name, `"`, `""`))
			lines, err := r.Send(Step{Text: text, Level: levels["ONE"], Now: &now})
			if err != nil {
				return nil, fmt.Errorf("%s: %w", text, err)
			}
			// A compaction may end a warning about tombstones.
			lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "warning ") })
			tables = append(tables, Answer{Title: text, Lines: lines})
		}
	}
	return tables, nil
}

// tablesOf returns the names of the tables and views of a keyspace.
func (r *Runner) tablesOf(keyspace string) (names []string, err error) {
	for _, kind := range []string{"table", "view"} {
		lines, err := r.Ask(fmt.Sprintf("SELECT %s_name FROM system_schema.%[1]ss WHERE keyspace_name = '%s'", kind, keyspace))
		if err != nil {
			return nil, err
		}
		if !strings.HasPrefix(lines[0], "rows ") {
			return nil, fmt.Errorf("cannot list the %ss of %s: %s", kind, keyspace, lines[0])
		}
		for _, line := range lines[1:] {
			name, err := strconv.Unquote(strings.TrimSpace(line))
			if err != nil {
				return nil, fmt.Errorf("%s is no name: %w", line, err)
			}
			names = append(names, name)
		}
	}
	return names, nil
}
