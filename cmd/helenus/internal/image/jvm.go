package image

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// OptionFiles lists the files in which Cassandra 5.0 keeps options for the JVM, one in each line. A later file overrides an earlier one.
var OptionFiles = []string{"jvm-server.options", "jvm11-server.options", "jvm17-server.options"}

// EnvScript is the shell script that adds to the options of OptionFiles.
const EnvScript = "cassandra-env.sh"

// printOptions is a shell script that runs the EnvScript in its argument, and prints the options. Cassandra's EnvScript ends by adding
// JVM_EXTRA_OPTS, so lines that a user has appended win over that variable.
const printOptions = `if [ -e "$0" ]; then . "$0" >&2; fi
case $JVM_OPTS in
*"$JVM_EXTRA_OPTS"*) printf %s "$JVM_OPTS" ;;
*) printf %s "$JVM_OPTS $JVM_EXTRA_OPTS" ;;
esac`

// JVMOptions returns the options that Cassandra's start script would give to the JVM, with the settings in dir. It runs cassandra-env.sh,
// because that script may set an option only under a condition, as is usual for cassandra.replace_address.
//
// An agent among the options is an error, because the node would otherwise seem healthy while the agent's work is not done.
func JVMOptions(ctx context.Context, dir string) (string, error) {
	options := []string{os.Getenv("JVM_OPTS")}
	for _, name := range OptionFiles {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, "-") {
				options = append(options, strings.TrimSpace(line))
			}
		}
	}
	script := filepath.Join(dir, EnvScript)
	shell := exec.CommandContext(ctx, "/bin/sh", "-c", printOptions, script)
	shell.Env, shell.Stderr = append(os.Environ(), "JVM_OPTS="+strings.Join(options, " ")), os.Stderr
	out, err := shell.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", script, err)
	}
	for option := range strings.FieldsSeq(string(out)) {
		// Cassandra's own script loads the agent jamm, which only measures Java's objects.
		if strings.HasPrefix(strings.Trim(option, `"'`), "-javaagent:") && !strings.Contains(option, "/jamm-") {
			return "", fmt.Errorf("%s needs a JVM, which Helenus does not have: remove that option. For Prometheus, set "+
				"HELENUS_METRICS_ADDRESS instead", option)
		}
	}
	return string(out), nil
}
