package checkup

import (
	"github.com/helenusdb/helenus/cluster/operations"
)

func logins(c *Cluster) []operations.Finding {
	found := c.onNodes(func(f *Facts) bool { return !f.Logins },
		"Clients need no login on %s.", "Set superuser_password_file, which turns on logins, and restart each node.", "")
	if c.FirstPassword {
		found = append(found, unsafe("The role cassandra still has the password that every new cluster has.",
			"Give the role a password of your own, in single quotes.", "ALTER ROLE cassandra WITH PASSWORD = NEW_PASSWORD;"))
	}
	if c.NoRole {
		found = append(found, unsafe("The cluster has no role, so nobody can log in.",
			"If the nodes that hold the roles are being restored, start them. Otherwise create a superuser, with a hash from helenus hash-password.",
			"nodetool resetpassword cassandra HASH"))
	}
	if c.RolesUnread {
		found = append(found, operations.Finding{Verdict: operations.Unknown, Problem: "The first password was not checked, because the roles could not be read."})
	}
	return found
}

func permissions(c *Cluster) []operations.Finding {
	return c.onNodes(func(f *Facts) bool { return !f.Permissions },
		"Every client may do everything on %s.", "Set authorizer: CassandraAuthorizer beside logins, and restart each node.", "")
}

// addSecret has two rounds of restarts, because a node that requires the secret cannot talk to one that lacks it.
const addSecret = "Restart each node with internode_secret_file and internode_secret_optional: true, and then once more without internode_secret_optional."

func openPorts(c *Cluster) []operations.Finding {
	return c.onNodes(func(f *Facts) bool { return f.OpenPort },
		"Whoever reaches the port for nodes on %s can join, and read and change all data.", addSecret, "")
}
