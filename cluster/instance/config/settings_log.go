package config

import (
	"time"

	"github.com/helenusdb/helenus/cql/audit"
)

var logSettings = section{"Request logs", []setting{
	logOptions("audit_logging_options", func(c *Config) *audit.Options { return &c.Logs.Audit }).
		byDefault(audit.Defaults(audit.LogOptions)).
		says("The options of the audit log. See [Request logs](request-logs.md)."),
	logOptions("full_query_logging_options", func(c *Config) *audit.Options { return &c.Logs.Queries }).
		byDefault(audit.Defaults(audit.QueryLogOptions)).
		says("The default options for `nodetool enablefullquerylog`."),
	duration("slow_query_log_timeout", "slow_query_log_timeout_in_ms", func(c *Config) *time.Duration { return &c.Logs.SlowQuery }).
		byDefault(500 * time.Millisecond).
		says("Log each SELECT that takes longer than this. 0ms turns the slow query log off."),
}}
