package config

import (
	"fmt"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cql/tuning"
)

var clusterSettings = section{"Cluster and addresses", []setting{
	text("cluster_name", func(c *Config) *string { return &c.ClusterName }).byDefault("Test Cluster").
		says("The name of the cluster. A node joins only a cluster that has this name."),
	number("num_tokens", func(c *Config) *int { return &c.NumTokens }).byDefault(16).
		mustBe("between 1 and 1536, not %v", func(n int) bool { return n >= 1 && n <= 1536 }).
		says("How many tokens a new node gets. Changing the setting has no effect on a node that already has tokens."),
	number("allocate_tokens_for_local_replication_factor", func(c *Config) *int { return &c.TokensForRF }).
		byDefault(node.DefaultTokensForRF).
		mustBe("at least 1, not %v", func(n int) bool { return n >= 1 }).
		says("A new node chooses its tokens so that data with this replication factor are spread evenly over the nodes."),
	setting{name: "initial_token", set: func(c *Config, v *yaml.Node, _ bool) error {
		c.InitialToken = nil
		for t := range strings.SplitSeq(v.Value, ",") {
			c.InitialToken = append(c.InitialToken, strings.TrimSpace(t))
		}
		if c.Given["num_tokens"] == "" {
			c.NumTokens = len(c.InitialToken)
		}
		return nil
	}}.
		says("The tokens of a new node, separated by commas. By default the node chooses its tokens."),
	choice("partitioner", func(c *Config) *string { return &c.Partitioner }, "org.apache.cassandra.dht.",
		"Murmur3Partitioner", "RandomPartitioner", "ByteOrderedPartitioner").byDefault("org.apache.cassandra.dht.Murmur3Partitioner").
		says("The partitioner, which computes the token of each partition key: `Murmur3Partitioner`, `RandomPartitioner` or " +
			"`ByteOrderedPartitioner`. It must be the same on all nodes, and can never change."),
	setting{name: "seed_provider", set: setSeeds}.
		says("The seed nodes, in Cassandra's format or as a plain list of addresses or host names: `10.0.0.1,10.0.0.2:7000`. A new " +
			"node without seeds runs alone and contacts no other node."),
	address("listen_address", func(c *Config) *string { return &c.ListenAddress },
		func(c *Config) *netInterface { return &c.ListenInterface }).byDefault("127.0.0.1").
		says("The address on which this node listens for other nodes."),
	text("listen_interface", func(c *Config) *string { return &c.ListenInterface.Name }).
		says("The network interface on whose address this node listens for other nodes."),
	truth("listen_interface_prefer_ipv6", func(c *Config) *bool { return &c.ListenInterface.PreferIPv6 }).
		says("Use the IPv6 address of `listen_interface` instead of its IPv4 address."),
	text("broadcast_address", func(c *Config) *string { return &c.BroadcastAddress }).
		says("The address at which other nodes reach this node, if it differs from `listen_address`."),
	truth("listen_on_broadcast_address", func(c *Config) *bool { return &c.ListenOnBroadcast }).
		says("Whether the node also accepts connections from other nodes at `broadcast_address`, which must then be an address of this " +
			"machine."),
	number("storage_port", func(c *Config) *int { return &c.StoragePort }).byDefault(7000).
		says("The port on which this node listens for other nodes."),
	address("rpc_address", func(c *Config) *string { return &c.RPCAddress },
		func(c *Config) *netInterface { return &c.RPCInterface }).byDefault("127.0.0.1").
		says("The address on which this node listens for CQL clients."),
	text("rpc_interface", func(c *Config) *string { return &c.RPCInterface.Name }).
		says("The network interface on whose address this node listens for CQL clients."),
	truth("rpc_interface_prefer_ipv6", func(c *Config) *bool { return &c.RPCInterface.PreferIPv6 }).
		says("Use the IPv6 address of `rpc_interface` instead of its IPv4 address."),
	text("broadcast_rpc_address", func(c *Config) *string { return &c.BroadcastRPCAddress }).
		says("The address that this node advertises to drivers, if it differs from `rpc_address`."),
	number("native_transport_port", func(c *Config) *int { return &c.NativePort }).byDefault(9042).
		says("The port for CQL clients."),
	atLeast(0, "native_transport_port_ssl", func(c *Config) *int { return &c.Clients.TLSPort }).
		says("A second port for clients, which requires TLS. If it is set, `native_transport_port` also accepts plain connections, as " +
			"in Cassandra."),
	fieldOf(func(c *Config) *string { return &c.Snitch },
		setting{name: "endpoint_snitch", set: func(c *Config, v *yaml.Node, _ bool) error {
			c.Snitch = short(v.Value)
			if !strings.HasSuffix(c.Snitch, "Snitch") {
				return fmt.Errorf("unable to find snitch class %q", v.Value)
			}
			return nil
		}, value: func(c *Config) string { return c.Snitch }}).byDefault("SimpleSnitch").
		says("The snitch, which determines each node's data center and rack: `SimpleSnitch`, `GossipingPropertyFileSnitch`, " +
			"`PropertyFileSnitch` or `RackInferringSnitch`. `Ec2Snitch` and the other snitches of clouds are accepted, but " +
			"[do not find out the zone](production.md#racks-in-a-cloud)."),
	truth("auto_bootstrap", func(c *Config) *bool { return &c.AutoBootstrap }).byDefault(true).
		says("Whether a new node streams its share of the data from other nodes before it serves clients. With `false`, it serves at " +
			"once, and the former replicas deliver their rows afterwards."),
	// In Cassandra this is a system property, for starting a node that replaces a dead one.
	text("replace_address_first_boot", func(c *Config) *string { return &c.ReplaceAddress }).
		says("The address of the dead node that this new node replaces."),
	text("stable_name", func(c *Config) *string { return &c.StableName }).
		says("A unique name that stays the same when the node is recreated, such as the name of its pod in a StatefulSet. If the node " +
			"starts with an empty data folder, it replaces the dead node that has this name, and takes over that node's rack. It " +
			"waits instead if the dead node may have the last copy of some rows. A node with this setting creates a new cluster only " +
			"if it can reach all seeds."),
	truth("stay_in_default_rack", func(c *Config) *bool { return &c.StayInDefaultRack }).
		says("If all nodes of the data center are in `rack1`, a new node with this setting joins `rack1` too, and ignores its " +
			"configured rack. Otherwise the new node would be alone in its rack, and would hold a replica of every row. The setting " +
			"works only together with `stable_name`."),
	fieldOf(func(c *Config) *float64 { return &c.PhiConvictThreshold },
		setting{name: "phi_convict_threshold", set: func(c *Config, v *yaml.Node, _ bool) (err error) {
			c.PhiConvictThreshold, err = parseNumber(v)
			return err
		}, value: func(c *Config) string { return strconv.FormatFloat(c.PhiConvictThreshold, 'g', -1, 64) }}).
		byDefault(tuning.DefaultPhiThreshold).
		says("The sensitivity of the failure detector. With a higher value, another node may be silent for longer before it is marked " +
			"as down."),
}}
