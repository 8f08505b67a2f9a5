package metadata

// Admission has a say before a new node founds or joins a cluster, or is restored. An error ends the start, and leaves the cluster
// unchanged. The Machine calls the methods on its own goroutine.
type Admission interface {
	// Logins returns this node's settings for logins, which it tells new nodes. The map is empty, but not nil, if clients need no login.
	// It is nil while the node does not know.
	Logins() map[string]string
	// Found is called before the node founds a cluster.
	Found() error
	// Join is called before each attempt to register, with the Logins of the members that have told them. Older versions tell none.
	Join(members []map[string]string) error
	// Restore is called with the Logins that a snapshot has saved, before the node's metadata are put back from it. Older versions saved none.
	Restore(saved map[string]string) error
}

// checksLogins reports whether clients log in at this node, so that the cluster needs its roles.
func (m *Machine) checksLogins() bool {
	return m.opts.ChecksLogins || m.opts.Admission != nil && len(m.opts.Admission.Logins()) > 0
}

// admit passes the answers of the members to Admission.Join.
func (m *Machine) admit(seed *discovery, answers []*discovery) error {
	if m.opts.Admission == nil {
		return nil
	}
	var members []map[string]string
	for _, d := range append([]*discovery{seed}, answers...) {
		if d != nil && d.Logins != nil && d.Cluster != nil && d.Cluster.ID == seed.Cluster.ID {
			members = append(members, d.Logins)
		}
	}
	return m.opts.Admission.Join(members)
}
