// Package audit records what clients do. Main types: Log, the audit log; QueryLog, the full query log; Reader, which
// reads the latter. Both logs are written in the background to files that roll. Source: org.apache.cassandra.audit, fql.
package audit

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Options holds audit_logging_options or full_query_logging_options by name. It is immutable.
type Options map[string]string

// The names of the options, in the order in which nodetool shows them.
var (
	LogOptions = strings.Fields("enabled logger audit_logs_dir " + fileOptions +
		" included_keyspaces excluded_keyspaces included_categories excluded_categories included_users excluded_users")
	QueryLogOptions = strings.Fields("enabled log_dir " + fileOptions)
)

const fileOptions = "archive_command roll_cycle block max_log_size max_queue_weight max_archive_retries"

// AllowCommand is the option that lets nodetool set archive_command.
const AllowCommand = "allow_nodetool_archive_command"

// Defaults returns Cassandra's defaults for LogOptions or QueryLogOptions.
func Defaults(names []string) Options {
	standard := Options{
		"enabled": "false", "logger": "BinAuditLogger", "roll_cycle": "HOURLY", "block": "true", "max_log_size": "17179869184",
		"max_queue_weight": "268435456", "max_archive_retries": "10", "excluded_keyspaces": "system,system_schema,system_virtual_schema",
	}
	o := Options{AllowCommand: "false"}
	for _, name := range names {
		o[name] = standard[name]
	}
	return o
}

var cycles = map[string]time.Duration{"MINUTELY": time.Minute, "HOURLY": time.Hour, "DAILY": 24 * time.Hour}

// With returns a copy of the options in which the named option has the given value. It returns an error if the name or the value is
// invalid.
func (o Options) With(name, value string) (Options, error) {
	if _, ok := o[name]; !ok {
		return nil, errors.New("unknown option")
	}
	var err error
	switch name {
	case "enabled", "block", AllowCommand:
		value = strings.ToLower(value)
		err = oneOf(value, "true", "false")
	case "logger":
		value = strings.TrimPrefix(value, "org.apache.cassandra.audit.")
		err = oneOf(value, "BinAuditLogger", "FileAuditLogger", "NoOpAuditLogger")
	case "roll_cycle":
		value = strings.TrimPrefix(strings.ToUpper(value), "FAST_")
		err = oneOf(value, slices.Sorted(maps.Keys(cycles))...)
	case "max_log_size", "max_queue_weight", "max_archive_retries":
		if n, bad := strconv.ParseUint(value, 10, 62); bad != nil || n == 0 && name != "max_archive_retries" {
			err = fmt.Errorf("expected a positive number, not %q", value)
		}
	case "included_categories", "excluded_categories":
		value = strings.ToUpper(value)
		for _, c := range split(value) {
			err = cmp.Or(err, oneOf(c, Query, DML, DDL, DCL, Other, Auth, Error, Prepare, Transaction))
		}
	}
	if err != nil {
		return nil, err
	}
	o = maps.Clone(o)
	o[name] = value
	return o, nil
}

func oneOf(value string, allowed ...string) error {
	if slices.Contains(allowed, value) {
		return nil
	}
	return fmt.Errorf("expected one of %s, not %q", strings.Join(allowed, ", "), value)
}

func split(list string) (items []string) {
	for s := range strings.SplitSeq(list, ",") {
		if s = strings.TrimSpace(s); s != "" {
			items = append(items, s)
		}
	}
	return items
}

func (o Options) number(name string) int64 {
	// The method With has already validated the value.
	n, _ := strconv.ParseInt(o[name], 10, 64)
	return n
}
