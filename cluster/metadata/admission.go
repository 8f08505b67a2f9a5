package metadata

import (
	"context"
	"net/netip"

	"github.com/helenusdb/helenus/cql/schema"
)

// Admission has a say before a new node founds or joins a cluster, or is restored. An error ends the start, and leaves the cluster
// unchanged. The Machine calls the methods on its own goroutine.
type Admission interface {
	// Logins returns this node's settings for logins, which it tells new nodes. The map is empty, but not nil, if clients need no login.
	// It is nil while the node does not know.
	Logins() map[string]string
	// Protections returns Logins, and may add entries that only snapshots and backups need.
	Protections() map[string]string
	// Found is called before the node founds a cluster.
	Found() error
	// Join is called before each attempt to register, with the Logins of the members that have told them. Older versions tell none.
	Join(members []map[string]string) error
	// Restore is called with the Protections that a snapshot has saved, before the node's metadata are put back from it. Older versions saved none.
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
	return m.opts.Admission.Join(loginsIn(append([]*discovery{seed}, answers...), seed.Cluster.ID))
}

// loginsIn returns the Logins in those answers that come from a cluster's nodes.
func loginsIn(answers []*discovery, cluster schema.UUID) (members []map[string]string) {
	for _, d := range answers {
		if d != nil && d.Logins != nil && d.Cluster != nil && d.Cluster.ID == cluster {
			members = append(members, d.Logins)
		}
	}
	return members
}

// LoginsOfOthers asks the other members for the results of their Admission.Logins. It asks only members that have answered since this
// node's start, so that a dead one causes no delay.
func (s *Service) LoginsOfOthers(ctx context.Context) ([]map[string]string, error) {
	done := make(chan []map[string]string, 1)
	s.on(func(m *Machine) {
		var at []netip.AddrPort
		for _, n := range m.roll.others() {
			if _, present := m.roll.present[n.ID]; present {
				at = append(at, n.Internode)
			}
		}
		m.discoverAll(at, func(answers []*discovery) { done <- loginsIn(answers, m.state.Cluster.ID) })
	})
	select {
	case members := <-done:
		return members, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
