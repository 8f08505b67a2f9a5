package format

// Mode is the setting storage_compatibility_mode. Source: org.apache.cassandra.utils.StorageCompatibilityMode.
type Mode uint8

// These are the compatibility modes. Every mode except Cassandra4 writes SSTables in Cassandra's format "oa", and raises the folder's
// format version to V7.
const (
	// With Cassandra4, clients cannot ask for an expiry after 2038.
	Cassandra4 Mode = iota
	// With Upgrading, clients can ask for an expiry after 2038 while no node is in the mode Cassandra4.
	Upgrading
	// With NoCompatibility, clients can ask for an expiry after 2038 once all nodes have left the mode Cassandra4. Clients can still do so
	// if a node later returns to Cassandra4.
	NoCompatibility
)

// ModeNamed returns the mode for a value of the setting, and Cassandra4 for any other text.
func ModeNamed(name string) Mode {
	return map[string]Mode{"UPGRADING": Upgrading, "NONE": NoCompatibility}[name]
}
