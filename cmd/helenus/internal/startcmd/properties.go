package startcmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
)

// property is a setting given as a Java system property, -Dname=value.
type property struct{ name, setting, value string }

// propertySettings are system properties that stand for settings. Source: org.apache.cassandra.config.DatabaseDescriptor.
var propertySettings = map[string]string{
	"cassandra.native_transport_port":           "native_transport_port",
	"cassandra.storage_port":                    "storage_port",
	"cassandra.partitioner":                     "partitioner",
	"cassandra.initial_token":                   "initial_token",
	"cassandra.join_ring":                       "join_ring",
	"cassandra.auto_bootstrap":                  "auto_bootstrap",
	"cassandra.replace_address":                 "replace_address_first_boot",
	"cassandra.replace_address_first_boot":      "replace_address_first_boot",
	"cassandra.start_native_transport":          "start_native_transport",
	"cassandra.expiration_date_overflow_policy": "expiration_date_overflow_policy",
}

// aggressiveExpiration is the system property that allows the table option unsafe_aggressive_sstable_expiration.
const aggressiveExpiration = "cassandra.allow_unsafe_aggressive_sstable_expiration"

// propertyRefusals lists the system properties that turn on features which Helenus does not support. A node refuses to start with such a
// property, unless the property has the harmless value that this map gives.
var propertyRefusals = map[string]string{"cassandra.write_survey": "false", "cassandra.replace_token": ""}

// optionProperties returns the system properties among the JVM options in the named environment variable. It allows quotes around an
// option, because Compose files often leave them there.
func optionProperties(variable string) []string { return propertiesIn(os.Getenv(variable)) }

func propertiesIn(options string) (out []string) {
	for word := range strings.FieldsSeq(options) {
		if p, ok := strings.CutPrefix(strings.Trim(word, `"'`), "-D"); ok {
			name, value, _ := strings.Cut(p, "=")
			out = append(out, name+"="+strings.Trim(value, `"'`))
		}
	}
	return out
}

// extraProperties returns the system properties that Cassandra's start script takes from the environment.
func extraProperties() []string {
	return slices.Concat(optionProperties("JVM_OPTS"), optionProperties("JVM_EXTRA_OPTS"))
}

// bitnamiProperties returns the system properties in the variables of Bitnami's image.
func bitnamiProperties() (out []string) {
	for _, name := range image.BitnamiOptions {
		out = append(out, optionProperties(image.Prefix+name)...)
	}
	return out
}

// jvmFiles lists the files in which Cassandra 5.0 keeps options for the JVM. A later file overrides an earlier one.
var jvmFiles = slices.Concat(image.OptionFiles, []string{image.EnvScript})

// shellSyntax matches a shell comment, or the left side of a shell assignment.
var shellSyntax = regexp.MustCompile(`(^|\s)(#.*|\w+\+?=)`)

// propertiesOfFile returns the system properties in a file of JVM options or in a shell script. It only searches the script's text, and
// does not run the script.
func propertiesOfFile(dir, file string) []string {
	// A missing file simply has no options.
	text, _ := os.ReadFile(filepath.Join(dir, file))
	return propertiesIn(shellSyntax.ReplaceAllString(string(text), " "))
}

// fileProperties returns the system properties that cass-operator has written into the JVM's files in a folder.
func fileProperties(dir string) (out []string) {
	for _, file := range jvmFiles {
		out = append(out, propertiesOfFile(dir, file)...)
	}
	return out
}

// inheritedProperties returns the system properties that do not come from the command line. A later one overrides an earlier one.
func inheritedProperties(ctx context.Context, kind image.Kind) ([]string, error) {
	list, dir := extraProperties(), cmp.Or(os.Getenv(image.Prefix+"CONF"), image.CassandraConf)
	switch {
	case kind != "" && image.IsManaged():
		list = append(fileProperties(dir), list...)
	case kind.Traits().HasModel:
		options, err := image.JVMOptions(ctx, dir)
		if err != nil {
			return nil, err
		}
		list = propertiesIn(options)
	}
	if kind.Traits().ObeysBitnami {
		list = append(list, bitnamiProperties()...)
	}
	return list, nil
}

// define applies system properties.
func (f *Flags) define(flags *pflag.FlagSet, properties []string) error {
	f.defined = properties
	for _, p := range properties {
		name, value, _ := strings.Cut(p, "=")
		setting, isSetting := strings.CutPrefix(name, "cassandra.settings.")
		if !isSetting {
			setting, isSetting = propertySettings[name]
		}
		nothing, refused := propertyRefusals[name]
		switch {
		case name == "cassandra.config":
			path := strings.TrimPrefix(strings.TrimPrefix(value, "file:"), "//")
			if err := flags.Set("config", path); err != nil {
				return err
			}
		case name == "cassandra.storagedir":
			f.home = value
		case name == "cassandra.logdir":
			f.logDir = value
		case name == "cassandra.custom_query_handler_class" && strings.HasSuffix(value, ".CustomPayloadMirroringQueryHandler"):
			f.MirrorPayloads = true
		case name == "cassandra.test.fail_writes_ks":
			f.FailWrites = value
			f.warnings = append(f.warnings, "-D"+name+": all writes to the keyspace "+value+" fail")
		case name == aggressiveExpiration:
			f.AggressiveExpiration = strings.EqualFold(value, "true")
		case f.image.Traits().HasModel && isObeyedJMX(name, value):
		case name == "cassandra-pidfile":
			f.pidFile = value
		case name == "cassandra.initial_token":
			// Older versions of Helenus ignored -Dcassandra.initial_token in JVM_OPTS and in Bitnami's variables, and chose tokens
			// themselves. KeepTokens lets a node that was set up by such a version keep the tokens that it has.
			f.KeepTokens = slices.Contains(append(optionProperties("JVM_OPTS"), bitnamiProperties()...), p)
			count := strconv.Itoa(1 + strings.Count(value, ","))
			f.properties = append(f.properties, property{name, "num_tokens", count}, property{name, setting, value})
		case isSetting:
			f.properties = append(f.properties, property{name, setting, value})
		case refused && !strings.EqualFold(value, nothing):
			return fmt.Errorf("-D%s is not supported: Helenus cannot start in that mode", p)
		case !refused && !ownWorkings(name):
			f.warnings = append(f.warnings, "-D"+name+" has no effect")
		}
	}
	return nil
}

// isObeyedJMX reports whether image.Kind.AdminGuests does all that one of Cassandra's properties for JMX asks for. It changes no port.
func isObeyedJMX(name, value string) bool {
	if name == image.JMXPortProperty || name == image.LocalJMXPortProperty {
		return value == strconv.Itoa(admin.DefaultPort)
	}
	return strings.HasPrefix(name, "cassandra.jmx.")
}

// unreadProperties returns a warning for each setting that appears only in the JVM option files in dir. Helenus does not apply those
// files.
func unreadProperties(dir string, defined []string) (warnings []string) {
	for _, file := range append([]string{"jvm.options"}, jvmFiles...) {
		for _, found := range propertiesOfFile(dir, file) {
			name, _, _ := strings.Cut(found, "=")
			isSetting := propertySettings[name] != "" || name == aggressiveExpiration || strings.HasPrefix(name, "cassandra.settings.")
			if isSetting && !slices.ContainsFunc(defined, func(p string) bool { return strings.HasPrefix(p, name+"=") }) {
				warnings = append(warnings, fmt.Sprintf("-D%s has no effect in %s, which is not read: give it in JVM_OPTS", name, file))
			}
		}
	}
	return warnings
}

// ownWorkings reports whether a system property only tunes the internals of Cassandra or Java.
func ownWorkings(name string) bool {
	switch name {
	case "cassandra-foreground", "cassandra.skip_wait_for_gossip_to_settle", "cassandra.ring_delay_ms", "cassandra.superuser_setup_delay_ms",
		"cassandra.load_ring_state", "cassandra.libjemalloc", "cassandra.boot_without_jna", "cassandra.migration_task_wait_in_seconds",
		"cassandra.wait_for_tracing_events_timeout_secs", "cassandra.config.allow_system_properties":
		return true
	}
	prefixes := []string{"java.", "sun.", "com.sun.", "io.netty.", "logback.", "jdk."}
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}
