package metadata

import (
	"crypto/sha256"

	"github.com/helenusdb/helenus/cql/schema"
)

// A platform may give a name to one node at a time, as Kubernetes does for a pod of a StatefulSet. The last bytes of the
// host id are then a hash of that name. So the cluster remembers the name when the node's folder is lost.
const markBytes = 6

// marked returns a host id with the mark of a stable name. Without a name the id stays as it is.
func marked(host schema.UUID, name string) schema.UUID {
	if name != "" {
		sum := sha256.Sum256([]byte(name))
		copy(host[len(host)-markBytes:], sum[:])
	}
	return host
}

// HasName reports whether a node had a stable name at its first start.
func HasName(host schema.UUID, name string) bool { return name != "" && marked(host, name) == host }
