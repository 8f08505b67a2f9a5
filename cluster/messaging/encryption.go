package messaging

import (
	"cmp"

	"github.com/helenusdb/helenus/cql/certs"
)

// EncryptionOptions holds the settings of server_encryption_options, with the names that Cassandra uses.
type EncryptionOptions struct {
	// InternodeEncryption selects the peers whose connections are encrypted. Those peers must also connect with TLS,
	// unless Optional is set.
	InternodeEncryption Scope
	// Optional accepts both plain and encrypted connections, for use while a cluster switches over.
	Optional bool
	// Fallback makes the node connect to a peer without encryption if the TLS handshake fails. It is meant for use while a cluster is
	// being switched to encryption.
	Fallback bool
	// RequireEndpointVerification requires a peer's certificate to list its internode IP address.
	RequireEndpointVerification bool
	// Options holds the certificates. If Options.ClientAuth is not set, a client certificate is required. Otherwise anybody who reaches
	// the port could join the cluster.
	certs.Options
}

// Encryption encrypts and authenticates connections between nodes.
type Encryption struct {
	*certs.Store
	o EncryptionOptions
}

// NewEncryption reads the key store and the trust store, and checks the options.
func NewEncryption(o EncryptionOptions) (*Encryption, error) {
	o.Block, o.ClientAuth, o.Dials = "server_encryption_options", cmp.Or(o.ClientAuth, "true"), true
	s, err := certs.New(o.Options)
	if err != nil {
		return nil, err
	}
	return &Encryption{s, o}, nil
}
