package instance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"sync"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/secret"
	"github.com/helenusdb/helenus/cluster/node"
)

// adminEndpoint is the node's admin endpoint. If the endpoint is off, the field "address" is empty and the field "server" is nil.
type adminEndpoint struct {
	address string
	server  *admin.Server
	serving sync.WaitGroup
	log     *slog.Logger
}

// startAdmin starts the admin endpoint of a node. If the default port is busy, the node runs without the endpoint.
func startAdmin(f *Options, node *node.Node, o admin.Options, certs *clientCerts) (*adminEndpoint, error) {
	log := o.Log
	a := &adminEndpoint{log: log}
	address, err := f.guardAdmin(&o)
	if err != nil {
		return nil, err
	}
	if g := o.Guests; o.Token == "" && g.Remote != nil && g.Local == nil && !g.Remote("", "") {
		log.Info("The node has logins, so other machines must log in at the admin port, although JMX would not ask for that")
	}
	o.TLS, o.TokenTLS = certs != nil, certs == nil && o.Token != ""
	if o.TokenTLS {
		store, err := admin.RandomCertificates()
		if err != nil {
			return nil, fmt.Errorf("admin endpoint: %w", err)
		}
		certs = &clientCerts{Store: store, optional: true, log: log}
	}
	l, err := f.listen(address.String(), "admin-port", "admin-address")
	if portIsTaken(err) && !f.AdminGiven {
		log.Warn("The admin endpoint is off: its port is taken. Give --admin-port to use another one", slog.String("address", address.String()))
		return a, nil
	}
	if err != nil {
		return nil, fmt.Errorf("admin endpoint: %w", err)
	}
	if certs != nil {
		// Even with OnlyTLS the listener accepts plain connections, because health probes and metrics do not need TLS.
		l, o.OnlyTLS = &certListener{l, certs, true}, !certs.optional
	}
	a.address, a.server = l.Addr().String(), admin.New(node.AdminParts(), o)
	node.Inspector.HandleAdmin(a.server.ServePeer)
	a.serving.Go(func() {
		if err := a.server.Serve(l); err != nil {
			log.Error("Admin endpoint", slog.String("error", err.Error()))
		}
	})
	log.Info("Starting listening for nodetool on " + a.address)
	return a, nil
}

// guardAdmin reads the admin endpoint's token into o. It returns the endpoint's address, if the endpoint is protected well enough for it.
func (f *Options) guardAdmin(o *admin.Options) (address netip.AddrPort, err error) {
	if o.Token, err = secret.Read(f.AdminTokenFile, secret.Kind{Name: "token", MinBytes: 16, Text: true}); err != nil {
		return address, ConfigError{fmt.Errorf("--admin-token-file: %w", err)}
	}
	o.Guests = f.AdminGuests
	host := cmp.Or(f.AdminAddress, "127.0.0.1")
	address, err = Resolve(host, f.AdminPort)
	if err == nil {
		err = o.Check(address.Addr())
	}
	if err != nil {
		return address, ConfigError{fmt.Errorf("admin endpoint: %w", err)}
	}
	return address, nil
}

// newAdminCerts reads the certificates that admin_encryption_options names. It returns nil if encryption is off.
func newAdminCerts(e *config.Encryption, log *slog.Logger) (*clientCerts, error) {
	if e.Enabled && cmp.Or(e.RequireClientAuth, "false") != "false" {
		return nil, errors.New("admin_encryption_options.require_client_auth is not supported: callers give the token or a login")
	}
	return newClientCerts("admin_encryption_options", e, log)
}

// stop closes the endpoint and cancels its requests.
func (a *adminEndpoint) stop() {
	if a.server == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTime)
	defer cancel()
	if err := a.server.Close(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		a.log.Error("Admin endpoint", slog.String("error", err.Error()))
	}
	a.serving.Wait()
}
