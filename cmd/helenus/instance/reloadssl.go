package instance

import (
	"context"
	"errors"

	"github.com/helenusdb/helenus/cluster"
	"github.com/helenusdb/helenus/cluster/admin"
)

// certificateFiles lets nodetool reload the certificates for clients and for other nodes.
type certificateFiles struct {
	clients *clientCerts // nil without encryption
	node    *cluster.Node
}

func (certificateFiles) settings() map[string]string { return nil }

func (f certificateFiles) verbs() map[string]admin.Extra {
	return map[string]admin.Extra{"reloadssl": admin.Command(func(context.Context, admin.Nothing) (err error) {
		if f.clients != nil {
			_, err = f.clients.Reload()
		}
		return errors.Join(err, f.node.ReloadCertificates())
	})}
}
