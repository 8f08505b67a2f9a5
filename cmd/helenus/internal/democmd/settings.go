package democmd

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
)

// chosenByDemo lists the settings that a demo always chooses itself. A user's values could make the nodes collide with each other, or keep
// the demo's prompt from reaching them.
var chosenByDemo = strings.Fields(`rpc_address rpc_interface broadcast_rpc_address native_transport_port native_transport_port_ssl start_native_transport
	listen_address listen_interface broadcast_address storage_port seed_provider initial_token join_ring replace_address_first_boot stable_name
	data_file_directories commitlog_directory hints_directory saved_caches_directory cdc_raw_directory client_encryption_options admin_encryption_options`)

// demoSettings holds the values of the HELENUS_ environment variables that apply to a demo. The keys are the names of the settings.
type demoSettings map[string]string

// readDemoSettings returns the HELENUS_ environment variables that apply to a demo, and prints a warning for each one that has no effect.
func readDemoSettings(out io.Writer) (demoSettings, error) {
	all, err := startcmd.Environment(new(pflag.FlagSet))
	if err != nil {
		return nil, err
	}
	taken, ofStart := demoSettings{}, startcmd.NodeCommand(new(startcmd.Flags)).Flags()
	warnings, refused := image.Unapplied()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		variable := cli.EnvPrefix + strings.ToUpper(name)
		block, _, _ := strings.Cut(name, ".")
		if slices.Contains(chosenByDemo, block) || !config.Honoured(block) && ofStart.Lookup(strings.ReplaceAll(name, "_", "-")) != nil {
			warnings = append(warnings, variable+" has no effect: the demo chooses that for each node")
		} else if known, err := config.Default().Set(variable, name, all[name]); err != nil {
			return nil, instance.ConfigError{Err: err}
		} else if !known {
			warnings = append(warnings, cmp.Or(config.Ignored(name), "Unknown environment variable "+variable))
		} else {
			taken[name] = all[name]
		}
	}
	cfg := config.Default()
	if err := cmp.Or(refused, taken.apply(cfg)); err != nil {
		return nil, instance.ConfigError{Err: err}
	}
	for _, w := range slices.Concat(warnings, cfg.Partly()) {
		fmt.Fprintln(out, "warning:", w)
	}
	return taken, nil
}

// apply changes the settings of one node.
func (s demoSettings) apply(cfg *config.Config) error {
	cfg.ClusterName = "Demo"
	if _, err := cfg.Set("the demo", "undo_window", "1h"); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(s)) {
		if _, err := cfg.Set(cli.EnvPrefix+strings.ToUpper(name), name, s[name]); err != nil {
			return err
		}
	}
	if err := cmp.Or(cfg.Check(), cfg.ResolveLogins(), cfg.Locate("")); err != nil {
		return err
	}
	if password, _ := cfg.Logins(); password {
		// Replicate the roles, so that logins still work when a node is down.
		cfg.AuthReplicas = cmp.Or(cfg.AuthReplicas, demoReplicas)
	}
	return nil
}
