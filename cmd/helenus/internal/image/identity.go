package image

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance/config"
)

// This file chooses the node's name, tokens, data center and rack. A node can never change them, while the images, and their versions,
// read the same variables and files in different ways. So a used folder keeps whichever reading it has stored.

// Identify sets the cluster's name, the number of tokens and the defaults for new tables. The result says whether the stored tokens count.
func (v *Variables) Identify(f Folder) (keepTokens bool) {
	plain := config.Default()
	v.choose(f, "cluster_name", v.cfg.ClusterName, f.saved.Cluster, plain.ClusterName, bitnamiName)
	// The tokens of an encrypted node are not known yet, and may be those of another image.
	keepTokens = v.traits.mountsFiles && strconv.Itoa(v.cfg.NumTokens) == bitnamiTokens && v.get("NUM_TOKENS") == ""
	v.choose(f, "num_tokens", strconv.Itoa(v.cfg.NumTokens), strconv.Itoa(f.saved.Tokens), strconv.Itoa(plain.NumTokens), bitnamiTokens)
	for _, s := range f.founder.Traits().tableSettings {
		if !v.mountedFile && !v.cfg.IsSet(s[0]) {
			v.set(strings.ToUpper(s[0]), s[0], s[1])
		}
	}
	return keepTokens
}

// choose decides one setting. It takes the value in the file, the stored value, and the defaults of the images.
func (v *Variables) choose(f Folder, setting, file, saved string, defaults ...string) {
	name := strings.ToUpper(setting)
	given := v.get(name)
	if v.overridden[setting] {
		return
	}
	// Versions before 0.4.0 took the variable as it is.
	literal, wanted := cmp.Or(given, file), cmp.Or(v.plain(given), file)
	readings := []string{literal, unquote(literal)}
	if v.mountedFile && v.cfg.IsSet(setting) {
		wanted, readings = file, append(readings, file)
	}
	if given == "" && v.kind != "" && slices.Contains(defaults, file) {
		readings = append(readings, defaults...)
	}
	value := wanted
	if slices.Contains(readings, saved) {
		value = saved
	} else if f.founder != v.kind {
		value = literal
	}
	if value != wanted {
		v.warn(fmt.Sprintf("The node keeps its %s %q. A new node would get %q, so give new members %s%s", setting, value, wanted, ownPrefix, name))
	} else if given != "" && value != v.plain(given) {
		v.warnOverruled(Prefix+name, "cassandra.yaml", value)
	}
	if value != file || value == given {
		v.set(name, setting, value)
	}
}

func (v *Variables) warnOverruled(variable, file, value string) {
	v.warn(fmt.Sprintf("%s has no effect, because the mounted %s has %q", variable, file, value))
}

// Place has what Locate needs beside the variables.
type Place struct {
	// Dir is the folder of cassandra.yaml, or "". DC and Rack are the values of the flags, or "".
	Dir, DC, Rack string
	// Insecure is the flag that lets the node serve other machines without logins.
	Insecure bool
}

// Locate determines the node's snitch, addresses, data center and rack.
func (v *Variables) Locate(f Folder, p Place) error {
	cfg, opens, recent := v.cfg, v.traits.HasModel && p.Insecure, f.founder == v.kind
	if opens && recent {
		v.fillBlankAddresses()
	}
	snitch, dc, rack, warnings := cfg.Snitch, cfg.DC, cfg.Rack, len(v.warnings)
	mountsSnitch := v.mountedFile && cfg.IsSet("endpoint_snitch")
	var err error
	for _, filesWin := range []bool{recent, !recent} {
		cfg.DC, cfg.Rack, v.warnings = dc, rack, v.warnings[:warnings]
		switch given := v.plain(v.get("ENDPOINT_SNITCH")); {
		case v.overridden["endpoint_snitch"]:
		case filesWin && mountsSnitch:
			if v.set("ENDPOINT_SNITCH", "endpoint_snitch", snitch); given != "" && !strings.HasSuffix("."+given, "."+snitch) {
				v.warnOverruled(Prefix+"ENDPOINT_SNITCH", "cassandra.yaml", snitch)
			}
		default:
			v.set("ENDPOINT_SNITCH", "endpoint_snitch", given)
		}
		err = cmp.Or(v.err, cfg.Locate(p.Dir))
		v.place(&cfg.DC, p.Dir, "dc", p.DC, filesWin, v.traits.dc)
		v.place(&cfg.Rack, p.Dir, "rack", p.Rack, filesWin, v.traits.rack)
		fits := f.saved.DC == "" || f.saved.DC == cfg.DC && (f.saved.Rack == cfg.Rack || cfg.StableName != "")
		if fits || !mountsSnitch && !v.mountsPlace() {
			break
		}
	}
	cfg.RackNamed = p.Rack != "" || slices.ContainsFunc(v.traits.rack, func(name string) bool { return v.get(name) == cfg.Rack })
	v.settleAuto()
	if opens { // some snitches go by the address, so an older node gets its new address only now
		v.fillBlankAddresses()
	}
	return err
}

// mountsPlace reports whether the user has mounted a file with the data center and the rack.
func (v *Variables) mountsPlace() bool {
	return v.traits.mountsFiles && exists(mountedFolder(), "cassandra-rackdc.properties")
}

// This method determines the node's data center or rack, and stores the value in *at. The parameter "flag" is the value of --dc or --rack,
// and wins if it is not empty. Otherwise the value comes from the environment variables in "names": the first one that is set wins.
//
// As in Cassandra's images, these variables work only with a snitch that reads cassandra-rackdc.properties. The parameter dir is that
// file's folder, or "".
func (v *Variables) place(at *string, dir, name, flag string, filesWin bool, names []string) {
	variable, value := "", ""
	for _, n := range names {
		if text := v.get(n); value == "" {
			variable, value = Prefix+n, text
		}
	}
	switch reads := config.SnitchReadsFile(v.cfg.Snitch); {
	case flag != "":
		*at = flag
	case reads && filesWin && v.mountsPlace():
		if value != "" && value != *at {
			v.warnOverruled(variable, "cassandra-rackdc.properties", *at)
		}
	case reads && value != "":
		*at = value
	case reads && dir == "" && os.Getenv(Prefix+"ENDPOINT_SNITCH") != "":
		// Default to dc1 or rack1, which are the values in the cassandra-rackdc.properties of Cassandra's image.
		*at = name + "1"
	case value != "" && value != *at:
		v.warn(fmt.Sprintf("%s has no effect with %s, as in Cassandra: set CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch, or give --%s %s",
			variable, v.cfg.Snitch, name, value))
	}
}
