package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/tuning"
)

// settingsService carries out the nodetool commands that read and change settings while the node runs.
type settingsService struct{ *core }

// timeout returns a pointer to the request timeout of the given kind, such as "read". It returns nil if the kind is not an adjustable
// request timeout.
func timeout(t *coordinator.Timeouts, kind string) *time.Duration {
	switch kind {
	case "read":
		return &t.Read
	case "range":
		return &t.Range
	case "write":
		return &t.Write
	case "counterwrite":
		return &t.Counter
	case "cascontention":
		return &t.CAS
	case "truncate":
		return &t.Truncate
	case "misc":
		return &t.Misc
	}
	return nil
}

// connectionTimeout returns a pointer to the connection timeout of the given kind. It returns nil if the kind is not an adjustable
// connection timeout.
func connectionTimeout(p *messaging.Patience, kind string) *time.Duration {
	switch kind {
	case "internodeconnect":
		return &p.Connect
	case "internodeuser":
		return &p.User
	}
	return nil
}

// Timeout implements admin.Switches.
func (ss *settingsService) Timeout(kind string) (ms int64, err error) {
	t := ss.coord.Timeouts()
	if d := timeout(&t, kind); d != nil {
		return d.Milliseconds(), nil
	}
	p := messaging.Limits{}.Patience()
	if ss.peers != nil {
		p = ss.peers.Patience()
	}
	if d := connectionTimeout(&p, kind); d != nil {
		return d.Milliseconds(), nil
	}
	return 0, unknownTimeout(kind)
}

// Timeouts returns how long the coordinator waits for replicas.
func (ss *settingsService) Timeouts() Timeouts { return ss.coord.Timeouts() }

// SetTimeout implements admin.Switches.
func (ss *settingsService) SetTimeout(kind string, ms int64) error {
	t, p := ss.coord.Timeouts(), messaging.Patience{}
	d := timeout(&t, kind)
	if ss.peers != nil && d == nil {
		p = ss.peers.Patience()
		d = connectionTimeout(&p, kind)
	}
	switch {
	case d == nil:
		return unknownTimeout(kind)
	case ms == 0:
		return admin.Argument("a timeout of 0 ms leaves replicas no time to answer")
	case ms > int64(24*time.Hour/time.Millisecond):
		return admin.Argument("a timeout of more than a day")
	}
	*d = time.Duration(ms) * time.Millisecond
	ss.coord.SetTimeouts(t)
	text := fmt.Sprint(ms, "ms")
	if p != (messaging.Patience{}) {
		ss.peers.SetPatience(p)
	} else if *d == *timeout(&ss.opts.Timeouts, kind) {
		text = ""
	}
	ss.settings.Show(settingOfTimeout[kind], text)
	return nil
}

// unknownTimeout returns the error for an unsupported kind of timeout.
func unknownTimeout(kind string) error {
	if slices.Contains(admin.TimeoutKinds, kind) {
		return admin.Unsupported("the timeout %s is of connections that this node does not have", kind)
	}
	return admin.Argument("Timeout type requires one of (%s (general rpc_timeout_in_ms))", strings.Join(admin.TimeoutKinds, ", "))
}

// settingOfTimeout maps each kind of timeout to the name of its setting. It lists the timeouts that can be changed while a node runs.
var settingOfTimeout = map[string]string{
	"read": "read_request_timeout", "range": "range_request_timeout", "write": "write_request_timeout", "counterwrite": "counter_write_request_timeout",
	"cascontention": "cas_contention_timeout", "truncate": "truncate_request_timeout", "misc": "request_timeout",
	"internodeconnect": "internode_tcp_connect_timeout", "internodeuser": "internode_tcp_user_timeout",
}

// Setting implements admin.Switches.
func (ss *settingsService) Setting(name string) (int, error) {
	s, err := tuning.Find(name)
	if err != nil {
		return 0, admin.Argument("%v", err)
	}
	return ss.settings.Get(s), nil
}

// SetSetting implements admin.Switches.
func (ss *settingsService) SetSetting(name string, value int) error {
	s, err := tuning.Find(name)
	switch {
	case err != nil:
		return admin.Argument("%v", err)
	case value < s.Least:
		return admin.Argument("%s cannot be less than %d", name, s.Least)
	case value > s.Most:
		return admin.Refused("%s cannot be more than %d%s", name, s.Most, s.Unit)
	}
	ss.settings.Set(s, value)
	return nil
}

// LogLevels implements admin.Switches.
func (ss *settingsService) LogLevels() map[string]string {
	if f := ss.facts.Load().LogLevels; f != nil {
		return f()
	}
	return nil
}

// SetLogLevel implements admin.Switches.
func (ss *settingsService) SetLogLevel(logger, level string) error {
	f := ss.facts.Load().SetLogLevel
	if f == nil {
		return admin.Unsupported("the log of this node has no levels")
	}
	return f(logger, level)
}

// ReloadCertificates reads the certificates for connections between nodes again.
func (ss *settingsService) ReloadCertificates() error {
	if ss.peers != nil {
		return ss.peers.ReloadCertificates()
	}
	return nil
}
