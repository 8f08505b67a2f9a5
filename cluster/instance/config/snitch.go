package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Locate resolves the addresses that are given as network interfaces. It then determines the node's data center and rack. Depending on
// endpoint_snitch, they come from the node's address, or from a properties file next to cassandra.yaml. The parameter "dir" is the folder
// of cassandra.yaml, or "" if there is no cassandra.yaml. Call Locate after all settings are loaded.
//
// A node determines only its own location, and announces it to the other nodes.
func (c *Config) Locate(dir string) error {
	if err := c.resolveInterfaces(); err != nil {
		return err
	}
	switch {
	case c.Snitch == "RackInferringSnitch":
		return c.inferRack()
	case dir == "":
		return nil
	case c.Snitch == "PropertyFileSnitch":
		return c.loadTopology(filepath.Join(dir, "cassandra-topology.properties"))
	case SnitchReadsFile(c.Snitch):
		return c.loadRackDC(filepath.Join(dir, "cassandra-rackdc.properties"))
	}
	return nil
}

// This method returns the address at which other nodes reach this node.
func (c *Config) broadcast() string { return cmp.Or(c.BroadcastAddress, c.ListenAddress) }

// inferRack derives the node's location from its IPv4 address. The second octet names the data center, and the third octet names the rack.
// Source: org.apache.cassandra.locator.RackInferringSnitch.
func (c *Config) inferRack() error {
	ip, err := netip.ParseAddr(c.broadcast())
	if err != nil || !ip.Unmap().Is4() {
		return fmt.Errorf("endpoint_snitch: RackInferringSnitch needs an IPv4 address, not %q", c.broadcast())
	}
	b := ip.Unmap().As4()
	c.DC, c.Rack = strconv.Itoa(int(b[1])), strconv.Itoa(int(b[2]))
	return nil
}

// loadTopology reads this node's data center and rack from a file with lines of the form address=DC:RACK. The key "default" applies to
// every node that is not listed. An address may have a port, and colons in it are escaped. Source:
// org.apache.cassandra.locator.PropertyFileSnitch.
func (c *Config) loadTopology(path string) error {
	self, place, named := c.broadcast(), "", false
	err := properties(path, func(line int, key, value string) error {
		if port, _, ok := strings.Cut(value, "="); ok && sameAddress(key, self) {
			return fmt.Errorf(`%s:%d: a colon ends a key: write %s\:%s`, path, line, key, port)
		}
		if host, port, err := net.SplitHostPort(key); err == nil && port == strconv.Itoa(c.StoragePort) {
			key = host
		}
		switch {
		case sameAddress(key, self):
			place, named = value, true
		case key == "default" && !named:
			place = value
		}
		return nil
	})
	if err != nil {
		return err
	}
	if place == "" {
		return fmt.Errorf("%s names neither this node's address, %s, nor a default", path, self)
	}
	dc, rack, _ := strings.Cut(place, ":")
	if c.DC, c.Rack = strings.TrimSpace(dc), strings.TrimSpace(rack); c.DC == "" || c.Rack == "" {
		return fmt.Errorf("%s: expected DC:RACK, not %q", path, place)
	}
	return nil
}

// sameAddress reports whether two texts are the same address or name.
func sameAddress(a, b string) bool {
	x, err := netip.ParseAddr(a)
	y, err2 := netip.ParseAddr(b)
	return a == b || err == nil && err2 == nil && x == y
}

// SnitchReadsFile reports whether a snitch reads data center and rack from cassandra-rackdc.properties.
func SnitchReadsFile(snitch string) bool {
	return snitch == "GossipingPropertyFileSnitch" || strings.HasPrefix(snitch, "Ec2") || strings.HasPrefix(snitch, "GoogleCloud") ||
		strings.HasPrefix(snitch, "Azure") || strings.HasPrefix(snitch, "Alibaba") || strings.HasPrefix(snitch, "Cloudstack")
}

// ForeignSnitch reports whether endpoint_snitch names a snitch whose way to locate a node Helenus lacks, such as Ec2Snitch.
func (c *Config) ForeignSnitch() bool {
	return !slices.Contains([]string{"SimpleSnitch", "GossipingPropertyFileSnitch", "PropertyFileSnitch", "RackInferringSnitch"}, c.Snitch)
}

// RackUnknown reports whether the snitch should have found out the node's zone, and the node has the default rack instead.
func (c *Config) RackUnknown() bool { return c.ForeignSnitch() && c.Rack == "rack1" && !c.RackNamed }

// loadRackDC reads the data center and the rack from a properties file. If the file is missing, the names in Cassandra's default file are
// used.
func (c *Config) loadRackDC(path string) error {
	c.DC, c.Rack = "dc1", "rack1"
	suffix, unnamed := "", []string{"dc", "rack"}
	var unknown error
	err := properties(path, func(line int, key, value string) error {
		switch key {
		case "dc", "rack":
			if value == "" {
				return fmt.Errorf("%s:%d: %s has no value", path, line, key)
			}
			*c.place(key) = value
			unnamed = slices.DeleteFunc(unnamed, func(s string) bool { return s == key })
		case "dc_suffix":
			suffix = value
		case "prefer_local":
		default:
			unknown = cmp.Or(unknown, fmt.Errorf("%s:%d: unknown setting %q", path, line, key))
		}
		return nil
	})
	if c.DC += suffix; errors.Is(err, os.ErrNotExist) {
		return nil
	}
	// If the file lacks the key "dc" or "rack", an unknown key is probably a misspelling. The unknown key is an error only for
	// GossipingPropertyFileSnitch, because the cloud snitches have further keys.
	if err == nil && unknown != nil && len(unnamed) > 0 && c.Snitch == "GossipingPropertyFileSnitch" {
		return fmt.Errorf("%w, and no line %s=NAME", unknown, unnamed[0])
	}
	c.rackDC, c.unnamed = path, unnamed
	return err
}

// This method returns a pointer to c.DC for the key "dc", and to c.Rack for any other key.
func (c *Config) place(key string) *string {
	if key == "dc" {
		return &c.DC
	}
	return &c.Rack
}

// doubtfulPlace returns a warning if cassandra-rackdc.properties does not name the data center or the rack. It also warns if one of these
// names contains characters that suggest a mistake, such as quotes or a comment, and if the rack is unknown.
func (c *Config) doubtfulPlace() (warnings []string) {
	if c.RackUnknown() {
		warnings = append(warnings, fmt.Sprintf("endpoint_snitch: %s does not find out the zone, because Helenus asks no cloud and runs no Java class. "+
			"The node uses the data center %q and the rack %q. If all zones share a rack, all replicas of a row can be in one zone: "+
			"give each new node its zone with --rack", c.Snitch, c.DC, c.Rack))
	}
	for _, key := range []string{"dc", "rack"} {
		switch name := *c.place(key); {
		case c.rackDC == "":
		case slices.Contains(c.unnamed, key):
			warnings = append(warnings, fmt.Sprintf("%s has no line %s=NAME: the node uses %q", c.rackDC, key, name))
		case strings.ContainsAny(name, "#;,\"'=\u201c\u2018"):
			warnings = append(warnings, fmt.Sprintf("%s: %s is %q: as in Java, quotes and all up to the end of the line are part of a value", c.rackDC, key, name))
		}
	}
	return warnings
}
