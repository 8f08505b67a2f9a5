// Package startcmd implements `helenus start` and `helenus cassandra`. It gathers the settings from their sources, and runs the node.
package startcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/protections"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/earlystop"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
	"github.com/helenusdb/helenus/cmd/helenus/internal/management"
	"github.com/helenusdb/helenus/cmd/helenus/internal/volume"
	"github.com/helenusdb/helenus/storage"
)

// Flags are the options of `helenus start` that are not settings of cassandra.yaml.
type Flags struct {
	instance.Options
	ConfigFile, ReadyFile string
	DC, Rack              string
	strict, rejoin        bool
	pidFile, initDir      string
	// The following fields are set only when the program runs under the name cassandra.
	home, logDir string     // Cassandra's folders for data and system.log
	properties   []property // the -D settings
	defined      []string   // all system properties, as NAME=VALUE
	// pidFileOptional lets the node start although it cannot write pidFile, as Cassandra's start script does.
	pidFileOptional bool
	// warnings holds the warnings about the command line.
	warnings []string
	// image is the kind of container image whose node the program runs, or "".
	image      image.Kind
	strangers  []string           // the result of image.Kind.Strangers
	startupCQL string             // statements to run before the init files
	manager    *management.Server // nil unless cass-operator runs the node
}

// settingOf maps a command-line flag to the cassandra.yaml setting that it sets.
var settingOf = map[string]string{
	"data-dir": "data_file_directories", "listen-address": "rpc_address", "port": "native_transport_port", "cluster-name": "cluster_name",
	"memory-limit": "memory_limit", "seeds": "seed_provider", "replace-address": "replace_address_first_boot", "internode-address": "listen_address", "internode-port": "storage_port",
}

// guardingFlags name files that protect a node. An empty variable for one of them is most likely a slip, and counts as not set.
// Each flag has the name of the protection that it stands for.
var guardingFlags = map[string]string{"config": protections.All, "admin-token-file": "admin-token-file"}

// Command returns the command `helenus start`. The parameter is the program's version.
func Command(version string) *cobra.Command {
	f := &Flags{Options: instance.Options{Version: version}}
	cmd := NodeCommand(f)
	// Runbooks for Cassandra replace a node by setting -Dcassandra.replace_address in the environment. If that property were ignored, the
	// node would join as an additional node.
	for _, p := range extraProperties() {
		if name, value, _ := strings.Cut(p, "="); strings.HasPrefix(name, "cassandra.replace_address") && propertySettings[name] != "" {
			f.properties = append(f.properties, property{name, propertySettings[name], value})
		} else if name == aggressiveExpiration { // no setting stands for this property
			f.AggressiveExpiration = strings.EqualFold(value, "true")
		}
	}
	return cmd
}

// NodeCommand returns the command that starts a node. Its flags are parsed into f.
func NodeCommand(f *Flags) *cobra.Command {
	def := config.Default()
	cmd := &cobra.Command{
		Use:   "start",
		Short: "Start a node and serve CQL clients until SIGTERM or Ctrl-C",
		Long: "Start a node and serve CQL clients until SIGTERM or Ctrl-C.\n\nEvery flag is also an environment variable, HELENUS_DATA_DIR for " +
			"--data-dir, and so is every honoured\nsetting of cassandra.yaml, HELENUS_READ_REQUEST_TIMEOUT for read_request_timeout. The variables of " +
			"Cassandra's\ncontainer image count too: CASSANDRA_CLUSTER_NAME, _SEEDS, _DC, _RACK, _ENDPOINT_SNITCH, _NUM_TOKENS,\n_LISTEN_ADDRESS, " +
			"_BROADCAST_ADDRESS, _RPC_ADDRESS, _BROADCAST_RPC_ADDRESS, and Bitnami's _USER and _PASSWORD.\nWithout CASSANDRA_RPC_ADDRESS or --listen-address a node serves clients of this machine alone.\n\n" +
			"Of these sources of a setting, the first one wins:\n\n" + strings.ReplaceAll(ListSources(), "`", ""),
		Args: cobra.NoArgs,
	}
	fs := cmd.Flags()
	fs.StringVar(&f.ConfigFile, "config", "", "a cassandra.yaml")
	fs.BoolVar(&f.strict, "strict-config", false, "refuse unknown names in the configuration file")
	fs.BoolVar(&f.Memory, "memory", false, "keep everything in memory, nothing on disk")
	fs.BoolVar(&f.Insecure, "insecure", false, "listen beyond loopback without authentication, or with the first password")
	fs.BoolVar(&f.rejoin, "rejoin", false, "if the cluster has removed this node, rename its folder and join as a new node")
	fs.StringVar(&f.ReadyFile, "ready-file", "", "file to write the address to when clients can connect")
	fs.StringVar(&f.pidFile, "pid-file", "", "file to write the process id to, removed at the end")
	fs.StringVar(&f.initDir, "init-dir", "", "folder of *.cql, *.cql.gz and *.sh files that a new node runs")
	fs.StringVar(&f.DC, "dc", def.DC, "data center")
	fs.StringVar(&f.Rack, "rack", def.Rack, "rack")
	fs.StringVar(&f.AdminAddress, "admin-address", "127.0.0.1", "address for nodetool; beyond loopback only with a token")
	fs.IntVar(&f.AdminPort, "admin-port", admin.DefaultPort, "port for nodetool; 0 takes a free one")
	fs.StringVar(&f.AdminTokenFile, "admin-token-file", "", "file with the token that nodetool must send as its password")
	fs.StringVar(&f.MetricsAddress, "metrics-address", "", "HOST:PORT for /metrics, /health and /ready without a token")
	fs.StringVar(&f.MetricsNames, "metrics-names", "exporter", "names of the metrics: exporter or jmx")
	fs.String("data-dir", def.DataDir, "folder of the data")
	fs.String("listen-address", def.RPCAddress, "address for CQL clients")
	fs.Int("port", def.NativePort, "port for CQL clients; 0 takes a free one")
	fs.String("memory-limit", "", "the most memory that the node allocates, like 2GB; the program's own file and the data of --memory come on top "+
		"(default: half of the machine's memory, or 3/4 of the control group's)")
	fs.String("cluster-name", def.ClusterName, "name of the cluster")
	fs.String("replace-address", "", "address of a dead node whose place this one takes when it starts for the first time")
	fs.String("seeds", "", "nodes of the cluster, host:port,...; the first begins one if none exists")
	fs.String("internode-address", def.ListenAddress, "address for other nodes")
	fs.Int("internode-port", def.StoragePort, "port for other nodes")
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		earlystop.End()
		if err := handOver(ctx, cmd, f); err != nil {
			return err
		}
		log, end := openLog(logOutput(f.image), f.logDir)
		defer func() { end(err) }()
		cfg, err := FinalConfig(cmd, f, log)
		if err != nil {
			return err
		}
		f.AdminGiven = fs.Changed("admin-port")
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		f.Stop, f.Reconfigure = cancel, func() (*config.Config, error) {
			given, err := Environment(fs)
			if err != nil {
				return nil, err
			}
			return configure(f, fs, given, slog.New(slog.DiscardHandler))
		}
		if f.image != "" && image.IsManaged() {
			return serveManaged(ctx, cfg, f, log)
		}
		return serveOrRejoin(ctx, cfg, f, log)
	}
	return cmd
}

// handOver gives the volumes of a container to the node's user, unless the node would refuse to start.
func handOver(ctx context.Context, cmd *cobra.Command, f *Flags) (err error) {
	if f.strangers, err = f.image.Strangers(); err != nil {
		return err
	}
	var cfg *config.Config
	err = f.image.HandOver(func() (err error) {
		if cfg, err = FinalConfig(cmd, f, slog.New(slog.DiscardHandler)); err != nil {
			return err
		}
		return instance.Inspect(ctx, cfg, &f.Options)
	}, slog.New(instance.NewLogHandler(logOutput(f.image))))
	return volume.AdviseImport(ctx, err, cfg)
}

// FinalConfig returns the final configuration for a command that opens a node.
func FinalConfig(cmd *cobra.Command, f *Flags, log *slog.Logger) (*config.Config, error) {
	given, err := Environment(cmd.Flags())
	if err != nil {
		return nil, cli.Usage(cmd, err)
	}
	cfg, err := configure(f, cmd.Flags(), given, log)
	if err != nil {
		return nil, instance.ConfigError{Err: err}
	}
	return cfg, nil
}

// Environment fills unset flags from HELENUS_ variables. It returns the remaining variables, which are settings.
func Environment(fs *pflag.FlagSet) (settings map[string]string, err error) {
	settings = map[string]string{}
	for _, kv := range os.Environ() {
		name, value, _ := strings.Cut(kv, "=")
		if name == storage.TinyBudgetVariable { // not a setting
			continue
		}
		name, ok := strings.CutPrefix(name, cli.EnvPrefix)
		if !ok || strings.HasPrefix(value, "tcp://") || strings.HasPrefix(value, "udp://") { // Kubernetes sets such variables for a service named helenus
			continue
		}
		flag := strings.ReplaceAll(strings.ToLower(name), "_", "-")
		switch {
		case fs.Lookup(flag) == nil:
			settings[strings.ToLower(name)] = value
		case value == "" && guardingFlags[flag] != "":
		case !fs.Changed(flag):
			if err := fs.Set(flag, value); err != nil {
				if e, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
					err = cli.ValueError(e)
				}
				return nil, fmt.Errorf("%s%s: %w", cli.EnvPrefix, name, err)
			}
		}
	}
	return settings, nil
}

// configure applies settingSources, and then lets the data folder and the snitch have their say.
func configure(f *Flags, fs *pflag.FlagSet, env map[string]string, log *slog.Logger) (*config.Config, error) {
	s := &settling{cfg: config.Default(), f: f, flags: fs, env: env, log: log}
	for _, source := range slices.Backward(settingSources) {
		if err := source.apply(s); err != nil {
			return nil, err
		}
	}
	cfg, container, dir := s.cfg, s.container, ""
	if f.ConfigFile != "" {
		dir = filepath.Dir(f.ConfigFile)
	}
	folder, err := container.FindData(f.Memory, f.rejoin, f.strangers)
	if err != nil {
		return nil, err
	}
	f.KeepTokens = container.Identify(folder) || f.KeepTokens
	if err := cmp.Or(cfg.Check(), cfg.ResolveLogins()); err != nil {
		return nil, err
	}
	given := func(flag, value string) string {
		if !fs.Changed(flag) {
			return ""
		}
		return value
	}
	if err := container.Locate(folder, image.Place{Dir: dir, DC: given("dc", f.DC), Rack: given("rack", f.Rack), Insecure: f.Insecure}); err != nil {
		return nil, err
	}
	if f.AdminGuests, err = f.image.AdminGuests(f.defined, cfg); err != nil {
		log.Warn("nodetool works only in this container", slog.Any("reason", err))
	} else if f.AdminGuests.Remote != nil && !fs.Changed("admin-address") {
		f.AdminAddress = "0.0.0.0"
	}
	f.startupCQL = container.StartupCQL()
	warnings, err := container.Finish()
	for _, w := range slices.Concat(f.warnings, warnings, cfg.Partly()) {
		log.Warn(w)
	}
	return cfg, err
}
