package image

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/protections"
)

// This file handles the environment variables of Bitnami's image. Source: bitnami/containers, cassandra-env.sh and libcassandra.sh.

// defaultLogin is both the name and the password of Cassandra's first role.
const defaultLogin = "cassandra"

// logins applies the variables of Bitnami's image that turn on authentication and name the superuser.
func (v *Variables) logins() {
	user, password := v.get("USER"), v.get("PASSWORD")
	seeder, open := v.yes("PASSWORD_SEEDER"), allowsEmptyPassword()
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

// bitnamiLogins turns logins on, unless the variables turn them off or a mounted cassandra.yaml decides.
func (v *Variables) bitnamiLogins() {
	v.yes("PASSWORD_SEEDER") // any node can create the superuser
	user, password := cmp.Or(v.get("USER"), defaultLogin), v.get("PASSWORD")
	authenticator := cmp.Or(v.get("CFG_YAML_AUTHENTICATOR"), v.get("AUTHENTICATOR"))
	authorizer := cmp.Or(v.get("CFG_YAML_AUTHORIZER"), v.get("AUTHORIZER"))
	switch {
	case v.mountedFile || authenticator != "":
	case password == "" && allowsEmptyPassword():
		authenticator = "AllowAllAuthenticator"
	case v.cfg.Authenticator == "AllowAllAuthenticator":
		authenticator = "PasswordAuthenticator"
	}
	v.set("AUTHENTICATOR", "authenticator", authenticator)
	open := v.cfg.Authenticator == "AllowAllAuthenticator"
	switch {
	case v.mountedFile && authenticator == "" || authorizer != "":
	case open:
		authorizer = "AllowAllAuthorizer"
	default:
		authorizer = "CassandraAuthorizer"
	}
	v.set("AUTHORIZER", "authorizer", authorizer)
	switch password = cmp.Or(password, defaultLogin); {
	case user == defaultLogin && password == defaultLogin:
	case open:
		v.warn("CASSANDRA_USER and CASSANDRA_PASSWORD have no effect with AllowAllAuthenticator")
	default:
		v.set("USER", "superuser_name", user)
		v.set("PASSWORD", "superuser_password", password)
	}
}

// isNodeModule reports whether the Cassandra module of Testcontainers for Node.js has started the container. That module always sets a
// password, although Cassandra's official image ignores the password.
func isNodeModule() bool {
	return os.Getenv(Prefix+"USERNAME") != "" && os.Getenv(Prefix+"SNITCH") != "" && os.Getenv(Prefix+"BROADCAST_ADDRESS") == "auto"
}

// encryption applies the variables that ask for TLS.
func (v *Variables) encryption() {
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
func (v *Variables) inImage() {
	for _, s := range bitnamiSettings {
		v.set(s[0], s[1], v.get(s[0]))
	}
	if v.get("ENABLE_REMOTE_CONNECTIONS") != "" && !v.yes("ENABLE_REMOTE_CONNECTIONS") {
		for _, setting := range []string{"rpc_address", "broadcast_rpc_address", "listen_address", "broadcast_address", "seed_provider"} {
			v.set("ENABLE_REMOTE_CONNECTIONS", setting, "127.0.0.1")
		}
	}
	for _, name := range v.unread() {
		if setting, ok := strings.CutPrefix(name, "CFG_YAML_"); ok {
			v.read[name], v.overridden[strings.ToLower(setting)] = true, true
			v.set(name, strings.ToLower(setting), os.Getenv(Prefix+name))
		} else if key, ok := strings.CutPrefix(name, "CFG_COMMITLOG_"); ok {
			v.read[name] = true
			if err := v.cfg.Archiving.Set(strings.ToLower(key), os.Getenv(Prefix+name)); err != nil {
				v.fail(name, err)
			}
		}
	}
	// These variables take effect elsewhere, mostly in Traits.defaults. Mark them as read, so that they cause no warning about an unused
	// variable.
	for _, name := range []string{"MOUNTED_CONF_DIR", "JMX_PORT_NUMBER", "IGNORE_INITDB_SCRIPTS", "HOST", "CFG_ENV_JMX_PORT"} {
		v.read[name] = true
	}
	for _, name := range BitnamiOptions {
		v.read[name] = true
	}
}

// BitnamiOptions names the environment variables that hold JVM options. Bitnami's image writes these options into cassandra-env.sh.
var BitnamiOptions = []string{"CFG_ENV_JVM_OPTS", "CFG_ENV_JVM_EXTRA_OPTS"}

// ownHost returns the value of CASSANDRA_HOST if other containers can reach this container by that name, and otherwise "auto".
func ownHost() string {
	if host := os.Getenv(Prefix + "HOST"); host != "" {
		if a, err := instance.Resolve(host, 0); err == nil && a.Addr().IsGlobalUnicast() {
			if l, err := net.Listen("tcp", a.String()); err == nil && l.Close() == nil {
				return host
			}
		}
	}
	return "auto"
}

// noteEmptyProtections records the variables that are set but empty, and that would turn on a protection if they had a value.
func (v *Variables) noteEmptyProtections() {
	for _, x := range []struct{ variable, setting string }{
		{"CONF", protections.All}, {"PASSWORD", "authenticator"}, {"PASSWORD_FILE", "authenticator"}, {"AUTHENTICATOR", "authenticator"},
		{"AUTHORIZER", "authorizer"}, {"CLIENT_ENCRYPTION", "client_encryption_options"}, {"INTERNODE_ENCRYPTION", "server_encryption_options"},
	} {
		if value, set := os.LookupEnv(Prefix + x.variable); set && value == "" {
			v.cfg.Protections.SetEmpty(x.setting, Prefix+x.variable)
		}
	}
}

// ScriptVariables returns the variables that Bitnami's image exports to init scripts, unless the user has set them. They have the values with
// which the node runs.
func (k Kind) ScriptVariables(cfg *config.Config, adminPort int) (list []string) {
	if k.Traits().InitLibrary == "" {
		return nil
	}
	for name, value := range map[string]any{
		"CLUSTER_NAME": cfg.ClusterName, "DATACENTER": cfg.DC, "RACK": cfg.Rack, "ENDPOINT_SNITCH": cfg.Snitch, "NUM_TOKENS": cfg.NumTokens,
		"AUTHENTICATOR": cfg.Authenticator, "AUTHORIZER": cfg.Authorizer, "PASSWORD_SEEDER": "no",
		"CQL_PORT_NUMBER": cfg.NativePort, "TRANSPORT_PORT_NUMBER": cfg.StoragePort, "JMX_PORT_NUMBER": adminPort,
		"VOLUME_DIR": bitnamiVolume, "MOUNTED_CONF_DIR": mountedFolder(), "INITSCRIPTS_DIR": initFolder,
		"TMP_DIR": bitnamiHome + "/tmp", "LOG_FILE": bitnamiHome + "/logs/cassandra.log",
		"CQL_MAX_RETRIES": 20, "CQL_SLEEP_TIME": 5, "INIT_MAX_RETRIES": 100, "INIT_SLEEP_TIME": 5,
	} {
		if os.Getenv(Prefix+name) == "" {
			list = append(list, fmt.Sprintf("%s%s=%v", Prefix, name, value))
		}
	}
	return list
}
