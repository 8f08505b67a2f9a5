package image

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cluster/instance/config"
)

// Prefix begins the environment variables of the container images of Cassandra.
const Prefix = "CASSANDRA_"

// ownPrefix begins Helenus's own variables.
const ownPrefix = "HELENUS_"

// Variables applies the CASSANDRA_ environment variables to a configuration, and remembers which of them it has read. Its methods take
// names without that prefix. After an error, no further setting is changed.
type Variables struct {
	// auto points to the addresses that were given as "auto".
	auto     []*string
	cfg      *config.Config
	read     map[string]bool
	warnings []string
	err      error
	kind     Kind
	traits   Traits
	// overridden holds the settings that a source with a higher precedence has set.
	overridden map[string]bool
	// mountedFile is true if the image with the tag -bitnami has found a cassandra.yaml in its volume.
	mountedFile bool
}

// Apply applies the environment variables of Cassandra's container images to cfg, as far as the given kind of image obeys them. The caller
// then applies its other sources of settings, and calls Identify, Locate and Finish.
func Apply(cfg *config.Config, kind Kind) (*Variables, error) {
	t := kind.Traits()
	v := &Variables{cfg: cfg, kind: kind, traits: t, read: map[string]bool{}, overridden: map[string]bool{}}
	for _, name := range t.scripted {
		v.read[name] = true
	}
	if v.mountedFile = t.mountsFiles && hasMountedFile("/"); !v.mountedFile {
		for _, s := range t.settings {
			v.set(strings.ToUpper(s[0]), s[0], s[1])
		}
	}
	// A container that lacks its mounted cassandra.yaml has the image's file at the same path.
	if kind != "" && sameText(cfg.Protections.File, filepath.Join(shippedSettings, "cassandra.yaml")) {
		cfg.Protections.File = ""
	}
	v.official()
	if t.logins != nil {
		v.encryption()
		if t.ObeysBitnami {
			v.inImage()
		}
		t.logins(v)
		v.noteEmptyProtections()
	}
	return v, v.err
}

// Unapplied returns the result of Finish for a command that obeys none of the variables.
func Unapplied() (warnings []string, err error) {
	return (&Variables{traits: Kind("").Traits()}).Finish()
}

// Override is config.Config.Set for a source that wins over the variables.
func (v *Variables) Override(from, setting, value string) (known bool, err error) {
	v.overridden[setting] = v.overridden[setting] || value != ""
	return v.cfg.Set(from, setting, value)
}

// StartupCQL returns the statements that a new node runs before its init files.
func (v *Variables) StartupCQL() string {
	if !v.traits.ObeysBitnami {
		return ""
	}
	return v.get("STARTUP_CQL")
}

// plain returns a value as the image's model reads it.
func (v *Variables) plain(value string) string {
	if v.traits.unquotes {
		return unquote(value)
	}
	return value
}

// unquote removes the quotes of YAML from around a value.
func unquote(value string) string {
	var text string
	if strings.IndexAny(value, `'"`) == 0 && yaml.Unmarshal([]byte(value), &text) == nil {
		return text
	}
	return value
}

// This method returns the value of the environment variable CASSANDRA_<name>. If CASSANDRA_<name>_FILE is set, it returns the content of
// that file instead. An empty variable counts as unset.
func (v *Variables) get(name string) string {
	v.read[name], v.read[name+"_FILE"] = true, true
	path := os.Getenv(Prefix + name + "_FILE")
	if path == "" {
		return os.Getenv(Prefix + name)
	}
	value, err := config.ReadValue(path)
	if err != nil {
		v.fail(name+"_FILE", err)
	}
	return value
}

// This method reports whether a variable is true in one of the usual spellings.
func (v *Variables) yes(name string) bool {
	value := v.get(name)
	if value != "" && !IsYes(value) && !slices.Contains([]string{"no", "false", "0"}, strings.ToLower(value)) {
		v.fail(name, fmt.Errorf("expected yes or no, not %q", value))
	}
	return IsYes(value)
}

// IsYes reports whether a value is true in one of the usual spellings.
func IsYes(value string) bool {
	return slices.Contains([]string{"yes", "true", "1"}, strings.ToLower(value))
}

func (v *Variables) fail(name string, err error) {
	v.err = cmp.Or(v.err, fmt.Errorf("%s%s: %w", Prefix, name, err))
}

// This method stores the given value in a cassandra.yaml setting, and does nothing if the value is empty. The parameter "name" is the
// environment variable that the value came from, without the prefix CASSANDRA_.
func (v *Variables) set(name, setting, value string) {
	if value == "" || v.err != nil {
		return
	}
	var honoured bool
	if honoured, v.err = v.cfg.Set(Prefix+name, setting, value); !honoured {
		v.warn(cmp.Or(config.Ignored(setting), Prefix+name+" has no effect: there is no setting "+setting))
	}
}

func (v *Variables) warn(text string) { v.warnings = append(v.warnings, text) }

// unread returns the sorted names of the CASSANDRA_ variables that are set but have not been read.
func (v *Variables) unread() (names []string) {
	for _, kv := range os.Environ() {
		name, value, _ := strings.Cut(kv, "=")
		if name, ok := strings.CutPrefix(name, Prefix); ok && value != "" && !v.read[name] {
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

// Finish returns all warnings and the first error. It warns of each CASSANDRA_ variable that has had no effect. Such a variable is an
// error if it seems to ask for security, except in place of the official image, whose users know that such variables do nothing.
func (v *Variables) Finish() (warnings []string, err error) {
	for _, name := range v.unread() {
		value := os.Getenv(Prefix + name)
		if notSettings().MatchString(name) || strings.HasPrefix(value, "tcp://") {
			continue
		}
		setting, text := strings.ToLower(name), Prefix+name+" has no effect"
		if v.traits.logins == nil {
			text += ", as in Cassandra's image"
		} else if err := config.CheckUnknown(setting, value); err != nil && !config.Honoured(setting) {
			v.fail(name, err)
		}
		if config.Honoured(setting) {
			text += ": set " + ownPrefix + name
		}
		v.warn(text)
	}
	for _, name := range []string{"MAX_HEAP_SIZE", "HEAP_NEWSIZE", "JAVA_TOOL_OPTIONS"} {
		if v.traits.HasModel && os.Getenv(name) != "" {
			v.warn(name + " has no effect: there is no JVM")
		}
	}
	return v.warnings, v.err
}
