package instance

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/planner/session"
)

// This struct turns the audit log, the full query log and sampled tracing on and off.
type recorders struct {
	sessions *session.Handler

	mu   sync.Mutex // held during a change; guards the options and files of logs
	logs []*requestLog
}

// requestLog is the audit log or the full query log.
type requestLog struct {
	enableVerb  admin.Verb[audit.Options, admin.Nothing]
	disableVerb admin.Verb[admin.Nothing, admin.Nothing]
	getVerb     admin.Verb[admin.Nothing, audit.Options]
	block       string
	// The field "standard" holds the log's options as cassandra.yaml gives them. The field "options" holds the values that are currently
	// in force.
	standard, options audit.Options
	// This function opens the log and attaches it to a Recording.
	open func(audit.Options, *session.Recording) (io.Closer, error)
	// This function detaches the log from a Recording.
	remove func(*session.Recording)
	files  io.Closer // nil while the log is off
}

// startRecorders opens the logs that the settings enable. They are closed when ctx ends.
func startRecorders(ctx context.Context, tasks *sync.WaitGroup, cfg *config.Config, f *Options, sessions *session.Handler, native *nativeTransport) error {
	env := audit.Env{Log: native.log, Host: native.controls.self, Archive: func(ctx context.Context, command, path string) error {
		return runCommand(ctx, strings.Fields(command), "%path", path)
	}}
	env.Encryption = logEncryption{native.disk.Load()}
	audited := maps.Clone(cfg.Logs.Audit)
	if audited["audit_logs_dir"] == "" && !f.Memory {
		// The folder cannot collide with a keyspace's folder, because a keyspace's name cannot contain a hyphen.
		audited["audit_logs_dir"] = filepath.Join(cfg.DataDir, "audit-log")
	}
	r := &recorders{sessions: sessions, logs: []*requestLog{{
		enableVerb: admin.EnableAuditLogVerb, disableVerb: admin.DisableAuditLogVerb, getVerb: admin.GetAuditLogVerb,
		block: "audit_logging_options", standard: audited, remove: func(r *session.Recording) { r.Audit = nil },
		open: func(o audit.Options, r *session.Recording) (_ io.Closer, err error) {
			r.Audit, err = audit.Open(o, env)
			return r.Audit, err
		},
	}, {
		enableVerb: admin.EnableFullQueryLogVerb, disableVerb: admin.DisableFullQueryLogVerb, getVerb: admin.GetFullQueryLogVerb,
		block: "full_query_logging_options", standard: cfg.Logs.Queries, remove: func(r *session.Recording) { r.Queries = nil },
		open: func(o audit.Options, r *session.Recording) (_ io.Closer, err error) {
			r.Queries, err = audit.OpenQueryLog(o, env)
			return r.Queries, err
		},
	}}}
	native.controls.parts = append(native.controls.parts, r)
	for _, l := range r.logs {
		if err := r.apply(l, l.standard); err != nil {
			return ConfigError{fmt.Errorf("%s: %w", l.block, err)}
		}
		tasks.Go(func() {
			<-ctx.Done()
			if err := r.disable(l); err != nil {
				native.log.Error("A log file may be incomplete", slog.Any("reason", err))
			}
		})
	}
	return nil
}

// A log stays open for this long after it was replaced, so that requests which still refer to the old log can finish writing.
const handover = 200 * time.Millisecond

// This method restarts or stops a log according to the given options. If the log cannot be opened with the new options, the log keeps
// running with the old ones.
func (r *recorders) apply(l *requestLog, o audit.Options) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	recording, old := r.sessions.Recording(), l.files
	var files io.Closer
	if l.remove(&recording); o["enabled"] == "true" {
		var err error
		// A log with an archive_command cannot be changed while it is on. The old and the new log would briefly be open together, and each
		// would archive the file that the other is still writing.
		if old != nil && o["archive_command"]+l.options["archive_command"] != "" {
			return operations.Refused("a log with an archive_command must be disabled before it is changed")
		}
		if files, err = l.open(o, &recording); err != nil {
			return err
		}
	}
	r.sessions.SetRecording(recording)
	if old != nil && files != nil {
		<-time.After(handover)
	}
	if l.options, l.files = o, files; old != nil {
		return old.Close()
	}
	return nil
}

func (r *recorders) current(l *requestLog) audit.Options {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(l.options)
}

// This method starts a log. The given options override the options from cassandra.yaml.
func (r *recorders) enable(l *requestLog, given map[string]string) (err error) {
	o := maps.Clone(l.standard)
	for name, value := range given {
		if name == audit.AllowCommand || name == "archive_command" && l.standard[audit.AllowCommand] != "true" {
			return operations.Refused("Can't enable log archiving via nodetool unless %s.%s is set to true", l.block, audit.AllowCommand)
		}
		if o, err = o.With(name, value); err != nil {
			return operations.Argument("%s: %v", name, err)
		}
	}
	o["enabled"] = "true"
	if err = r.apply(l, o); errors.Is(err, audit.ErrNoFolder) {
		return operations.Argument("%v", err)
	}
	return err
}

func (r *recorders) disable(l *requestLog) error {
	o := r.current(l)
	o["enabled"] = "false"
	return r.apply(l, o)
}

func (r *recorders) resetQueries(context.Context, admin.Nothing) error {
	l := r.logs[1]
	return errors.Join(r.disable(l), audit.RemoveQueryLog(r.current(l)["log_dir"]), audit.RemoveQueryLog(l.standard["log_dir"]))
}

func (r *recorders) setProbability(_ context.Context, p admin.Probability) error {
	if p.Value < 0 || p.Value > 1 {
		return operations.Argument("Trace probability must be between 0 and 1")
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	recording := r.sessions.Recording()
	recording.TraceProbability = p.Value
	r.sessions.SetRecording(recording)
	return nil
}

func (r *recorders) settings() map[string]string {
	all := map[string]string{}
	for _, l := range r.logs {
		for name, value := range r.current(l) {
			all[l.block+"."+strings.Replace(name, "logger", "logger.class_name", 1)] = value
		}
	}
	delete(all, "full_query_logging_options.enabled") // Cassandra has no such row
	return all
}

func (r *recorders) verbs() []admin.Handler {
	all := []admin.Handler{
		admin.Do(admin.ResetFullQueryLogVerb, r.resetQueries),
		admin.Do(admin.SetTraceProbabilityVerb, r.setProbability),
		admin.GetTraceProbabilityVerb.By(func(context.Context, admin.Nothing) (admin.Probability, error) {
			return admin.Probability{Value: r.sessions.Recording().TraceProbability}, nil
		}),
	}
	for _, l := range r.logs {
		all = append(all,
			admin.Do(l.enableVerb, func(_ context.Context, given audit.Options) error { return r.enable(l, given) }),
			admin.Do(l.disableVerb, func(context.Context, admin.Nothing) error { return r.disable(l) }),
			l.getVerb.By(func(context.Context, admin.Nothing) (audit.Options, error) { return r.current(l), nil }))
	}
	return all
}
