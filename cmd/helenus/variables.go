package main

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
)

// containerPrefix begins the environment variables of the container images of Cassandra.
const containerPrefix = "CASSANDRA_"

// variables applies the CASSANDRA_ environment variables to a configuration, and remembers which of them it has read. Its methods take
// names without that prefix. After an error, no further setting is changed.
type variables struct {
	// auto points to the addresses that were given as "auto".
	auto     []*string
	cfg      *config.Config
	read     map[string]bool
	warnings []string
	err      error
	kind     image.Kind
	// mountedFile is true if the image with the tag -bitnami has found a cassandra.yaml in its volume.
	mountedFile bool
}

// This method returns the value of the environment variable CASSANDRA_<name>. If CASSANDRA_<name>_FILE is set, it returns the content of
// that file instead. An empty variable counts as unset.
func (v *variables) get(name string) string {
	v.read[name], v.read[name+"_FILE"] = true, true
	path := os.Getenv(containerPrefix + name + "_FILE")
	if path == "" {
		return os.Getenv(containerPrefix + name)
	}
	value, err := config.ReadValue(path)
	if err != nil {
		v.fail(name+"_FILE", err)
	}
	return value
}

// This method reports whether a variable is true in one of the usual spellings.
func (v *variables) yes(name string) bool {
	value := v.get(name)
	if value != "" && !isYes(value) && !slices.Contains([]string{"no", "false", "0"}, strings.ToLower(value)) {
		v.fail(name, fmt.Errorf("expected yes or no, not %q", value))
	}
	return isYes(value)
}

func isYes(value string) bool {
	return slices.Contains([]string{"yes", "true", "1"}, strings.ToLower(value))
}

func (v *variables) fail(name string, err error) {
	v.err = cmp.Or(v.err, fmt.Errorf("%s%s: %w", containerPrefix, name, err))
}

// This method stores the given value in a cassandra.yaml setting, and does nothing if the value is empty. The parameter "name" is the
// environment variable that the value came from, without the prefix CASSANDRA_.
func (v *variables) set(name, setting, value string) {
	if value == "" || v.err != nil {
		return
	}
	var honoured bool
	if honoured, v.err = v.cfg.Set(containerPrefix+name, setting, value); !honoured {
		v.warn(cmp.Or(config.Ignored(setting), containerPrefix+name+" has no effect: there is no setting "+setting))
	}
}

func (v *variables) warn(text string) { v.warnings = append(v.warnings, text) }

// unread returns the sorted names of the CASSANDRA_ variables that are set but have not been read.
func (v *variables) unread() (names []string) {
	for _, kv := range os.Environ() {
		name, value, _ := strings.Cut(kv, "=")
		if name, ok := strings.CutPrefix(name, containerPrefix); ok && value != "" && !v.read[name] {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// notSettings matches the variables that Cassandra's scripts and image set, and those that Kubernetes sets for services.
var notSettings = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(CONF|HOME|INCLUDE|VERSION|LOG_DIR|(.*_)?(SERVICE_(HOST|PORT.*)|PORT_\d+_(TCP|UDP).*))$`)
})

// finish warns of each CASSANDRA_ variable that has had no effect. It records an error if such a variable seems to ask for security,
// except in place of the official image, whose users know that such variables do nothing.
func (v *variables) finish() {
	for _, name := range v.unread() {
		value := os.Getenv(containerPrefix + name)
		if notSettings().MatchString(name) || strings.HasPrefix(value, "tcp://") {
			continue
		}
		setting, text := strings.ToLower(name), containerPrefix+name+" has no effect"
		if v.kind == image.Official {
			text += ", as in Cassandra's image"
		} else if err := config.CheckUnknown(setting, value); err != nil && !config.Honoured(setting) {
			v.fail(name, err)
		}
		if config.Honoured(setting) {
			text += ": set " + envPrefix + name
		}
		v.warn(text)
	}
	for _, name := range []string{"MAX_HEAP_SIZE", "HEAP_NEWSIZE", "LOCAL_JMX", "JAVA_TOOL_OPTIONS"} {
		if v.kind.HasModel() && os.Getenv(name) != "" {
			v.warn(name + " has no effect: there is no JVM")
		}
	}
}
