package instance

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/secret"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cql/certs"
)

// This function copies the settings for connections between nodes into the given PeerOptions.
func connections(c *config.Internode, p *node.PeerOptions, log *slog.Logger) (err error) {
	p.Limits = messaging.Limits{
		Send: c.SendBytes, SendPeer: c.SendPeerBytes, SendAll: c.SendAllBytes,
		Receive: c.ReceiveBytes, ReceivePeer: c.ReceivePeerBytes, ReceiveAll: c.ReceiveAllBytes,
		MaxMessage: int(c.MaxMessageBytes),
		SendBuffer: int(c.SendBufferBytes), ReceiveBuffer: int(c.ReceiveBufferBytes),
	}
	if p.Compression, err = scope(c.Compression); err != nil {
		return err
	}
	e := &c.Encryption
	o := messaging.EncryptionOptions{
		Optional: e.Optional, RequireEndpointVerification: e.RequireEndpointVerification, Options: certificates(e, log),
	}
	if o.InternodeEncryption, err = scope(e.InternodeEncryption); err != nil {
		return err
	}
	if c.SecretFile != "" {
		if o.InternodeEncryption != messaging.ScopeNone {
			return errors.New("set internode_secret_file or server_encryption_options.internode_encryption, not both")
		}
		if o, err = bySecret(c); err != nil {
			return fmt.Errorf("internode_secret_file: %w", err)
		}
	}
	if o.InternodeEncryption != messaging.ScopeNone || o.Optional {
		p.Encryption, err = messaging.NewEncryption(o)
	}
	if err != nil || p.Encryption == nil {
		return err
	}
	if err := p.Encryption.Distrusted(); err != nil {
		log.Warn("The certificates for connections between nodes look wrong", slog.Any("reason", err))
	}
	return nil
}

// bySecret returns the options for encrypting internode connections with certificates that are derived from the shared secret.
func bySecret(c *config.Internode) (o messaging.EncryptionOptions, err error) {
	o = messaging.EncryptionOptions{InternodeEncryption: messaging.ScopeAll, Optional: c.SecretOptional, Fallback: c.SecretOptional}
	shared, err := secret.Read(c.SecretFile, secret.Kind{Name: "secret", MinBytes: 32})
	if err == nil {
		o.Options, err = certs.FromSecret(shared)
	}
	return o, err
}

// guardsPeers reports whether every node that connects must show the secret or a certificate.
func guardsPeers(cfg *config.Config) bool {
	c, e := &cfg.Internode, &cfg.Internode.Encryption
	return c.SecretFile != "" && !c.SecretOptional || e.InternodeEncryption == "all" && !e.Optional && cmp.Or(e.RequireClientAuth, "true") == "true"
}

// encryptsPeers reports whether all connections with other nodes use TLS.
func encryptsPeers(cfg *config.Config) bool {
	e := &cfg.Internode.Encryption
	return guardsPeers(cfg) || e.InternodeEncryption == "all" && !e.Optional
}

// exposesPeerPort reports whether the node listens for other nodes beyond loopback.
func exposesPeerPort(cfg *config.Config, o *node.Options) bool {
	return o.Peers != nil && (!o.Listen.Addr().IsLoopback() || cfg.ListenOnBroadcast && !o.Internode.Addr().IsLoopback())
}

// warnIfOpen logs a warning if clients must log in, but any machine that reaches the internode port can still join the cluster.
func warnIfOpen(cfg *config.Config, o *node.Options) {
	if password, certificate := cfg.Logins(); (password || certificate) && !guardsPeers(cfg) && exposesPeerPort(cfg, o) {
		o.Log.Warn("Logins do not guard the port for other nodes: whoever reaches it can join and read all data and password hashes. " +
			"Set internode_secret_file on all nodes, without internode_secret_optional")
	}
}

// This function extracts the certificate options from an encryption block.
func certificates(e *config.Encryption, log *slog.Logger) certs.Options {
	if _, dropped := certs.Suites(e.CipherSuites); len(dropped) > 0 {
		log.Warn("Dropping cipher_suites that are unknown or insecure: " + strings.Join(dropped, ", "))
	}
	return certs.Options{
		Keystore: e.Keystore, Truststore: e.Truststore, OutboundKeystore: e.OutboundKeystore, ClientAuth: e.RequireClientAuth,
		AcceptedProtocols: e.AcceptedProtocols, CipherSuites: e.CipherSuites,
		KeystorePassword: e.KeystorePassword, TruststorePassword: e.TruststorePassword, OutboundPassword: e.OutboundPassword,
	}
}

// This function parses a setting that selects internode connections: none, rack, dc or all. An empty text means none.
func scope(text string) (messaging.Scope, error) {
	if text == "" {
		return messaging.ScopeNone, nil
	}
	return messaging.ParseScope(text)
}
