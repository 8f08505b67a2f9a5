package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/storage/vfs"
)

// entryFlag is the flag that tells `helenus cassandra` that it was started by the container image's entry point.
const entryFlag = "as-entry-point"

// These are the folders of the container image, and the volume that the StatefulSet in Kubernetes' tutorial mounts.
const (
	cassandraLogs  = "/var/log/cassandra"
	tutorialVolume = "/cassandra_data"
)

// entrypoint runs a container's command. It starts a node if the command is empty, begins with a flag, or is "cassandra".
func entrypoint(args []string) int {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		args = append([]string{"cassandra", "-f"}, args...)
	}
	if args[0] != "cassandra" {
		return replaceProcess(args[0], args)
	}
	log := slog.New(instance.NewLogHandler(os.Stderr))
	var err error
	for name, value := range imageEnvironment("/", log) {
		err = cmp.Or(err, os.Setenv(name, value))
	}
	if err == nil {
		folders := []string{cassandraHome, cassandraLogs, os.Getenv(containerPrefix + "DATA_DIR"), os.Getenv(containerPrefix + "COMMITLOG_DIR")}
		err = becomeUser("cassandra", slices.DeleteFunc(folders, func(dir string) bool { return dir == "" }), log)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "helenus: %v\n", err)
		return 1
	}
	return run(slices.Insert(args, 1, "--"+entryFlag))
}

// containerAdvice returns the remedy for an error that the hardening of a container causes, as a text to append to the error. It returns
// "" for other errors, and unless the arguments are those that the entry point passes on.
func containerAdvice(args []string, err error) string {
	file, ok := errors.AsType[*fs.PathError](err)
	switch {
	case !ok || !slices.Contains(args, "--"+entryFlag):
	case errors.Is(file, syscall.EROFS) && strings.HasPrefix(file.Path, os.TempDir()):
		return fmt.Sprintf(". Mount a tmpfs at %s, or set TMPDIR to a folder that can be written", os.TempDir())
	case errors.Is(file, syscall.EROFS):
		return ". Mount a volume there that can be written"
	case errors.Is(file, fs.ErrPermission):
		return fmt.Sprintf(". The node runs with uid %d and gid %d: give one of them access, or start the container with --user and the "+
			"owner's uid", os.Getuid(), os.Getgid())
	}
	return ""
}

// replaceProcess runs another program in place of this one. It returns an exit code if that fails.
func replaceProcess(name string, args []string) int {
	path, err := exec.LookPath(name)
	if err == nil {
		err = syscall.Exec(path, args, os.Environ())
	}
	fmt.Fprintf(os.Stderr, "helenus: %v\n", err)
	return 127
}

// imageEnvironment returns the environment variables that the container's entry point sets. A variable that the user has set to "" gets no
// default, so that the value in the configuration file applies. The container's paths are looked up below the given root folder.
func imageEnvironment(root string, log *slog.Logger) map[string]string {
	set := map[string]string{}
	for name, value := range imageDefaults(root) {
		if _, given := os.LookupEnv(name); !given && value != "" {
			set[name] = value
		}
	}
	if isManaged() && exists(root, operatorConf, "cassandra.yaml") {
		set[containerPrefix+"CONF"] = operatorConf
		// Do not set a default for CASSANDRA_LISTEN_ADDRESS under cass-operator, because the node would then become its own seed.
		delete(set, containerPrefix+"LISTEN_ADDRESS")
	} else if dir := mountedConfiguration(root); dir != "" {
		set[containerPrefix+"CONF"] = dir
	} else if dir := filepath.Join(bitnamiVolume, "conf"); exists(root, dir) {
		log.Warn(dir + " is not read, because it has no cassandra.yaml")
	}
	const dataDir = containerPrefix + "DATA_DIR"
	// If Cassandra's default folder already holds data, keep using it. Otherwise the node would restart without its data.
	if held, _ := os.ReadDir(filepath.Join(root, cassandraHome, "data")); len(held) > 0 {
		if other := cmp.Or(set[dataDir], os.Getenv(dataDir)); other != "" && !vfs.Same(vfs.OS{}, other, cassandraHome) {
			log.Warn(other + " is not used, because " + cassandraHome + " has data")
			set[dataDir] = ""
			delete(set, containerPrefix+"ENDPOINT_SNITCH")
		}
	}
	return set
}

// imageDefaults returns default environment variables that match Cassandra's official image. With them, anybody who can reach the
// container is served without a login. Bitnami's image and Kubernetes' tutorial keep their data in other folders. If a volume is mounted
// at one of those folders, the matching defaults apply too. Source: docker-library/cassandra, docker-entrypoint.sh.
func imageDefaults(root string) map[string]string {
	d := map[string]string{
		"CASSANDRA_RPC_ADDRESS": "0.0.0.0", "CASSANDRA_LISTEN_ADDRESS": ownHost(), "CASSANDRA_LOG_DIR": cassandraLogs,
		"HELENUS_INSECURE": "true", "HELENUS_ADMIN_PORT": cmp.Or(os.Getenv(containerPrefix+"JMX_PORT_NUMBER"), os.Getenv(containerPrefix+"CFG_ENV_JMX_PORT")),
	}
	if !isYes(os.Getenv(containerPrefix + "IGNORE_INITDB_SCRIPTS")) {
		d["HELENUS_INIT_DIR"] = "/docker-entrypoint-initdb.d"
	}
	switch volume := os.Getenv(containerPrefix + "VOLUME_DIR"); {
	case volume != "" || exists(root, filepath.Dir(bitnamiVolume)):
		d["CASSANDRA_DATA_DIR"] = filepath.Join(cmp.Or(volume, bitnamiVolume), "data")
		if mountedConfiguration(root) == "" && !isYes(os.Getenv("ALLOW_EMPTY_PASSWORD")) {
			d["CASSANDRA_AUTHENTICATOR"] = "PasswordAuthenticator"
		}
	case exists(root, tutorialVolume):
		d["CASSANDRA_DATA_DIR"] = tutorialVolume
		if os.Getenv(containerPrefix+"DC") != "" {
			d["CASSANDRA_ENDPOINT_SNITCH"] = "GossipingPropertyFileSnitch"
		}
	}
	return d
}

// mountedConfiguration returns the folder in Bitnami's volume that has a cassandra.yaml, or "".
func mountedConfiguration(root string) string {
	volume := cmp.Or(os.Getenv(containerPrefix+"VOLUME_DIR"), bitnamiVolume)
	if dir := cmp.Or(os.Getenv(containerPrefix+"MOUNTED_CONF_DIR"), filepath.Join(volume, "conf")); exists(root, dir, "cassandra.yaml") {
		return dir
	}
	return ""
}

func exists(path ...string) bool {
	_, err := os.Stat(filepath.Join(path...))
	return err == nil
}
