package instance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/planner/access"
	"github.com/helenusdb/helenus/storage/vfs"
)

// admission keeps a new node from being less protected than its cluster, and a new cluster from beginning with a flaw that is hard to
// correct later. It implements metadata.Admission.
type admission struct {
	cfg     *config.Config
	options *Options
	node    *node.Options
	// logins holds cfg.LoginSettings for the goroutine that answers other nodes.
	logins atomic.Pointer[map[string]string]
	// untold says that the node is new or restored, and that neither a member nor the snapshot has told which logins it should have.
	untold bool
	// restored says that the node's files come from a snapshot.
	restored bool
}

func newAdmission(cfg *config.Config, f *Options, o *node.Options) *admission {
	a := &admission{cfg: cfg, options: f, node: o}
	a.logins.Store(new(cfg.LoginSettings()))
	return a
}

// Logins implements metadata.Admission.
func (a *admission) Logins() map[string]string { return *a.logins.Load() }

// Found implements metadata.Admission.
func (a *admission) Found() error {
	cfg, f := a.cfg, a.options
	if cfg.RackUnknown() && !f.Memory {
		return ConfigError{fmt.Errorf("endpoint_snitch: %s does not find out the zone, because Helenus asks no cloud and runs no Java class. "+
			"A node keeps its rack, so give it its zone with --rack, or --rack %s if there is only one", cfg.Snitch, cfg.Rack)}
	}
	unguarded := cfg.Internode.SecretFile == "" && !cfg.HasPeerCertificates()
	if cfg.Superuser.Password != "" && unguarded && exposesPeerPort(cfg, a.node) && !f.Insecure && !f.InImage {
		return ConfigError{fmt.Errorf("other machines reach the port for nodes, %v, where they need no login to join and to read all data. "+
			"Set internode_secret_file on all nodes, or give %s if a firewall guards that port", a.node.Listen, f.name("insecure"))}
	}
	return nil
}

// Join implements metadata.Admission.
func (a *admission) Join(members []map[string]string) error {
	a.untold = len(members) == 0
	return a.inherit(members)
}

// Restore implements metadata.Admission.
func (a *admission) Restore(saved map[string]string) error {
	a.restored = true
	if a.untold = saved == nil; a.untold {
		return nil
	}
	return a.inherit([]map[string]string{saved})
}

// inherit takes over the logins of the members. It records them at once, because a node that is killed after it has registered does not
// join again.
func (a *admission) inherit(members []map[string]string) error {
	lines, err := a.cfg.InheritLogins(members)
	if err != nil {
		return ConfigError{err}
	}
	if a.announce(lines); len(lines) == 0 {
		return nil
	}
	return a.cfg.RememberProtections(a.node.FS, a.node.Dir)
}

// announce logs the lines about protections that were turned on, and tells new nodes of them from now on.
func (a *admission) announce(lines []string) {
	logKept(a.node.Log, lines)
	a.logins.Store(new(a.cfg.LoginSettings()))
}

// finish settles the logins of a node that has opened, before it serves clients.
func (a *admission) finish(ctx context.Context, n *node.Node) error {
	if !a.cfg.LoginsUnnamed() {
		return nil
	}
	// The node has accepted its folder, so an unreadable record now has no other explanation.
	lines, err := a.cfg.KeepProtections(a.node.FS, a.node.Dir)
	if err != nil {
		return ConfigError{err}
	}
	if a.announce(lines); !a.untold {
		return nil
	}
	// Members of version 0.4.0 tell their settings only to another member.
	members := n.Inspector.SettingsOfOthers(ctx)
	if len(members) == 0 && a.restored {
		// The roles cannot be read while their replicas are down. A ring that has no logins must then start all the same.
		past, _ := access.New(access.Options{Backend: n.Backend(), Partitioner: n.Partitioner()}).PastSettings(ctx)
		members = append(members, past)
	}
	return a.inherit(members)
}

// protect turns on the protections of the last start that the settings lack. It then checks the settings for logins.
func protect(cfg *config.Config, f *Options, o *node.Options, native netip.Addr) error {
	lines, err := cfg.KeepProtections(o.FS, o.Dir)
	// node.Open gives better advice about a folder that cannot be read at all.
	if err != nil && (!errors.Is(err, config.ErrNoRecord) || errors.Is(err, vfs.ErrDamaged)) {
		return ConfigError{err}
	}
	logKept(o.Log, lines)
	o.ChecksLogins = cfg.Authenticator != "AllowAllAuthenticator"
	if !native.IsLoopback() && !o.ChecksLogins && !f.Insecure {
		return ConfigError{errors.Join(fmt.Errorf("%s is reachable from other machines and there is no authentication: give %s if that is meant, "+
			"or set a first password (superuser_password), which turns on logins", native, f.name("insecure")), err)}
	}
	if cfg.Authorizer != "AllowAllAuthorizer" && !o.ChecksLogins {
		return ConfigError{fmt.Errorf("%s has authorization enabled which requires AllowAllAuthenticator to enable authentication", cfg.Authorizer)}
	}
	if err := cfg.CheckLogins(); err != nil {
		return ConfigError{err}
	}
	return nil
}

func logKept(log *slog.Logger, lines []string) {
	for _, line := range lines {
		log.Info(line)
	}
}
