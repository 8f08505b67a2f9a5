package config

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/tuning"
)

var accessSettings = section{"Who may connect, and do what", []setting{
	fieldOf(func(c *Config) *string { return &c.Authenticator },
		class("authenticator", setAuthenticator, allowAll, passwords, mutualTLS, mutualOrPass)).byDefault(allowAll).
		says("How clients log in: `AllowAllAuthenticator`, `PasswordAuthenticator`, `MutualTlsAuthenticator` or " +
			"`MutualTlsWithPasswordFallbackAuthenticator`. See [Security](security.md)."),
	fieldOf(func(c *Config) *string { return &c.Authorizer },
		class("authorizer", func(c *Config, class string, _ map[string]string) error {
			c.Authorizer = class
			return nil
		}, "AllowAllAuthorizer", "CassandraAuthorizer")).byDefault("AllowAllAuthorizer").
		says("`CassandraAuthorizer` enforces permissions. `AllowAllAuthorizer` lets every role use all data, but only superusers manage logins."),
	text("superuser_name", func(c *Config) *string { return &c.Superuser.Name }).byDefault("cassandra").
		says("The name of the first superuser, which a new cluster creates if logins are on."),
	secret(text("superuser_password", func(c *Config) *string { return &c.Superuser.Password })).
		says("The initial password of the first superuser, instead of the default password `cassandra`. Setting it turns on " +
			"`PasswordAuthenticator`. It does not overwrite a password that was changed later."),
	text("superuser_password_file", func(c *Config) *string { return &c.Superuser.PasswordFile }).
		says("A file that contains the initial password of the first superuser. Use it instead of `superuser_password`."),
	class("role_manager", nil, "CassandraRoleManager").
		says("The class that stores the roles. Only `CassandraRoleManager` is supported."),
	class("network_authorizer", func(c *Config, class string, _ map[string]string) error {
		c.Access.CheckDatacenters = class == "CassandraNetworkAuthorizer"
		return nil
	}, "AllowAllNetworkAuthorizer", "CassandraNetworkAuthorizer").
		says("`CassandraNetworkAuthorizer` enforces each role's ACCESS TO DATACENTERS. `AllowAllNetworkAuthorizer` lets every role use " +
			"every data center."),
	class("cidr_authorizer", setCIDRAuthorizer, "AllowAllCIDRAuthorizer", "CassandraCIDRAuthorizer").
		says("`CassandraCIDRAuthorizer` checks each role's ACCESS FROM CIDRS. `AllowAllCIDRAuthorizer` lets every role connect from " +
			"every address."),
	class("internode_authenticator", nil, "AllowAllInternodeAuthenticator").
		says("Only `AllowAllInternodeAuthenticator` is supported. To authenticate other nodes, use `internode_secret_file` or " +
			"`server_encryption_options`."),
	tuned(tuning.Roles.Validity),
	tuned(tuning.Roles.UpdateInterval),
	tuned(tuning.Roles.ActiveUpdate),
	tuned(tuning.Roles.MaxEntries),
	tuned(tuning.Permissions.Validity),
	tuned(tuning.Permissions.UpdateInterval),
	tuned(tuning.Permissions.ActiveUpdate),
	tuned(tuning.Permissions.MaxEntries),
	tuned(tuning.Credentials.Validity),
	tuned(tuning.Credentials.UpdateInterval),
	tuned(tuning.Credentials.ActiveUpdate),
	tuned(tuning.Credentials.MaxEntries),
	atLeast(0, "system_auth_replicas", func(c *Config) *int { return &c.AuthReplicas }).
		says("If this is above 0, the replication factor of `system_auth` follows the number of nodes up to this limit, while it uses " +
			"`SimpleStrategy`. Set the same value on all nodes. Unless it is set, a cluster that was founded with `superuser_password` " +
			"has the limit 3 until you alter `system_auth`."),
	consistency("auth_read_consistency_level", func(c *Config) *cql.Consistency { return &c.Access.ReadLevel }).
		says("The consistency level at which roles and permissions are read."),
	consistency("auth_write_consistency_level", func(c *Config) *cql.Consistency { return &c.Access.WriteLevel }).
		says("The consistency level at which roles and permissions are written."),
	atLeast(0, "native_transport_max_auth_threads", func(c *Config) *int { return &c.Clients.ParallelLogins }).byDefault(2).
		says("How many passwords the node can check at the same time. The minimum is 1. A node with several processors keeps one of " +
			"them free of these checks."),
	encryption("client_encryption_options", func(c *Config) *Encryption { return &c.ClientEncryption }).
		says("The TLS settings for client connections. The options include `enabled`, `optional`, `require_client_auth`, and " +
			"`keystore` and `truststore` with their passwords. The stores may be in PEM, PKCS12 or JKS format."),
	encryption("server_encryption_options", func(c *Config) *Encryption { return &c.Internode.Encryption }).
		says("The TLS settings for connections between nodes. The option `internode_encryption` selects which connections are " +
			"encrypted: `all`, `dc`, `rack` or `none`. By default both nodes must present a certificate."),
	block(AtRestName, setAtRest).
		says("Its option `keys` lists the keys that encrypt and authenticate the node's files. New files get the first key. See " +
			"[Encryption at rest](encryption.md)."),
	block(FeedSinksName, setFeedSinks).
		says("The Kafka clusters and webhooks to which change feeds may send their messages, each under a name. See [Change " +
			"feeds](feeds.md)."),
	text("internode_secret_file", func(c *Config) *string { return &c.Internode.SecretFile }).
		says("A file with a secret that all nodes share. It authenticates and encrypts all traffic between them, without certificates."),
	truth("internode_secret_optional", func(c *Config) *bool { return &c.Internode.SecretOptional }).
		says("Also communicate with nodes that do not have the internode secret yet. Use this while you add the secret to a running " +
			"cluster."),
	encryption("admin_encryption_options", func(c *Config) *Encryption { return &c.AdminEncryption }).
		says("The TLS settings for the admin port, which nodetool and backups use. The options are `enabled`, `optional`, `keystore` " +
			"and `keystore_password`."),
	truth("console_enabled", func(c *Config) *bool { return &c.Console }).byDefault(true).
		says("Serve the [web console](console.md) on the admin port, at the path `/`."),
	truth("history_enabled", func(c *Config) *bool { return &c.History }).byDefault(true).
		says("Keep 14 days of [metrics, statements and events](statements.md#history) in the data folder, in at most 32 MiB."),
	truth("top_partitions_enabled", func(c *Config) *bool { return &c.TopPartitions.Enabled }).byDefault(true).
		says("Let `nodetool tablestats` and the console [find the largest partitions](operations.md#find-the-largest-partitions)."),
	number("max_top_size_partition_count", func(c *Config) *int { return &c.TopPartitions.SizeCount }).byDefault(10).
		mustBe("0 or more", func(n int) bool { return n >= 0 }).
		says("How many of a table's largest partitions `nodetool tablestats` lists."),
	number("max_top_tombstone_partition_count", func(c *Config) *int { return &c.TopPartitions.TombstoneCount }).byDefault(10).
		mustBe("0 or more", func(n int) bool { return n >= 0 }).
		says("How many of a table's partitions with the most tombstones `nodetool tablestats` lists."),
	size("min_tracked_partition_size", "", "", func(c *Config) *int64 { return &c.TopPartitions.MinBytes }).byDefault(1 << 20).
		says("The size that a partition must have in one SSTable for `nodetool tablestats` to list it."),
	number("min_tracked_partition_tombstone_count", func(c *Config) *int { return &c.TopPartitions.MinTombstones }).byDefault(5000).
		says("The number of tombstones that a partition must have in one SSTable for `nodetool tablestats` to list it."),
	truth("admin_allow_local_users", func(c *Config) *bool { return &c.AdminForAllUsers }).
		says("Let every user of the machine do everything on the admin port, even if the node requires logins."),
}}
