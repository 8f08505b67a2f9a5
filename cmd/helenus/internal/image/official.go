package image

import (
	"cmp"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance"
)

// addressSettings are the variables that map to the addresses in cassandra.yaml, in the order in which they are applied.
var addressSettings = []string{"listen_address", "broadcast_address", "broadcast_rpc_address", "rpc_address"}

// keepsSeeds reports whether the seeds of cassandra.yaml hold, although a variable gives the node's address. Cassandra's images overwrite
// them only in their own entry points, and Bitnami's never in a mounted file.
func (v *Variables) keepsSeeds() bool {
	return v.traits.HasModel && (v.mountedFile || !ViaEntryPoint()) && !slices.Equal(v.cfg.Seeds, []string{"127.0.0.1:7000"})
}

// This method applies the environment variables of Cassandra's official image. The value "auto" means the machine's address, and defaults
// are derived as in the image. Without an address variable the node listens only on loopback. Source: docker-library/cassandra,
// docker-entrypoint.sh.
func (v *Variables) official() {
	given := map[string]string{}
	for _, name := range append([]string{"seeds", "name", "start_rpc"}, addressSettings...) {
		given[name] = v.plain(v.get(strings.ToUpper(name)))
	}
	if v.traits.HasModel && !ViaEntryPoint() && !v.mountedFile {
		for name, value := range rememberedAddresses() {
			if _, set := os.LookupEnv(Prefix + strings.ToUpper(name)); !set && v.cfg.Given[name] == "localhost" {
				given[name] = value
			}
		}
	}
	// Docker sets CASSANDRA_NAME for a linked container called cassandra. That container is then the seed.
	if given["name"] != "" && given["seeds"] == "" {
		given["seeds"] = "cassandra"
	}
	if given["listen_address"] == "" && beyondLoopback(given["seeds"]) {
		given["listen_address"] = "auto"
	}
	for name, setting := range map[string]*string{"listen_address": &v.cfg.ListenAddress, "broadcast_address": &v.cfg.BroadcastAddress} {
		if given[name] == "auto" {
			v.auto = append(v.auto, setting)
			given[name] = instance.Outward()
		}
	}
	known := cmp.Or(given["broadcast_address"], given["listen_address"])
	// The configuration file may have been copied from another container. With that container's broadcast address, the node would not know
	// that a seed is itself, or would take a seed for itself. A broadcast address that differs from the file's own was chosen on purpose.
	ownSeed := given["seeds"] == "" && !v.keepsSeeds()
	if v.cfg.BroadcastAddress != "" && (ownSeed || v.cfg.BroadcastAddress == v.cfg.ListenAddress) {
		given["broadcast_address"] = known
		if slices.Contains(v.auto, &v.cfg.ListenAddress) && known == given["listen_address"] {
			v.auto = append(v.auto, &v.cfg.BroadcastAddress)
		}
	}
	if ownSeed {
		given["seeds"] = known
	}
	if given["broadcast_rpc_address"] == "" && given["rpc_address"] != "" {
		given["broadcast_rpc_address"] = known
	}
	for _, name := range addressSettings {
		v.set(strings.ToUpper(name), name, given[name])
	}
	v.set("SEEDS", "seed_provider", given["seeds"])
	if on := given["start_rpc"]; on != "" && !strings.EqualFold(on, "false") {
		v.warn("CASSANDRA_START_RPC has no effect: Cassandra has removed Thrift")
	}
	// Testcontainers sets both CASSANDRA_SNITCH and CASSANDRA_ENDPOINT_SNITCH. If the two agree, do not warn that CASSANDRA_SNITCH is
	// unused.
	if os.Getenv(Prefix+"SNITCH") == v.get("ENDPOINT_SNITCH") {
		v.read["SNITCH"] = true
	}
}

// rememberedAddresses returns the settings in entryMark. A container that was started again may have another address.
func rememberedAddresses() map[string]string {
	text, _ := os.ReadFile(entryMark) // without the file, the entry point has not run
	listen, rpc, found := strings.Cut(string(text), " ")
	if !found {
		return nil
	}
	if at, err := instance.Resolve(listen, 0); err != nil || isGone(at.Addr()) {
		listen = "auto"
	}
	return map[string]string{"listen_address": listen, "rpc_address": rpc}
}

// beyondLoopback reports whether any seed is on another machine.
func beyondLoopback(seeds string) bool {
	return slices.ContainsFunc(strings.FieldsFunc(seeds, func(r rune) bool { return r == ',' || r == ' ' }), func(seed string) bool {
		return !seedAddress(seed).IsLoopback()
	})
}

// seedAddress resolves a seed, which may have a port. The result is invalid if the name is unknown.
func seedAddress(seed string) netip.Addr {
	host := strings.Trim(seed, "[]")
	if a, err := netip.ParseAddrPort(seed); err == nil {
		host = a.Addr().String()
	} else if name, _, ok := strings.Cut(seed, ":"); ok && strings.Count(seed, ":") == 1 {
		host = name
	}
	a, _ := instance.Resolve(host, 0) // the name of a stopped container does not resolve
	return a.Addr()
}
