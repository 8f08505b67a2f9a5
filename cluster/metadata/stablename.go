package metadata

import (
	"crypto/sha256"

	"github.com/helenusdb/helenus/cql/schema"
)

// A platform may guarantee that only one node has a certain name at a time, as Kubernetes does for a pod of a StatefulSet. The last
// markBytes bytes of the host id are then a hash of that stable name. So the cluster can still recognize the name after the node's folder
// is lost.
const markBytes = 6

// This function returns the host id with its last bytes replaced by a hash of the stable name. If the name is "", it returns the id
// unchanged.
func marked(host schema.UUID, name string) schema.UUID {
	if name != "" {
		sum := sha256.Sum256([]byte(name))
		copy(host[len(host)-markBytes:], sum[:])
	}
	return host
}

// HasName reports whether the node with the given host id had the given stable name at its first start.
func HasName(host schema.UUID, name string) bool { return name != "" && marked(host, name) == host }
