package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
	"github.com/helenusdb/helenus/storage/vfs"
)

// entryFlag is the flag that tells `helenus cassandra` that it runs the node of a container image.
const entryFlag = "as-entry-point"

// entryVariable is set by the entry points of the images. A user's own entry point gets the same node without it, but does three things
// itself, as it must with Cassandra's images: it chooses the user, writes the addresses into cassandra.yaml, and loads its init files.
const entryVariable = "VIA_HELENUS_ENTRY_POINT"

func viaEntryPoint() bool { return os.Getenv(entryVariable) != "" }

// These are the folders of the container images, and the volume that the StatefulSet in Kubernetes' tutorial mounts.
const (
	cassandraLogs  = "/var/log/cassandra"
	initFolder     = "/docker-entrypoint-initdb.d"
	tutorialVolume = "/cassandra_data"
)

// entrypoint runs a container's command, if the entry point is a link to this program. It starts a node if the command is empty, begins
// with a flag, or is "cassandra".
func entrypoint(args []string) int {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		args = append([]string{"cassandra", "-f"}, args...)
	}
	if args[0] != "cassandra" {
		return replaceProcess(args[0], args)
	}
	_ = os.Setenv(entryVariable, "yes") // fails only for an invalid name
	return cassandra(args[1:])
}

// cassandra runs the program of that name. In a container image, it first gives the node the image's defaults.
func cassandra(args []string) int {
	kind := image.Current()
	if kind == "" && !viaEntryPoint() || slices.Contains(args, "-v") {
		return run(append([]string{"cassandra"}, args...))
	}
	args = append([]string{"cassandra", "--" + entryFlag}, args...)
	if err := prepareContainer(cmp.Or(kind, image.Small), slog.New(instance.NewLogHandler(os.Stderr))); err != nil {
		fmt.Fprintf(os.Stderr, "helenus: %v%s\n", err, containerAdvice(args, err))
		return 1
	}
	return run(args)
}

// prepareContainer sets the variables, links the settings and chooses the user with which the node of an image runs.
func prepareContainer(kind image.Kind, log *slog.Logger) (err error) {
	for name, value := range imageEnvironment(kind, "/", log) {
		err = cmp.Or(err, os.Setenv(name, value))
	}
	user, folders := "cassandra", []string{os.Getenv(containerPrefix + "DATA_DIR"), os.Getenv(containerPrefix + "COMMITLOG_DIR")}
	switch kind {
	case image.Official:
		folders = []string{cassandraLogs, cassandraConf}
	case image.Bitnami:
		user, folders = bitnamiUser, append(folders, bitnamiHome+"/logs", bitnamiHome+"/tmp")
		err = cmp.Or(err, image.LinkSettings(bitnamiHome+"/conf", mountedFolder(), bitnamiHome+"/conf.default"))
	default:
		folders = append(folders, cassandraLogs)
	}
	if err != nil || !viaEntryPoint() {
		return err
	}
	return becomeUser(user, slices.DeleteFunc(append(folders, cassandraHome), func(dir string) bool { return dir == "" }), log)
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

// imageEnvironment returns the environment variables that an image sets for its node. A variable that the user has set to "" gets no
// default, so that the value in the configuration file applies. The container's paths are looked up below the given root folder.
func imageEnvironment(kind image.Kind, root string, log *slog.Logger) map[string]string {
	set := map[string]string{}
	for name, value := range imageDefaults(kind, root) {
		if _, given := os.LookupEnv(name); !given && value != "" {
			set[name] = value
		}
	}
	switch {
	case isManaged() && exists(root, operatorConf, "cassandra.yaml"):
		set[containerPrefix+"CONF"] = operatorConf
		// Do not set a default for CASSANDRA_LISTEN_ADDRESS under cass-operator, because the node would then become its own seed.
		delete(set, containerPrefix+"LISTEN_ADDRESS")
	case kind.HasModel() || !viaEntryPoint():
	case hasMountedFile(root):
		set[containerPrefix+"CONF"] = mountedFolder()
	case exists(root, bitnamiVolume, "conf"):
		log.Warn(bitnamiVolume + "/conf is not read, because it has no cassandra.yaml")
	}
	if kind == image.Official {
		if hasEntries(root, initFolder) && os.Getenv(envPrefix+"INIT_DIR") == "" {
			log.Info("As in Cassandra's image, the node does not run the files in " + initFolder + ", unless HELENUS_INIT_DIR names that folder")
		}
		return set
	}
	const dataDir = containerPrefix + "DATA_DIR"
	// If Cassandra's default folder already holds data, keep using it. Otherwise the node would restart without its data.
	if hasEntries(root, cassandraHome, "data") {
		if other := cmp.Or(set[dataDir], os.Getenv(dataDir)); other != "" && !vfs.Same(vfs.OS{}, other, cassandraHome) {
			log.Warn(other + " is not used, because " + cassandraHome + " has data")
			set[dataDir] = ""
			delete(set, containerPrefix+"ENDPOINT_SNITCH")
		}
	}
	return set
}

// imageDefaults returns the default environment variables of an image. They let the node serve other machines without logins, or with the
// default password, as Cassandra's images do. Source: docker-library/cassandra, docker-entrypoint.sh.
func imageDefaults(kind image.Kind, root string) map[string]string {
	d := map[string]string{"CASSANDRA_LOG_DIR": cassandraLogs, "HELENUS_INSECURE": "true"}
	// Bitnami's image leaves the addresses and seeds of a mounted file alone.
	if viaEntryPoint() && (kind != image.Bitnami || !hasMountedFile(root)) {
		d["CASSANDRA_RPC_ADDRESS"], d["CASSANDRA_LISTEN_ADDRESS"] = "0.0.0.0", "auto"
		if kind != image.Official {
			d["CASSANDRA_LISTEN_ADDRESS"] = ownHost()
		}
	}
	if kind == image.Official {
		return d
	}
	d["HELENUS_ADMIN_PORT"] = cmp.Or(os.Getenv(containerPrefix+"JMX_PORT_NUMBER"), os.Getenv(containerPrefix+"CFG_ENV_JMX_PORT"))
	if viaEntryPoint() && !isYes(os.Getenv(containerPrefix+"IGNORE_INITDB_SCRIPTS")) {
		d["HELENUS_INIT_DIR"] = initFolder
	}
	if kind == image.Bitnami {
		maps.Copy(d, bitnamiEnvironment())
	} else if viaEntryPoint() { // a user's own entry point may use those volumes in its own way
		maps.Copy(d, volumeDefaults(root))
	}
	return d
}

// volumeDefaults returns the defaults that the small image takes from Bitnami's image or from Kubernetes' tutorial, if a volume is mounted
// where one of them keeps its data.
func volumeDefaults(root string) map[string]string {
	d := map[string]string{}
	switch volume := os.Getenv(containerPrefix + "VOLUME_DIR"); {
	case volume != "" || exists(root, filepath.Dir(bitnamiVolume)):
		d["CASSANDRA_DATA_DIR"] = filepath.Join(cmp.Or(volume, bitnamiVolume), "data")
		if !hasMountedFile(root) && !isYes(os.Getenv("ALLOW_EMPTY_PASSWORD")) {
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

// mountedFolder returns the folder at which a user of Bitnami's image mounts files of settings.
func mountedFolder() string {
	volume := cmp.Or(os.Getenv(containerPrefix+"VOLUME_DIR"), bitnamiVolume)
	return cmp.Or(os.Getenv(containerPrefix+"MOUNTED_CONF_DIR"), filepath.Join(volume, "conf"))
}

func hasMountedFile(root string) bool { return exists(root, mountedFolder(), "cassandra.yaml") }

func hasEntries(path ...string) bool {
	entries, _ := os.ReadDir(filepath.Join(path...)) // a missing folder has none
	return len(entries) > 0
}

func exists(path ...string) bool {
	_, err := os.Stat(filepath.Join(path...))
	return err == nil
}
