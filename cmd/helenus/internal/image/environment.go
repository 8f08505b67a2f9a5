package image

import (
	"cmp"
	"log/slog"
	"maps"
	"os"
	"path/filepath"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/internal/firststart"
	"github.com/helenusdb/helenus/cmd/helenus/internal/volume"
)

// EntryVariable is set by the entry points of the images. A user's own entry point gets the same node without it, but does three things
// itself, as it must with Cassandra's images: it chooses the user, writes the addresses into cassandra.yaml, and loads its init files.
const EntryVariable = "VIA_HELENUS_ENTRY_POINT"

// ViaEntryPoint reports whether the image's entry point has started this process.
func ViaEntryPoint() bool { return os.Getenv(EntryVariable) != "" }

// IsManaged reports whether the container is asked to serve the management API of cass-operator.
func IsManaged() bool { return IsYes(os.Getenv("USE_MGMT_API")) }

const (
	// operatorConf is where the operator's config builder writes the settings.
	operatorConf = "/config"
	// entryMark has the listen_address and the rpc_address of the node that the entry point has started in this container. Cassandra's images
	// write the addresses into cassandra.yaml, so they last for a node that a script starts later.
	entryMark = "/tmp/helenus-entry-point.mark"
)

// Enter sets the variables, links the settings and chooses the user with which the node of an image runs. The start must then
// call HandOver.
func (k Kind) Enter(log *slog.Logger) (err error) {
	t := k.Traits()
	for name, value := range k.Environment("/", log) {
		err = cmp.Or(err, os.Setenv(name, value))
	}
	if t.mountsFiles {
		err = cmp.Or(err, linkBitnamiSettings(log))
	}
	if err != nil || !ViaEntryPoint() {
		return err
	}
	return becomeUser(t.user, t.owned, log)
}

// RememberAddresses keeps the addresses of the entry point's node for later nodes of this container.
func (k Kind) RememberAddresses(cfg *config.Config) {
	if t := k.Traits(); t.HasModel && ViaEntryPoint() && t.setsAddresses("/") {
		_ = os.WriteFile(entryMark, []byte(cfg.ListenAddress+" "+cfg.RPCAddress), 0o644) // the container may be read-only
	}
}

// allowsEmptyPassword reports whether the user has turned logins off. Bitnami's script takes no other spelling.
func allowsEmptyPassword() bool { return os.Getenv("ALLOW_EMPTY_PASSWORD") == "yes" }

// Environment returns the environment variables that an image sets for its node. A variable that the user has set to "" gets no default,
// so that the value in the configuration file applies. The container's paths are looked up below the given root folder.
func (k Kind) Environment(root string, log *slog.Logger) map[string]string {
	t, set := k.Traits(), map[string]string{}
	for name, value := range t.defaults(root) {
		if _, given := os.LookupEnv(name); !given && value != "" {
			set[name] = value
		}
	}
	switch {
	case IsManaged() && exists(root, operatorConf, "cassandra.yaml"):
		set[Prefix+"CONF"] = operatorConf
		// Do not set a default for CASSANDRA_LISTEN_ADDRESS under cass-operator, because the node would then become its own seed.
		delete(set, Prefix+"LISTEN_ADDRESS")
	case t.HasModel || !ViaEntryPoint():
	case hasMountedFile(root):
		set[Prefix+"CONF"] = mountedFolder()
	case exists(root, bitnamiVolume, "conf"):
		log.Warn(bitnamiVolume + "/conf is not read, because it has no cassandra.yaml")
	}
	if !t.ObeysBitnami {
		if os.Getenv(ownPrefix+"INIT_DIR") == "" {
			for _, file := range firststart.FilesIn(filepath.Join(root, initFolder)) {
				log.Warn("As in Cassandra's image, the node does not run " + file + ", unless HELENUS_INIT_DIR names its folder")
			}
		}
	}
	return set
}

// setsAddresses reports whether the entry point chooses the node's addresses. Bitnami's image leaves those of a mounted file alone.
func (t Traits) setsAddresses(root string) bool { return !t.mountsFiles || !hasMountedFile(root) }

// defaults returns the default environment variables of an image. They let the node serve other machines without logins, or with the
// default password, as Cassandra's images do. Source: docker-library/cassandra, docker-entrypoint.sh.
func (t Traits) defaults(root string) map[string]string {
	d := map[string]string{"CASSANDRA_LOG_DIR": t.logs, "HELENUS_INSECURE": "true"}
	if ViaEntryPoint() && t.setsAddresses(root) {
		d["CASSANDRA_RPC_ADDRESS"], d["CASSANDRA_LISTEN_ADDRESS"] = "0.0.0.0", "auto"
		if t.ObeysBitnami {
			d["CASSANDRA_LISTEN_ADDRESS"] = ownHost()
		}
	}
	if !t.ObeysBitnami {
		return d
	}
	d["HELENUS_ADMIN_PORT"] = jmxPort()
	if ViaEntryPoint() && !IsYes(os.Getenv(Prefix+"IGNORE_INITDB_SCRIPTS")) {
		d["HELENUS_INIT_DIR"] = initFolder
	}
	maps.Copy(d, t.folders(root))
	return d
}

func jmxPort() string {
	return cmp.Or(os.Getenv(Prefix+"JMX_PORT_NUMBER"), os.Getenv(Prefix+"CFG_ENV_JMX_PORT"))
}

// NodetoolPort returns the admin port of the container's node if a variable of Bitnami's image has changed it, and otherwise "".
func (k Kind) NodetoolPort() string {
	if !k.Traits().ObeysBitnami || jmxPort() == "" {
		return ""
	}
	return cmp.Or(os.Getenv(ownPrefix+"ADMIN_PORT"), jmxPort())
}

// bitnamiFolders returns the defaults of the variables that name the folders of Bitnami's image.
func bitnamiFolders(string) map[string]string {
	return map[string]string{
		"CASSANDRA_CONF": bitnamiHome + "/conf", "CASSANDRA_DATA_DIR": filepath.Join(cmp.Or(os.Getenv(Prefix+"VOLUME_DIR"), bitnamiVolume), "data"),
	}
}

// volumeDefaults returns the defaults that the small image takes from Bitnami's image or from Kubernetes' tutorial, if a volume is mounted
// where one of them keeps its data.
func volumeDefaults(root string) map[string]string {
	d := map[string]string{}
	switch given := os.Getenv(Prefix + "VOLUME_DIR"); {
	case !ViaEntryPoint(): // a user's own entry point may use those volumes in its own way
	case given != "" || exists(root, filepath.Dir(bitnamiVolume)):
		d["CASSANDRA_DATA_DIR"] = filepath.Join(cmp.Or(given, bitnamiVolume), "data")
		if !hasMountedFile(root) && !allowsEmptyPassword() {
			d["CASSANDRA_AUTHENTICATOR"] = "PasswordAuthenticator"
		}
	case exists(root, tutorialVolume):
		d["CASSANDRA_DATA_DIR"] = tutorialVolume
		if os.Getenv(Prefix+"DC") != "" && !volume.IsUsed(filepath.Join(root, CassandraHome, "data")) { // such a node has its own snitch
			d["CASSANDRA_ENDPOINT_SNITCH"] = "GossipingPropertyFileSnitch"
		}
	}
	return d
}

// mountedFolder returns the folder at which a user of Bitnami's image mounts files of settings.
func mountedFolder() string {
	dir := cmp.Or(os.Getenv(Prefix+"VOLUME_DIR"), bitnamiVolume)
	return cmp.Or(os.Getenv(Prefix+"MOUNTED_CONF_DIR"), filepath.Join(dir, "conf"))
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
