package instance

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql/certs"
)

// clientCerts holds the certificates for encrypting connections with clients. A nil *clientCerts means that connections are not encrypted.
type clientCerts struct {
	*certs.Store
	optional bool // plain connections are accepted too
	log      *slog.Logger

	mu sync.Mutex // guards seen
	// This is the time of the last check for changes in the certificate files.
	seen time.Time
	// warnings limits the warnings about a certificate that expires soon.
	warnings rate.Sometimes
}

// newClientCerts reads the certificates that a block of encryption options names. It returns nil if the block does not enable encryption.
func newClientCerts(block string, e *config.Encryption, log *slog.Logger) (*clientCerts, error) {
	if !e.Enabled {
		return nil, nil
	}
	o := certificates(e, log)
	o.Block, o.ClientAuth = block, cmp.Or(o.ClientAuth, "false")
	o.Refused = logRefusals(block, log)
	s, err := certs.New(o)
	if err != nil {
		return nil, err
	}
	c := &clientCerts{Store: s, optional: e.Optional, log: log, seen: time.Now(), warnings: rate.Sometimes{Interval: 24 * time.Hour}}
	c.warnIfEnding()
	return c, nil
}

// logRefusals returns a function that logs why a client's certificate was refused, because the client learns only that it was. The lines
// are limited, since anybody who reaches the port can cause them.
func logRefusals(block string, log *slog.Logger) func(net.Addr, *x509.Certificate, error) {
	lines := rate.NewLimiter(rate.Every(10*time.Second), 10)
	return func(client net.Addr, c *x509.Certificate, reason error) {
		if lines.Allow() {
			log.Warn("A client's certificate is refused", slog.String("options", block), slog.Any("client", client),
				slog.String("subject", fmt.Sprintf("%.200s", c.Subject)), slog.Any("reason", reason))
		}
	}
}

// offeredCerts reads the certificates of a client port on which nobody has enabled TLS. If that fails, it returns nil.
func offeredCerts(e config.Encryption, log *slog.Logger) *clientCerts {
	e.Enabled, e.Optional = true, true
	c, err := newClientCerts("client_encryption_options", &e, log)
	if err != nil {
		log.Warn("Clients cannot use TLS", slog.Any("reason", err))
	}
	return c
}

func (c *clientCerts) warnIfEnding() {
	if text := c.Ending(time.Now()); text != "" {
		c.warnings.Do(func() { c.log.Warn(text + ": renew it") })
	}
}

// This method returns a text for the log that says whether the connections on a port are encrypted. Source:
// org.apache.cassandra.config.EncryptionOptions.TlsEncryptionPolicy.
func (c *clientCerts) policy(optional bool) string {
	switch {
	case c == nil:
		return "unencrypted"
	case optional:
		return "optionally encrypted"
	}
	return "encrypted"
}

// certsFresh is the least time between two checks of the certificate files.
const certsFresh = 10 * time.Second

// refresh reloads the certificate files if they have changed. It skips the check if the last one was less than certsFresh ago.
func (c *clientCerts) refresh() {
	c.mu.Lock()
	due := time.Since(c.seen) > certsFresh
	if due {
		c.seen = time.Now()
	}
	c.mu.Unlock()
	if !due {
		return
	}
	changed, err := c.Reload()
	switch {
	case err != nil:
		c.log.Error("the new certificates for clients cannot be used: the old ones stay", slog.Any("reason", err))
	case changed:
		c.log.Info("read new certificates for clients", slog.Time("expire", c.Expires()))
	}
	c.warnIfEnding()
}

// listener wraps l with TLS.
func (c *clientCerts) listener(l net.Listener, optional bool) net.Listener {
	if c == nil {
		return l
	}
	return &certListener{l, c, optional}
}

type certListener struct {
	net.Listener
	certs *clientCerts
	plain bool // connections without TLS are accepted too
}

// Accept implements net.Listener. The handshake is made by the first read.
func (l *certListener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.certs.refresh()
	if l.plain {
		return l.certs.Either(nc), nil
	}
	return l.certs.Conn(nc, nil), nil
}
