// Package ccmhomecmd implements `helenus ccm-home`, which writes a folder that ccm takes for an installation of Cassandra.
package ccmhomecmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/shellword"
)

// ccmMark is the name of the file that marks a folder as written by helenus ccm-home.
const ccmMark = "helenus.txt"

// Command returns the command `helenus ccm-home`.
func Command() *cobra.Command {
	return &cobra.Command{
		Use:   "ccm-home DIR",
		Short: "Write a folder that ccm takes for an installation of Cassandra",
		Long: "Write a folder that ccm takes for an installation of Cassandra " + cql.ReleaseVersion + ". Its scripts call this program where it is now.\n" +
			"ccm asks Java for its version. On a machine without Java, set JAVA_HOME to DIR/no-java and add its bin to PATH.",
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, err := filepath.Abs(args[0])
			if err == nil {
				err = writeCCMHome(dir)
			}
			if err == nil {
				fmt.Fprintf(cmd.OutOrStdout(), "Next: ccm create test --install-dir %s -n 3 --start\n", shellword.Quote(dir))
			}
			return err
		},
	}
}

func writeCCMHome(dir string) error {
	_, unmarked := os.Stat(filepath.Join(dir, ccmMark))
	if held, _ := os.ReadDir(dir); len(held) > 0 && unmarked != nil {
		return fmt.Errorf("%s has other files: give a new or empty folder", dir)
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	for _, file := range ccmFiles(shellword.Quote(program)) {
		path, mode := filepath.Join(dir, file[0]), os.FileMode(0o644)
		if strings.HasPrefix(file[1], "#!") {
			mode = 0o755
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(file[1]), mode); err != nil {
			return err
		}
	}
	return nil
}

// ccmFiles returns the names and contents of the files that ccm reads or edits. ccm copies bin and conf for each node, so the programs in
// bin are scripts and not links. Source: ccm, ccmlib/node.py and common.py.
func ccmFiles(program string) [][2]string {
	script := func(lines string) string { return "#!/bin/sh\n" + lines + "\n" }
	const logback = "<!-- Helenus does not read this file: use nodetool setlogginglevel. -->\n<configuration>\n</configuration>\n"
	return [][2]string{
		{ccmMark, "helenus ccm-home wrote this folder.\n"},
		{"0.version.txt", cql.ReleaseVersion + "\n"},
		{"build.xml", `<project><property name="base.version" value="` + cql.ReleaseVersion + `"/></project>` + "\n"},
		{"bin/cassandra", script(`. "$CASSANDRA_INCLUDE"` + "\n" + `. "$CASSANDRA_CONF/cassandra-env.sh"` + "\nexport JVM_OPTS JVM_EXTRA_OPTS\n" +
			"exec " + program + ` cassandra --background --admin-port "$JMX_PORT" "$@"`)},
		{"bin/nodetool", script("exec " + program + ` nodetool "$@"`)},
		{"bin/cqlsh", script("exec " + program + ` cqlsh "$@"`)},
		{"tools/bin/generatetokens", script("exec " + program + ` tokens "$@"`)},
		{"bin/cassandra.in.sh", "# ccm adds the cassandra.in.sh of a cluster to this file.\n"},
		{"conf/cassandra-env.sh", `JMX_PORT="7199"` + "\n"},
		{"conf/cassandra.yaml", "cluster_name: Test Cluster\nnum_tokens: 16\nendpoint_snitch: SimpleSnitch\nauthenticator: AllowAllAuthenticator\n" +
			"seed_provider:\n  - class_name: org.apache.cassandra.locator.SimpleSeedProvider\n    parameters:\n      - seeds: 127.0.0.1\n"},
		{"conf/cassandra-rackdc.properties", "dc=dc1\nrack=rack1\n"},
		{"conf/logback.xml", logback},
		{"conf/logback-tools.xml", logback},
		{"no-java/bin/java", script(`[ "$1" = -version ] || { echo "This is not Java: it only tells ccm a version." >&2; exit 1; }` + "\n" +
			`echo 'openjdk version "11.0.0"' >&2`)},
	}
}
