package main

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/config"
	"github.com/helenusdb/helenus/cmd/helenus/instance"
)

// containerPrefix begins the environment variables of Cassandra's official container image.
const containerPrefix = "CASSANDRA_"

// containerSettings are the variables that map to cassandra.yaml settings, in the order in which they are applied.
var containerSettings = []string{
	"cluster_name", "num_tokens", "endpoint_snitch", "listen_address", "broadcast_address", "broadcast_rpc_address", "rpc_address",
}

// fromContainer applies the variables of Cassandra's official image to cfg. An empty variable counts as unset, "auto"
// means the machine's address, and defaults are derived as in the image. Without an address variable the node listens
// only on loopback. Source: docker-library/cassandra, docker-entrypoint.sh.
func fromContainer(cfg *config.Config, log *slog.Logger) error {
	given := map[string]string{}
	for _, name := range append([]string{"seeds", "name", "start_rpc", "dc", "rack"}, containerSettings...) {
		if v := os.Getenv(containerPrefix + strings.ToUpper(name)); v != "" {
			given[name] = v
		}
	}
	if given["name"] != "" && given["seeds"] == "" { // of a linked container
		given["seeds"] = "cassandra"
	}
	if given["listen_address"] == "" && beyondLoopback(given["seeds"]) {
		given["listen_address"] = "auto"
	}
	for _, name := range []string{"listen_address", "broadcast_address"} {
		if given[name] == "auto" {
			given[name] = instance.Outward()
		}
	}
	known := cmp.Or(given["broadcast_address"], given["listen_address"])
	if given["seeds"] == "" {
		given["seeds"] = known
	}
	if given["broadcast_rpc_address"] == "" && given["rpc_address"] != "" {
		given["broadcast_rpc_address"] = known
	}
	for _, name := range containerSettings {
		if err := setContainer(cfg, name, name, given[name]); err != nil {
			return err
		}
	}
	if err := setContainer(cfg, "seeds", "seed_provider", given["seeds"]); err != nil {
		return err
	}
	if v := given["start_rpc"]; v != "" && !strings.EqualFold(v, "false") {
		log.Warn("CASSANDRA_START_RPC has no effect: Cassandra has removed Thrift")
	}
	return nil
}

// setContainer sets one setting from the variable of a name, unless the value is empty.
func setContainer(cfg *config.Config, variable, setting, value string) error {
	if value == "" {
		return nil
	}
	_, err := cfg.Set(containerPrefix+strings.ToUpper(variable), setting, value)
	return err
}

// placeFromContainer sets *at from the data center or rack variable. As in the image, this works only with a snitch
// that reads cassandra-rackdc.properties. dir is that file's folder, or "".
func placeFromContainer(cfg *config.Config, dir, name string, at *string, log *slog.Logger) {
	variable := containerPrefix + strings.ToUpper(name)
	value, reads := os.Getenv(variable), config.SnitchReadsFile(cfg.Snitch)
	switch {
	case reads && value != "":
		*at = value
	case reads && dir == "" && os.Getenv(containerPrefix+"ENDPOINT_SNITCH") != "":
		*at = name + "1" // as the image's file has them
	case value != "" && value != *at:
		log.Warn(fmt.Sprintf("%s has no effect with %s, as in Cassandra: set CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch, or give --%s %s",
			variable, cfg.Snitch, name, value))
	}
}

// beyondLoopback reports whether any seed is on another machine.
func beyondLoopback(seeds string) bool {
	for s := range strings.FieldsFuncSeq(seeds, func(r rune) bool { return r == ',' || r == ' ' }) {
		host := s
		if a, err := netip.ParseAddrPort(s); err == nil {
			host = a.Addr().String()
		} else if name, _, ok := strings.Cut(s, ":"); ok && strings.Count(s, ":") == 1 {
			host = name
		}
		if a, err := instance.Resolve(host, 0); err != nil || !a.Addr().IsLoopback() {
			return true
		}
	}
	return false
}
