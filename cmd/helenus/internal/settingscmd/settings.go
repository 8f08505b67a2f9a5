// Package settingscmd implements `helenus settings`, which prints the page of settings or a cassandra.yaml.
package settingscmd

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
)

// settingsIntro begins the page of settings, docs/configuration.md. The list of sources stands in place of its verb.
const settingsIntro = "# Configuration\n\n" +
	"These settings of cassandra.yaml have an effect. `helenus settings` prints this page.\n\n" +
	"Give a setting in a file (`helenus start --config cassandra.yaml`) or as an environment variable, such as `HELENUS_READ_REQUEST_TIMEOUT=10s` for\n" +
	"`read_request_timeout`. `helenus start --help` lists the flags. Each flag has an environment variable too, such as `HELENUS_DATA_DIR` for `--data-dir`.\n" +
	"If a setting is given in several places, the first of these wins:\n\n%s\n" +
	"The images make two exceptions below the third rank: [a used volume](containers.md#volumes) keeps its folder, name and tokens, and in the tag `-bitnami`\n" +
	"[mounted files](containers.md#in-place-of-another-image) win over some variables.\n\n" +
	"A node starts with the stock cassandra.yaml of 2.2 to 5.0, and logs each [setting without effect](#settings-without-effect).\n" +
	"With `--strict-config`, the node refuses to start if a setting is unknown to both Helenus and Cassandra. The former names of\n" +
	"settings still work, and take a plain number in the unit that the name states. In such names, `kb` and `mb` mean KiB and MiB.\n\n" +
	"`system_views.settings` shows the values in force, also after [`nodetool setsetting`](operations.md#settings). For a setting without effect it shows Cassandra's\n" +
	"default. As in Cassandra 5.0, the table cannot be written.\n\n"

// Command returns the command `helenus settings`.
func Command() *cobra.Command {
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
	if _, err := fmt.Fprintf(w, settingsIntro, startcmd.ListSources()); err != nil {
		return err
	}
	return config.WritePage(w)
}
