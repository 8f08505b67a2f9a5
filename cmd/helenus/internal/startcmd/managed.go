package startcmd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
	"github.com/helenusdb/helenus/cmd/helenus/internal/management"
	"github.com/helenusdb/helenus/storage/smallfile"
)

// This file has the behavior of the container image under cass-operator. Source: k8ssandra/cass-operator, construct_podtemplatespec.go.

// serveManaged serves the management API until ctx ends, and runs a node when the operator orders that.
func serveManaged(ctx context.Context, cfg *config.Config, f *Flags, log *slog.Logger) error {
	// With --rejoin, a node that has left the ring would join again just before the operator deletes its volume.
	if f.rejoin {
		return instance.ConfigError{Err: errors.New("--rejoin cannot be used with USE_MGMT_API: the operator decides which pods are members. " +
			"Its task replacenode brings a removed node back")}
	}
	api, err := management.New(management.Options{
		StartMark: filepath.Join(os.TempDir(), "helenus-start-order"), LeaveMark: filepath.Join(cfg.DataDir, "decommission.requested"),
		HandOverMark: filepath.Join(cfg.DataDir, smallfile.HandOverMark), Log: log,
	})
	if err != nil {
		return err
	}
	l, err := listenForOperator(cfg, log)
	if err != nil {
		return instance.ConfigError{Err: fmt.Errorf("management API: %w", err)}
	}
	defer api.Close()
	go func() {
		if err := api.Serve(l); err != nil {
			log.Error("Management API", slog.String("error", err.Error()))
		}
	}()
	if !image.IsYes(os.Getenv("MGMT_API_EXPLICIT_START")) {
		api.Order("")
	}
	select {
	case replace := <-api.Orders():
		cfg.ReplaceAddress = cmp.Or(replace, cfg.ReplaceAddress)
	case <-ctx.Done():
		return nil
	}
	f.NoDefaultRole, f.manager = true, api
	if err := Serve(ctx, cfg, f, log); !errors.Is(err, metadata.ErrRemoved) || !api.Removed() {
		return err
	}
	log.Info("DECOMMISSIONED: This node has left the cluster, and waits for the operator to delete its pod")
	<-ctx.Done()
	return nil
}

// listenForOperator opens the port of the management API. If the node serves CQL clients only on loopback, the port is on loopback too.
// Otherwise it is open on all addresses.
func listenForOperator(cfg *config.Config, log *slog.Logger) (net.Listener, error) {
	var secure *tls.Config
	authority, certificate, key := os.Getenv("MGMT_API_TLS_CA_CERT_FILE"), os.Getenv("MGMT_API_TLS_CERT_FILE"), os.Getenv("MGMT_API_TLS_KEY_FILE")
	switch {
	case authority+certificate+key == "":
		log.Warn("The management API has no login and no TLS: whoever reaches its port can make a superuser")
	case authority == "" || certificate == "" || key == "":
		return nil, errors.New("TLS needs all of MGMT_API_TLS_CA_CERT_FILE, MGMT_API_TLS_CERT_FILE and MGMT_API_TLS_KEY_FILE")
	default:
		var err error
		if secure, err = management.TLS(authority, certificate, key); err != nil {
			return nil, err
		}
	}
	host := ""
	if a, err := netip.ParseAddr(cfg.RPCAddress); err == nil && a.IsLoopback() {
		host = cfg.RPCAddress
	}
	l, err := net.Listen("tcp", net.JoinHostPort(host, cmp.Or(os.Getenv("MGMT_API_LISTEN_TCP_PORT"), "8080")))
	if err != nil {
		return nil, err
	}
	log.Info("Starting listening for the management API on " + l.Addr().String())
	if secure != nil {
		l = tls.NewListener(l, secure)
	}
	return l, nil
}
