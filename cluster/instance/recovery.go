package instance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/history"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cluster/instance/lastbackup"
	"github.com/helenusdb/helenus/cluster/instance/rehearsal"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cluster/peers/seeds"
	"github.com/helenusdb/helenus/cql/certs"
	"github.com/helenusdb/helenus/internal/event"
)

// recovery tells whether a running node could be brought back: whether it would start now, and how old its last backup is.
type recovery struct {
	noteEvent func(history.Event)

	node     *node.Node
	running  *config.Config
	options  Options
	hasPeers bool
	log      *slog.Logger
	started  time.Time
	// These fields hold the certificates that are in use. Each is nil if its port has none.
	peerCerts               *certs.Store
	clientCerts, adminCerts *clientCerts

	starts  *rehearsal.Rehearsal
	backups *lastbackup.Record
}

func newRecovery(life context.Context, cfg *config.Config, f *Options, node *node.Node, o *node.Options, native *nativeTransport) *recovery {
	r := &recovery{node: node, running: cfg, options: *f, hasPeers: o.Peers != nil, log: o.Log, started: time.Now(), backups: lastbackup.Open(o.FS, o.Dir, o.Log)}
	r.clientCerts, r.adminCerts = native.certs, native.adminCerts
	if o.Peers != nil && o.Peers.Encryption != nil {
		r.peerCerts = o.Peers.Encryption.Store
	}
	r.options.Disk = nil // a trial reads the files through the running node
	r.starts = rehearsal.New(func() error {
		if err := r.tryStart(life); life.Err() == nil {
			return err
		}
		return rehearsal.ErrUnknown
	}, o.Log)
	return r
}

// settingsNow reads the settings again. A node that is embedded in another program has only those that it runs with.
func (r *recovery) settingsNow() (*config.Config, error) {
	if r.options.Reconfigure == nil {
		return r.running, nil
	}
	return r.options.Reconfigure()
}

// tryStart takes those steps of a start that read the settings and what they name. It opens no port and changes no file.
func (r *recovery) tryStart(ctx context.Context) error {
	f, quiet := &r.options, slog.New(slog.DiscardHandler)
	cfg, err := r.settingsNow()
	if err != nil {
		return err
	}
	var b Budget
	if cfg != r.running {
		if b, err = Divide(cfg); err != nil {
			return err
		}
	}
	t, err := newTransport(cfg, f, quiet)
	if err != nil {
		return err
	}
	o, err := startOptions(cfg, f, &b, t.address, quiet)
	if err != nil {
		return err
	}
	if err := errors.Join(r.tryPeers(cfg, o), r.tryAdmin(cfg), t.certs.checkExpiry("client"), t.adminCerts.checkExpiry("admin")); err != nil {
		return err
	}
	if o.Dir == "" {
		return nil
	}
	if err := errors.Join(r.node.Fits(o), r.node.Encryption.Rehearse(ctx, o.Encryption.Keys())); err != nil {
		return err
	}
	for _, dir := range cfg.Archiving.RestoreDirs {
		if _, err := os.Stat(dir); err != nil {
			return fmt.Errorf("restore_directories: %w", err)
		}
	}
	if !slices.Equal(namedFolders(cfg), namedFolders(r.running)) {
		return fmt.Errorf("%w: the settings name other folders than the node uses", rehearsal.ErrUnknown)
	}
	return nil
}

// namedFolders returns the folders that a start opens.
func namedFolders(cfg *config.Config) []string {
	return append(nodeFolders(cfg), cfg.Logs.Audit["audit_logs_dir"], cfg.Logs.Queries["log_dir"])
}

// tryPeers reads what the node needs to talk to other nodes into o.Peers.
func (r *recovery) tryPeers(cfg *config.Config, o *node.Options) error {
	if !r.hasPeers && len(cfg.Seeds) == 0 {
		return nil
	}
	for _, seed := range cfg.Seeds {
		if _, err := seeds.Parse(seed, cfg.StoragePort); err != nil {
			return err
		}
	}
	o.Peers = &node.PeerOptions{StableName: cfg.StableName}
	if err := connections(&cfg.Internode, o.Peers, o.Log); err != nil || o.Peers.Encryption == nil {
		return err
	}
	if err := checkExpiry("server", o.Peers.Encryption.Store); err != nil || r.peerCerts == nil {
		return err
	}
	return r.peerCerts.Distrusted()
}

// certificates returns the stores of all ports that have certificates.
func (r *recovery) certificates() (all []*certs.Store) {
	for _, c := range []*clientCerts{r.clientCerts, r.adminCerts} {
		if c != nil {
			c.refresh() // a port without new connections has not noticed a renewal
			all = append(all, c.Store)
		}
	}
	if r.peerCerts != nil {
		all = append(all, r.peerCerts)
	}
	return all
}

func (r *recovery) tryAdmin(cfg *config.Config) error {
	if r.options.NoAdmin {
		return nil
	}
	var o admin.Options
	if password, certificate := cfg.Logins(); (password || certificate) && !cfg.AdminForAllUsers {
		// Only the presence of logins decides which addresses the endpoint may have.
		o.Login = func(context.Context, string, string, netip.Addr) error { return errors.ErrUnsupported }
	}
	_, err := r.options.guardAdmin(&o)
	return err
}

func (c *clientCerts) checkExpiry(port string) error {
	if c == nil {
		return nil
	}
	return checkExpiry(port, c.Store)
}

// checkExpiry returns an error if a certificate has expired. Open connections outlive that, so it would show only after a restart.
func checkExpiry(port string, s *certs.Store) error {
	if at := s.Expires(); at.Before(time.Now()) {
		return fmt.Errorf("the certificate of %s_encryption_options has expired on %s, so nobody would connect", port, at.Format(time.DateOnly))
	}
	return nil
}

func (r *recovery) facts(ctx context.Context) checkup.Recovery {
	f := checkup.Recovery{Start: operations.Safe, BackupAge: r.backups.Age(), BackupLacks: r.backups.Partial()}
	if err := r.starts.Now(ctx); errors.Is(err, rehearsal.ErrUnknown) {
		f.Start, f.Reason = operations.Unknown, err.Error()
	} else if err != nil {
		f.Start, f.Reason = operations.Unsafe, err.Error()
	} else if cfg, err := r.settingsNow(); err == nil { // the next trial reports an error
		f.EndingTokens, f.UncheckedTokens = keysource.Endings(ctx, cfg.Keys, r.started)
	}
	for _, s := range r.certificates() {
		// The trial of a start has already reported a certificate that has expired.
		if text := s.Ending(time.Now()); text != "" && s.Expires().After(time.Now()) {
			f.EndingCertificates = append(f.EndingCertificates, text)
		}
	}
	return f
}

func (r *recovery) addMetrics(m *metrics.Node) {
	m.Own("would_start", "1 if the settings, keys, certificates and secret files would let the node start.", metrics.One(r.starts.Last() == nil))
	all := r.certificates()
	m.Own("certificate_ending", "1 if one of the node's own certificates should have been renewed by now.",
		metrics.One(slices.ContainsFunc(all, func(s *certs.Store) bool { return s.Ending(time.Now()) != "" })))
	if len(all) > 0 {
		first := slices.MinFunc(all, func(a, b *certs.Store) int { return a.Expires().Compare(b.Expires()) })
		m.Own("certificate_expiry_seconds", "Time until the first of the node's own certificates expires.", first.Expires().Unix()-time.Now().Unix())
	}
	if age := r.backups.Age(); age != nil {
		m.Own("backup_age_seconds", "Time since the snapshot of the last complete backup.", *age)
	}
}

func (*recovery) settings() map[string]string { return nil }

func (r *recovery) verbs() []admin.Handler {
	return []admin.Handler{admin.Do(admin.NoteBackupVerb, func(_ context.Context, n admin.BackupNote) error {
		r.noteEvent(history.Event{Kind: event.Backup, Subject: "backup", Text: "A backup was completed"})
		return r.backups.Note(n)
	})}
}
