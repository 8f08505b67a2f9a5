package instance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"sync"
	"syscall"

	"github.com/helenusdb/helenus/cluster"
	"github.com/helenusdb/helenus/cluster/admin"
)

// adminEndpoint is a running admin endpoint, or none: its address is "" then.
type adminEndpoint struct {
	address string
	server  *admin.Server
	serving sync.WaitGroup
	log     *slog.Logger
}

// startAdmin starts the admin endpoint of a node. If the default port is busy, the node runs without the endpoint.
func startAdmin(f *Options, node *cluster.Node, o admin.Options) (*adminEndpoint, error) {
	log := o.Log
	a := &adminEndpoint{log: log}
	var err error
	if o.Token, err = readToken(f.AdminTokenFile); err != nil {
		return nil, ConfigError{fmt.Errorf("--admin-token-file: %w", err)}
	}
	host := cmp.Or(f.AdminAddress, "127.0.0.1")
	address, err := Resolve(host, f.AdminPort)
	if err == nil {
		err = o.Check(address.Addr())
	}
	if err != nil {
		return nil, ConfigError{fmt.Errorf("admin endpoint: %w", err)}
	}
	l, err := f.listen(address.String(), "admin-port", "admin-address")
	if errors.Is(err, syscall.EADDRINUSE) && !f.AdminGiven {
		log.Warn("The admin endpoint is off: its port is taken. Give --admin-port to use another one", slog.String("address", address.String()))
		return a, nil
	}
	if err != nil {
		return nil, fmt.Errorf("admin endpoint: %w", err)
	}
	a.address, a.server = l.Addr().String(), admin.New(node, o)
	a.serving.Go(func() {
		if err := a.server.Serve(l); err != nil {
			log.Error("Admin endpoint", slog.String("error", err.Error()))
		}
	})
	log.Info("Starting listening for nodetool on " + a.address)
	return a, nil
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

// minToken and maxToken bound a token, in bytes.
const (
	minToken = 16
	maxToken = 4 << 10
)

// readToken returns the token in a file, "" when no file is named.
func readToken(name string) (string, error) {
	if name == "" {
		return "", nil
	}
	file, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil {
		return "", err
	} else if mode := info.Mode().Perm(); mode&0o077 != 0 && runtime.GOOS != "windows" {
		return "", fmt.Errorf("%s: the file of the token can be read by others (mode %04o): make it 0600", name, mode)
	}
	b, err := io.ReadAll(io.LimitReader(file, maxToken+1))
	if err != nil {
		return "", err
	}
	token := strings.TrimSpace(string(b))
	if len(token) < minToken || len(b) > maxToken {
		return "", fmt.Errorf("%s: a token has %d to %d bytes", name, minToken, maxToken)
	}
	return token, nil
}
