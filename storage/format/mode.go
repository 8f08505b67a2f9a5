package format

// Mode is the setting storage_compatibility_mode. Source: org.apache.cassandra.utils.StorageCompatibilityMode.
type Mode uint8

// The modes. All but Cassandra4 write SSTables of version oa, and step the folder up to V7.
const (
	Cassandra4      Mode = iota // clients cannot ask for an expiry after 2038
	Upgrading                   // they can while no node is in the mode Cassandra4
	NoCompatibility             // they can once all nodes have left that mode, even if one returns to it
)

// ModeNamed returns the mode for a value of the setting, and Cassandra4 for any other text.
func ModeNamed(name string) Mode {
	return map[string]Mode{"UPGRADING": Upgrading, "NONE": NoCompatibility}[name]
}
