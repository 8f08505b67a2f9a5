package main

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/instance/config"
)

// settingsIntro begins the page of settings, docs/configuration.md.
const settingsIntro = "# Configuration\n\n" +
	"These settings of cassandra.yaml have an effect. `helenus settings` prints this page.\n\n" +
	"Give a setting in a file (`helenus start --config cassandra.yaml`) or as an environment variable, such as `HELENUS_READ_REQUEST_TIMEOUT=10s` for\n" +
	"`read_request_timeout`. `helenus start --help` lists the flags. Each flag has an environment variable too, such as `HELENUS_DATA_DIR` for `--data-dir`.\n" +
	"If a setting is given in several places, this is the order of precedence: flags, `HELENUS_` variables, the `CASSANDRA_` variables of\n" +
	"Cassandra's container image, and last the file.\n\n" +
	"A node starts with the stock cassandra.yaml of 2.2 to 5.0, and logs each [setting without effect](#settings-without-effect).\n" +
	"With `--strict-config`, the node refuses to start if a setting is unknown to both Helenus and Cassandra. The former names of\n" +
	"settings still work, and take a plain number in the unit that the name states. In such names, `kb` and `mb` mean KiB and MiB.\n\n" +
	"`system_views.settings` shows the values in force, also after [`nodetool setsetting`](operations.md#settings). For a setting without effect it shows Cassandra's\n" +
	"default. As in Cassandra 5.0, the table cannot be written.\n\n"

func settingsCommand() *cobra.Command {
	var asFile bool
	cmd := &cobra.Command{
		Use:   "settings",
		Short: "List the settings of cassandra.yaml that have an effect, with their defaults",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if asFile {
				return config.WriteStock(cmd.OutOrStdout())
			}
			return writeSettings(cmd.OutOrStdout())
		},
	}
	cmd.Flags().BoolVar(&asFile, "yaml", false, "print a cassandra.yaml with the keys of Cassandra 5.0's file instead")
	return cmd
}

func writeSettings(w io.Writer) error {
	if _, err := io.WriteString(w, settingsIntro); err != nil {
		return err
	}
	return config.WritePage(w)
}
