package instance

import (
	"github.com/helenusdb/helenus/cluster"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cmd/helenus/config"
	"github.com/helenusdb/helenus/cql/certs"
)

// connections applies the internode settings to p.
func connections(c *config.Internode, p *cluster.PeerOptions) (err error) {
	p.Limits = messaging.Limits{
		Send: c.SendBytes, SendPeer: c.SendPeerBytes, SendAll: c.SendAllBytes,
		Receive: c.ReceiveBytes, ReceivePeer: c.ReceivePeerBytes, ReceiveAll: c.ReceiveAllBytes,
		MaxMessage: int(c.MaxMessageBytes), ConnectTimeout: c.ConnectTimeout, UserTimeout: c.UserTimeout,
		SendBuffer: int(c.SendBufferBytes), ReceiveBuffer: int(c.ReceiveBufferBytes),
	}
	if p.Compression, err = scope(c.Compression); err != nil {
		return err
	}
	e := &c.Encryption
	o := messaging.EncryptionOptions{
		Optional: e.Optional, RequireEndpointVerification: e.RequireEndpointVerification, Options: certificates(e),
	}
	if o.InternodeEncryption, err = scope(e.InternodeEncryption); err != nil {
		return err
	}
	if o.InternodeEncryption != messaging.ScopeNone || o.Optional {
		p.Encryption, err = messaging.NewEncryption(o)
	}
	return err
}

// certificates extracts the certificate options from an encryption block.
func certificates(e *config.Encryption) certs.Options {
	return certs.Options{
		Keystore: e.Keystore, Truststore: e.Truststore, OutboundKeystore: e.OutboundKeystore, ClientAuth: e.RequireClientAuth,
		AcceptedProtocols: e.AcceptedProtocols, CipherSuites: e.CipherSuites,
		KeystorePassword: e.KeystorePassword, TruststorePassword: e.TruststorePassword, OutboundPassword: e.OutboundPassword,
	}
}

// scope returns the scope of a setting; "" is none.
func scope(text string) (messaging.Scope, error) {
	if text == "" {
		return messaging.ScopeNone, nil
	}
	return messaging.ParseScope(text)
}
