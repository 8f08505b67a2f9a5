package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// This file keeps a restore from leaving data less protected than the backup or the cluster had them.

// These are the names of the settings in operations.Layout.Logins.
const (
	authenticator     = "authenticator"
	authorizer        = "authorizer"
	networkAuthorizer = "network_authorizer"
	cidrAuthorizer    = "cidr_authorizer"
)

const insecureAdvice = "or give --insecure to restore with less protection"

// logins returns the settings for logins that restrict clients on all nodes. It returns nil if a node does not tell its settings.
func (c *Cluster) logins() map[string]string {
	common := maps.Clone(c.layout().Logins)
	for _, n := range c.nodes {
		if n.Logins == nil {
			return nil
		}
		maps.DeleteFunc(common, func(name, _ string) bool { return n.Logins[name] == "" })
		if n.Logins[operations.PeerPort] == operations.PortOpen {
			delete(common, operations.PeerPort)
		}
		if !strings.Contains(n.Logins[cidrAuthorizer], "ENFORCE") { // the other mode only logs
			delete(common, cidrAuthorizer)
		}
	}
	return common
}

// isOpen reports whether some node is known to serve clients without a login.
func (c *Cluster) isOpen() bool {
	logins := c.logins()
	return logins != nil && logins[authenticator] == ""
}

// hasLogins reports whether all nodes are known to ask for a login.
func (c *Cluster) hasLogins() bool { return c.logins()[authenticator] != "" }

// hasOpenPeerPort reports whether other machines can bypass the logins of some node at its port for nodes.
func (c *Cluster) hasOpenPeerPort() bool {
	return slices.ContainsFunc(c.nodes, func(n *node) bool { return n.Logins[operations.PeerPort] == operations.PortOpen })
}

// checkProtections returns an error if the cluster would admit clients to the restored data that the backup's cluster has refused.
func (r *restorer) checkProtections(ctx context.Context, whole *Manifest) error {
	if r.Insecure {
		return nil
	}
	now := r.cluster.logins()
	if whole.Logins == nil && !slices.Contains(whole.Keyspaces, authKeyspace) && r.cluster.isOpen() && whole.ClusterID != r.cluster.layout().ClusterID {
		r.Report.printf("Warning: this cluster has no logins, and the backup of an older version does not tell whether its cluster had them")
	}
	var lacking []string
	for _, setting := range []string{authenticator, authorizer, networkAuthorizer, cidrAuthorizer} {
		if now[setting] != "" {
			continue
		}
		needed, err := r.needs(ctx, whole, setting)
		if err != nil {
			return err
		}
		if needed {
			lacking = append(lacking, setting)
		}
	}
	if whole.Logins[operations.PeerPort] == operations.PortGuarded && r.cluster.hasOpenPeerPort() {
		lacking = append(lacking, "internode_secret_file or certificates for nodes")
	}
	if len(lacking) > 0 && now == nil {
		return fmt.Errorf("the backup's cluster was protected by these settings, and a node of an older version does not tell whether it has them: %s. "+
			"Upgrade all nodes first, or check that they have them and give --insecure", strings.Join(lacking, ", "))
	}
	if len(lacking) > 0 {
		return fmt.Errorf("the backup's cluster was protected by settings that are off on a node of this one: %s. Turn them on for all nodes, "+
			"%s. In a container, CASSANDRA_PASSWORD turns on the authenticator and the authorizer", strings.Join(lacking, ", "), insecureAdvice)
	}
	return r.checkDefaultLogin(ctx, whole)
}

// needs reports whether a setting has protected what the restore brings. If the backup does not list its settings, its roles tell.
func (r *restorer) needs(ctx context.Context, whole *Manifest, setting string) (bool, error) {
	listed := whole.Logins != nil
	// These two settings protect only by restricting certain roles.
	ofRoles := setting == networkAuthorizer || setting == cidrAuthorizer
	switch {
	case listed && whole.Logins[setting] == "", ofRoles && !r.bringsRoles():
		return false, nil
	case listed && !ofRoles:
		return true, nil
	}
	roles, err := r.savedRoles(ctx, whole)
	if err != nil {
		return false, err
	}
	return roles.uses[setting], nil
}

// checkDefaultLogin returns an error if the cluster's default password would open data that it did not open in the backup's cluster.
func (r *restorer) checkDefaultLogin(ctx context.Context, whole *Manifest) error {
	if !r.cluster.hasLogins() {
		return nil
	}
	works, err := r.cluster.defaultLoginWorks(ctx)
	if err != nil || !works {
		return err
	}
	hadLogins, err := r.needs(ctx, whole, authenticator)
	if err != nil || !hadLogins {
		return err
	}
	roles, err := r.savedRoles(ctx, whole)
	if err != nil {
		return err
	}
	if roles.defaultLogin || (!roles.exist && !whole.RefusesDefaultLogin) {
		return nil
	}
	if roles.defaultRole && r.bringsRoles() { // the restored role replaces the cluster's
		return nil
	}
	return errors.New("the role cassandra has the default password in this cluster, but not in the backup. Change it with ALTER ROLE, " + insecureAdvice)
}

// bringsDefaultLogin reports whether the restored roles would let the default password into a cluster that refuses it.
func (r *restorer) bringsDefaultLogin(ctx context.Context) (bool, error) {
	if r.Insecure || !r.cluster.hasLogins() {
		return false, nil
	}
	works, err := r.cluster.defaultLoginWorks(ctx)
	if err != nil || works {
		return false, err
	}
	roles, err := r.savedRoles(ctx, r.manifest)
	if err != nil {
		return false, err
	}
	return roles.defaultLogin, nil
}

// defaultLoginWorks reports whether the role cassandra can log in to the cluster with the default password.
func (c *Cluster) defaultLoginWorks(ctx context.Context) (bool, error) {
	var created admin.CreatedRoles
	if err := c.nodes[0].Call(ctx, admin.CreatedRoleVerb.Name, admin.Nothing{}, &created); err != nil {
		return false, fmt.Errorf("the cluster's roles: %w", err)
	}
	return created.DefaultLogin, nil
}

// refusesDefaultLogin reports whether the cluster has logins, and is not known to accept the default password.
func (c *Cluster) refusesDefaultLogin(ctx context.Context) bool {
	if !c.hasLogins() {
		return false
	}
	works, _ := c.defaultLoginWorks(ctx) // a backup must not need the replicas of the roles
	return !works
}
