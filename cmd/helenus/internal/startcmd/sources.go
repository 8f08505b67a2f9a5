package startcmd

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
)

// settingSources lists where a node's settings come from. An earlier source wins. The manual and the help show this list.
var settingSources = []struct {
	name  string
	apply func(*settling) error
}{
	{"A flag, or else its variable, such as `HELENUS_DATA_DIR`", (*settling).applyFlags},
	{"A property of `helenus cassandra`, such as `-Dcassandra.settings.NAME`", (*settling).applyProperties},
	{"A setting's `HELENUS_` variable", (*settling).applyVariables},
	{"A `CASSANDRA_` variable, or else the default of the container image", (*settling).applyImage},
	{"`cassandra.yaml`", (*settling).applyFile},
	{"The default", (*settling).applyDefaults},
}

// ListSources returns settingSources as a numbered list in Markdown.
func ListSources() string {
	var list strings.Builder
	for i, source := range settingSources {
		fmt.Fprintf(&list, "%d. %s\n", i+1, source.name)
	}
	return list.String()
}

// settling is a configuration to which the sources are being applied, from the last to the first.
type settling struct {
	cfg   *config.Config
	f     *Flags
	flags *pflag.FlagSet
	// env has the HELENUS_ variables that belong to no flag, by the name of their setting.
	env map[string]string
	log *slog.Logger
	// container is set by applyImage. It notes which settings the sources above the image have set.
	container *image.Variables
}

func (s *settling) applyDefaults() error {
	if s.f.home != "" {
		s.cfg.DataDir = filepath.Join(s.f.home, "data")
	}
	return nil
}

func (s *settling) applyFile() error {
	if s.f.ConfigFile != "" {
		warnings, err := s.cfg.Load(s.f.ConfigFile, s.f.strict)
		if errors.Is(err, os.ErrNotExist) { // a wrong name of the settings file is a mistake in the settings, so the cause is not wrapped
			return errors.New(err.Error())
		} else if err != nil {
			return err
		}
		for _, w := range warnings {
			s.log.Warn(w)
		}
	}
	s.cfg.Protections.Set("admin-token-file", s.flags.Changed("admin-token-file"))
	for flag, protection := range guardingFlags {
		variable := cli.EnvPrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
		if value, set := os.LookupEnv(variable); set && value == "" && !s.flags.Changed(flag) {
			s.log.Warn(variable + " is empty, and has no effect")
			s.cfg.Protections.SetEmpty(protection, variable)
		}
	}
	return nil
}

func (s *settling) applyImage() (err error) {
	s.container, err = image.Apply(s.cfg, s.f.image)
	return err
}

func (s *settling) applyVariables() error {
	for _, name := range slices.Sorted(maps.Keys(s.env)) {
		variable := cli.EnvPrefix + strings.ToUpper(name)
		if err := s.override(variable, name, s.env[name], "Unknown environment variable "+variable); err != nil {
			return err
		}
	}
	return nil
}

func (s *settling) applyProperties() error {
	for _, p := range s.f.properties {
		if err := s.override("-D"+p.name, p.setting, p.value, "-D"+p.name+" has no effect: there is no such setting"); err != nil {
			return err
		}
	}
	return nil
}

func (s *settling) applyFlags() error {
	for _, flag := range slices.Sorted(maps.Keys(settingOf)) {
		if s.flags.Changed(flag) {
			if _, err := s.container.Override("--"+flag, settingOf[flag], s.flags.Lookup(flag).Value.String()); err != nil {
				return err
			}
		}
	}
	return nil
}

// override sets a setting from the named origin. It logs the text "unknown" if neither Helenus nor Cassandra has such a setting.
func (s *settling) override(origin, setting, value, unknown string) error {
	known, err := s.container.Override(origin, setting, value)
	if err == nil && !known {
		s.log.Warn(cmp.Or(config.Ignored(setting), unknown))
	}
	return err
}
