package instance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/planner/access"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/undo"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A node that does not know whether its cluster has logins asks again after askAgain, and says so after remindAgain.
const askAgain, remindAgain = 2 * time.Second, 30 * time.Second

// admission keeps a new node from being less protected than its cluster, and a new cluster from beginning with a flaw that is hard to
// correct later. It implements metadata.Admission.
type admission struct {
	cfg     *config.Config
	options *Options
	node    *node.Options
	// peerPort is the value of operations.PeerPort, or "".
	peerPort string
	// logins holds cfg.LoginSettings for the goroutine that answers other nodes.
	logins atomic.Pointer[map[string]string]
}

func newAdmission(cfg *config.Config, f *Options, o *node.Options) *admission {
	a := &admission{cfg: cfg, options: f, node: o}
	if guardsPeers(cfg) {
		a.peerPort = operations.PortGuarded
	} else if exposesPeerPort(cfg, o) {
		a.peerPort = operations.PortOpen
	}
	a.announce(nil)
	return a
}

// Logins implements metadata.Admission.
func (a *admission) Logins() map[string]string { return *a.logins.Load() }

// Protections implements metadata.Admission.
func (a *admission) Protections() map[string]string {
	all := maps.Clone(a.Logins())
	if len(all) > 0 && a.peerPort != "" {
		all[operations.PeerPort] = a.peerPort
	}
	return all
}

// Found implements metadata.Admission.
func (a *admission) Found() error {
	cfg, f := a.cfg, a.options
	if cfg.RackUnknown() && !f.Memory {
		return ConfigError{fmt.Errorf("endpoint_snitch: %s does not find out the zone, because Helenus asks no cloud and runs no Java class. "+
			"A node keeps its rack, so give it its zone with --rack, or --rack %s if there is only one", cfg.Snitch, cfg.Rack)}
	}
	if cfg.Protections.Untold && cfg.LoginsUnnamed() {
		return ConfigError{errors.New("the snapshot does not tell whether its cluster had logins, and the roles may lie on other nodes. " +
			"Give the first node of the new cluster the authenticator and the authorizers that the old one had, " +
			"or HELENUS_AUTHENTICATOR=AllowAllAuthenticator to serve without logins")}
	}
	unguarded := cfg.Internode.SecretFile == "" && !cfg.HasPeerCertificates()
	if cfg.Superuser.Password != "" && unguarded && exposesPeerPort(cfg, a.node) && !f.Insecure && !f.InImage {
		return ConfigError{fmt.Errorf("other machines reach the port for nodes, %v, where they need no login to join and to read all data. "+
			"Set internode_secret_file on all nodes, or give %s if a firewall guards that port", a.node.Listen, f.name("insecure"))}
	}
	return nil
}

// Join implements metadata.Admission.
func (a *admission) Join(members []map[string]string) error { return a.inherit(members) }

// Restore implements metadata.Admission.
func (a *admission) Restore(saved map[string]string) error {
	if saved == nil {
		return a.inherit(nil)
	}
	wasGuarded := saved[operations.PeerPort] == operations.PortGuarded
	if wasGuarded && a.peerPort == operations.PortOpen && !a.cfg.Internode.SecretOptional {
		return ConfigError{fmt.Errorf("the snapshot's node guarded its port for nodes. At %v, other machines would need no login to read all data. "+
			"Give all nodes an internode_secret_file or their certificates, or HELENUS_INTERNODE_SECRET_OPTIONAL=true to leave the port open",
			a.node.Listen)}
	}
	a.cfg.Protections.AwaitsRoles = saved["authenticator"] != "" && !strings.Contains(saved["authenticator"], "AllowAll")
	return a.inherit([]map[string]string{saved})
}

// inherit takes over the logins of the members, or notes that none has told them. It records that at once, because a node that is killed
// afterwards neither joins nor is restored again.
func (a *admission) inherit(members []map[string]string) error {
	lines, err := a.cfg.InheritLogins(members)
	if err != nil {
		return ConfigError{err}
	}
	a.cfg.Protections.Untold = len(members) == 0 && a.cfg.LoginsUnnamed()
	a.announce(lines)
	if len(lines) == 0 && !a.cfg.Protections.Untold && !a.cfg.Protections.AwaitsRoles {
		return nil
	}
	return a.cfg.RememberProtections(a.node.FS, a.node.Dir)
}

// announce logs the lines about protections that were turned on, and tells new nodes of them from now on.
func (a *admission) announce(lines []string) {
	logKept(a.node.Log, lines)
	logins := a.cfg.LoginSettings()
	if a.cfg.Protections.Untold && a.cfg.LoginsUnnamed() {
		logins = nil
	}
	a.logins.Store(&logins)
}

// finish settles the logins of a node that has opened, before it serves clients. It calls beforeWait if that takes other nodes.
func (a *admission) finish(ctx context.Context, n *node.Node, beforeWait func() error) error {
	if a.cfg.LoginsUnnamed() {
		// The node has accepted its folder, so an unreadable record now has no other explanation.
		lines, err := a.cfg.KeepProtections(a.node.FS, a.node.Dir)
		if err != nil {
			return ConfigError{err}
		}
		a.announce(lines)
	}
	if !a.cfg.LoginsUnnamed() {
		a.cfg.Protections.Untold = false
		return nil
	}
	if !a.cfg.Protections.Untold {
		return a.followOthers(ctx, n)
	}
	var reminded time.Time
	for {
		members, err := askForLogins(ctx, n)
		if err == nil {
			return a.inherit(members)
		}
		if errors.Is(err, access.ErrPastUnknown) {
			return ConfigError{fmt.Errorf("%w. Give the node the authenticator and the authorizers that its cluster had", err)}
		}
		if time.Since(reminded) >= remindAgain {
			reminded = time.Now()
			a.node.Log.Warn("The node serves no clients until it knows whether its cluster has logins. Start the nodes that hold the roles, "+
				"or give HELENUS_AUTHENTICATOR=PasswordAuthenticator or AllowAllAuthenticator", slog.Any("reason", err))
		}
		if err := errors.Join(beforeWait(), backoff.Sleep(ctx, askAgain)); err != nil {
			return err
		}
	}
}

// restoreArchive replays the archived commit log. If that brings roles, logins may have been turned on since the snapshot.
func (a *admission) restoreArchive(ctx context.Context, n *node.Node, beforeWait func() error) error {
	before := n.Tables.NewestRole()
	if err := restoreArchive(ctx, a.cfg, n, a.node.Log); err != nil {
		return err
	}
	if !a.cfg.LoginsUnnamed() || n.Tables.NewestRole() <= before {
		return nil
	}
	if err := a.inherit(nil); err != nil {
		return err
	}
	return a.finish(ctx, n, beforeWait)
}

// keepPassword is called if a start is stopped before the node has opened. If that start had a first password, the next one keeps the logins.
func (a *admission) keepPassword() {
	if a.cfg.Superuser.Password == "" || a.node.Dir == "" || !vfs.Exists(a.node.FS, smallfile.Format.Path(a.node.Dir)) {
		return
	}
	if err := a.cfg.RememberProtections(a.node.FS, a.node.Dir); err != nil {
		a.node.Log.Warn("The node cannot record which security settings are on", slog.Any("reason", err))
	}
}

// followOthers turns logins on if all running members have them, so that a start without logins does not leave one node open for good.
func (a *admission) followOthers(ctx context.Context, n *node.Node) error {
	if a.cfg.Protections.IsRevoked("authenticator") || !n.HasPeers() {
		return nil
	}
	members, err := n.LoginsOfOthers(ctx)
	if err != nil || len(members) == 0 {
		return err
	}
	return a.inherit(members)
}

// askForLogins returns the settings of the members that serve clients, or else those that the stored roles show.
func askForLogins(ctx context.Context, n *node.Node) ([]map[string]string, error) {
	if members := n.Inspector.SettingsOfOthers(ctx); len(members) > 0 {
		return members, nil
	}
	past, err := access.New(access.Options{Backend: n.Backend(), Partitioner: n.Partitioner()}).PastSettings(ctx)
	return []map[string]string{past}, err
}

// unrecordedWindow is the undo window for a history whose window is not known, as after version 0.5.0. It is that of the safe start.
const unrecordedWindow = "24h"

// keepUndoWindow gives the node the undo window of its last start, if the settings name none.
func keepUndoWindow(cfg *config.Config, o *node.Options) error {
	name := tuning.UndoWindow.Name
	if !cfg.Protections.IsKept(name) {
		if o.Dir == "" || cfg.Protections.Names(name) || cfg.Tuning.Of(tuning.UndoWindow) > 0 || !undo.Exists(o.FS, o.Storage.LogDir(o.Dir)) {
			return nil
		}
		o.Log.Warn("The node has an undo history but no undo_window, and goes on with " + unrecordedWindow + ". Set that to 0s to delete the history")
		if _, err := cfg.Set(name, name, unrecordedWindow); err != nil {
			return err
		}
	}
	o.Tuning = o.Tuning.With(tuning.UndoWindow, cfg.Tuning.Of(tuning.UndoWindow))
	return nil
}

// protect turns on the protections of the last start that the settings lack. It then checks the settings for logins.
func protect(cfg *config.Config, f *Options, o *node.Options, native netip.Addr) error {
	lines, err := cfg.KeepProtections(o.FS, o.Dir)
	// node.Open gives better advice about a folder that cannot be read at all.
	if err != nil && (!errors.Is(err, config.ErrNoRecord) || errors.Is(err, vfs.ErrDamaged)) {
		return ConfigError{err}
	}
	logKept(o.Log, lines)
	if err := keepUndoWindow(cfg, o); err != nil {
		return err
	}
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
