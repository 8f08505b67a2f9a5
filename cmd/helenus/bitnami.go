package main

import (
	"cmp"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/protections"
)

// This file handles the environment variables of Bitnami's image. Source: bitnami/containers, cassandra-env.sh and libcassandra.sh.

// bitnamiVolume is where Bitnami's image has its data, configuration and certificates.
const bitnamiVolume = "/bitnami/cassandra"

// logins applies the variables of Bitnami's image that turn on authentication and name the superuser.
func (v *variables) logins() {
	user, password := v.get("USER"), v.get("PASSWORD")
	seeder, open := v.yes("PASSWORD_SEEDER"), isYes(os.Getenv("ALLOW_EMPTY_PASSWORD"))
	authenticator, authorizer := v.get("AUTHENTICATOR"), v.get("AUTHORIZER")
	wanted := user != "" || seeder || authenticator != ""
	name := cmp.Or(user, v.get("USERNAME"))
	if password != "" && !wanted && isNodeModule() && v.cfg.Authenticator == "AllowAllAuthenticator" {
		v.warn("CASSANDRA_PASSWORD has no effect with the variables of Testcontainers for Node.js, whose clients do not log in: " +
			"set CASSANDRA_AUTHENTICATOR=PasswordAuthenticator for logins")
		return
	}
	if authenticator == "" && v.cfg.Authenticator == "AllowAllAuthenticator" && (password != "" || wanted && !open) {
		authenticator = "PasswordAuthenticator"
	}
	v.set("AUTHENTICATOR", "authenticator", authenticator)
	if v.cfg.Authenticator == "AllowAllAuthenticator" {
		if password != "" {
			v.warn("CASSANDRA_PASSWORD has no effect with CASSANDRA_AUTHENTICATOR=AllowAllAuthenticator")
		}
		v.set("AUTHORIZER", "authorizer", authorizer)
		return
	}
	if authenticator != "" {
		authorizer = cmp.Or(authorizer, "CassandraAuthorizer")
	}
	v.set("AUTHORIZER", "authorizer", authorizer)
	v.set("USER", "superuser_name", name)
	v.set("PASSWORD", "superuser_password", password)
}

// isNodeModule reports whether the Cassandra module of Testcontainers for Node.js has started the container. That module always sets a
// password, although Cassandra's official image ignores the password.
func isNodeModule() bool {
	return os.Getenv(containerPrefix+"USERNAME") != "" && os.Getenv(containerPrefix+"SNITCH") != "" &&
		strings.Contains(os.Getenv("JVM_EXTRA_OPTS"), "-Dcassandra.initial_token=0")
}

// encryption applies the variables that ask for TLS.
func (v *variables) encryption() {
	secrets := filepath.Join(cmp.Or(v.get("VOLUME_DIR"), bitnamiVolume), "secrets")
	stores := func(name, block string) {
		for _, store := range []string{"keystore", "truststore"} {
			variable := strings.ToUpper(store)
			v.set(name, block+"."+store, cmp.Or(v.get(variable+"_LOCATION"), filepath.Join(secrets, store)))
			v.set(name, block+"."+store+"_password", cmp.Or(v.get(variable+"_PASSWORD"), "cassandra"))
		}
	}
	if v.yes("CLIENT_ENCRYPTION") {
		v.set("CLIENT_ENCRYPTION", "client_encryption_options.enabled", "true")
		stores("CLIENT_ENCRYPTION", "client_encryption_options")
	}
	if scope := v.get("INTERNODE_ENCRYPTION"); scope != "" && scope != "none" {
		v.set("INTERNODE_ENCRYPTION", "server_encryption_options.internode_encryption", scope)
		stores("INTERNODE_ENCRYPTION", "server_encryption_options")
	}
}

// bitnamiSettings pairs environment variables of Bitnami's image with the cassandra.yaml settings that they set.
var bitnamiSettings = [][2]string{
	{"CQL_PORT_NUMBER", "native_transport_port"}, {"TRANSPORT_PORT_NUMBER", "storage_port"}, {"COMMITLOG_DIR", "commitlog_directory"},
	{"AUTO_SNAPSHOT_TTL", "auto_snapshot_ttl"}, {"ENABLE_USER_DEFINED_FUNCTIONS", "user_defined_functions_enabled"},
}

// inImage applies the environment variables that are honored only inside the container image. Outside the image, variables with these
// names often belong to an application.
func (v *variables) inImage() {
	for _, s := range bitnamiSettings {
		v.set(s[0], s[1], v.get(s[0]))
	}
	if dir := v.get("DATA_DIR"); dir != "" && !v.keepsFolders(dir) {
		v.set("DATA_DIR", "data_file_directories", filepath.Join(dir, "data"))
	}
	if v.get("ENABLE_REMOTE_CONNECTIONS") != "" && !v.yes("ENABLE_REMOTE_CONNECTIONS") {
		for _, setting := range []string{"rpc_address", "broadcast_rpc_address", "listen_address", "broadcast_address", "seed_provider"} {
			v.set("ENABLE_REMOTE_CONNECTIONS", setting, "127.0.0.1")
		}
	}
	for _, name := range v.unread() {
		if setting, ok := strings.CutPrefix(name, "CFG_YAML_"); ok {
			v.read[name] = true
			v.set(name, strings.ToLower(setting), os.Getenv(containerPrefix+name))
		} else if key, ok := strings.CutPrefix(name, "CFG_COMMITLOG_"); ok {
			v.read[name] = true
			if err := v.cfg.Archiving.Set(strings.ToLower(key), os.Getenv(containerPrefix+name)); err != nil {
				v.fail(name, err)
			}
		}
	}
	// These variables take effect elsewhere, mostly in imageDefaults. Mark them as read, so that they cause no warning about an unused
	// variable.
	for _, name := range []string{"MOUNTED_CONF_DIR", "JMX_PORT_NUMBER", "IGNORE_INITDB_SCRIPTS", "HOST", "CFG_ENV_JMX_PORT"} {
		v.read[name] = true
	}
	for _, name := range bitnamiOptions {
		v.read[name] = true
	}
}

// keepsFolders reports whether the data folders of cassandra.yaml hold, although CASSANDRA_DATA_DIR is dir.
func (v *variables) keepsFolders(dir string) bool {
	if !viaEntryPoint() && hasEntries(v.cfg.DataDir) { // a user's own entry point may mean something else by that variable
		return true
	}
	// A mounted file decides, unless the node already has its data in dir.
	return v.mountedFile && v.cfg.IsSet("data_file_directories") && !hasEntries(dir, "data")
}

// bitnamiOptions names the environment variables that hold JVM options. Bitnami's image writes these options into cassandra-env.sh.
var bitnamiOptions = []string{"CFG_ENV_JVM_OPTS", "CFG_ENV_JVM_EXTRA_OPTS"}

// bitnamiProperties returns the Java system properties in the environment variables that bitnamiOptions lists.
func bitnamiProperties() (out []string) {
	for _, name := range bitnamiOptions {
		out = append(out, optionProperties(containerPrefix+name)...)
	}
	return out
}

// ownHost returns the value of CASSANDRA_HOST if other containers can reach this container by that name, and otherwise "auto".
func ownHost() string {
	if host := os.Getenv(containerPrefix + "HOST"); host != "" {
		if a, err := instance.Resolve(host, 0); err == nil && a.Addr().IsGlobalUnicast() {
			if l, err := net.Listen("tcp", a.String()); err == nil && l.Close() == nil {
				return host
			}
		}
	}
	return "auto"
}

// startupFiles writes "text", which is the value of CASSANDRA_STARTUP_CQL, to a temporary init file. The file's name sorts before the
// other init files. The results are the file's path and a function that removes the file. If the text is empty, no path is returned.
func startupFiles(text string) (paths []string, remove func(), err error) {
	if text == "" {
		return nil, func() {}, nil
	}
	dir, err := os.MkdirTemp("", "helenus-")
	path := filepath.Join(dir, "!CASSANDRA_STARTUP_CQL.cql")
	if err == nil {
		err = os.WriteFile(path, []byte(text), 0o600)
	}
	return []string{path}, func() { _ = os.RemoveAll(dir) }, err
}

// noteEmptyProtections records the variables that are set but empty, and that would turn on a protection if they had a value.
func (v *variables) noteEmptyProtections() {
	for _, x := range []struct{ variable, setting string }{
		{"CONF", protections.All}, {"PASSWORD", "authenticator"}, {"PASSWORD_FILE", "authenticator"}, {"AUTHENTICATOR", "authenticator"},
		{"AUTHORIZER", "authorizer"}, {"CLIENT_ENCRYPTION", "client_encryption_options"}, {"INTERNODE_ENCRYPTION", "server_encryption_options"},
	} {
		if value, set := os.LookupEnv(containerPrefix + x.variable); set && value == "" {
			v.cfg.Protections.SetEmpty(x.setting, containerPrefix+x.variable)
		}
	}
}
