package image

import (
	"cmp"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
)

// These are the system properties with which Cassandra opens JMX to other machines, or only to its own.
const (
	JMXPortProperty      = "cassandra.jmx.remote.port"
	LocalJMXPortProperty = "cassandra.jmx.local.port"
)

// jvmJMX is the prefix of the JVM's own properties for JMX. Cassandra's server for JMX obeys most of them too.
const jvmJMX = "com.sun.management.jmxremote."

// jmx is what the system properties say about JMX. Source: JMXServerUtils, and the JDK's ConnectorBootstrap.
type jmx struct {
	values map[string]string
	// waived says that the user has turned authentication off.
	waived bool
}

// readJMX takes the system properties as NAME=VALUE, of which a later one wins.
func readJMX(properties []string) jmx {
	j, previous := jmx{values: map[string]string{}}, ""
	for _, p := range properties {
		name, value, _ := strings.Cut(p, "=")
		j.values[name] = value
		if name == jvmJMX+"authenticate" {
			// Deviation: cassandra-env.sh turns authentication off right after it has chosen the local port. In Cassandra, that also holds
			// for a remote port that another property opens.
			off := strings.EqualFold(value, "false")
			j.waived = off && (j.waived || previous != LocalJMXPortProperty)
		}
		previous = name
	}
	return j
}

// byJVM reports whether the JVM serves JMX. Cassandra then starts no server of its own.
func (j jmx) byJVM() bool { return j.values[jvmJMX+"port"] != "" }

// takesRoles reports whether the callers of JMX log in with the roles of the database.
func (j jmx) takesRoles() bool {
	return !j.byJVM() && j.values["cassandra.jmx.remote.login.config"] == "CassandraLogin"
}

// isOn reports whether one of the JVM's properties is true. The parameter "usual" is its default.
func (j jmx) isOn(name string, usual bool) bool {
	value, given := j.values[jvmJMX+name]
	if !given {
		return usual
	}
	return strings.EqualFold(value, "true")
}

// AdminGuests translates Cassandra's settings for JMX into rules for the admin port. It takes the system properties as NAME=VALUE, of which
// a later one wins. An error says why the port stays closed to other machines although the user has opened JMX. The rules then still hold.
func (k Kind) AdminGuests(properties []string, cfg *config.Config) (g admin.Guests, err error) {
	if !k.Traits().HasModel || IsManaged() {
		return g, nil
	}
	j := readJMX(properties)
	passwords, unread := j.passwords()
	byFile := func(user, password string) bool {
		return passwords[user] != "" && subtle.ConstantTimeCompare([]byte(passwords[user]), []byte(password)) == 1
	}
	authenticates := j.isOn("authenticate", j.byJVM())
	g.Exclusive = authenticates && !j.takesRoles()
	if authenticates && !cfg.AdminForAllUsers {
		g.Local = byFile
	}
	if !j.byJVM() && j.values[JMXPortProperty] == "" {
		return g, nil
	}
	at, err := j.host()
	if err != nil || at.IsLoopback() {
		return g, err
	}
	if err := j.checkEnforceable(cfg); err != nil {
		return g, err
	}
	// The start may still turn logins on, if the node or its cluster had them before.
	lacksLogins := func() bool { return cfg.Authenticator == "AllowAllAuthenticator" }
	switch {
	case j.waived:
		g.Remote = func(string, string) bool { return lacksLogins() }
	case unread != nil && (g.Exclusive || lacksLogins()):
		return g, fmt.Errorf("%w. Mount that file, or set HELENUS_ADMIN_TOKEN_FILE and HELENUS_ADMIN_ADDRESS", unread)
	default:
		g.Remote = byFile
	}
	g.RemoteAt = at
	return g, nil
}

// host returns the only address at which JMX would listen, or the zero value for all addresses.
func (j jmx) host() (netip.Addr, error) {
	name := j.values[jvmJMX+"host"]
	if name == "" || !j.byJVM() { // Cassandra's server ignores the property
		return netip.Addr{}, nil
	}
	at, err := instance.Resolve(name, 0)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("-D%shost: %w", jvmJMX, err)
	}
	if at.Addr().IsUnspecified() {
		return netip.Addr{}, nil
	}
	return at.Addr().Unmap(), nil
}

// checkEnforceable returns an error if JMX would demand something of its callers that the admin port does not.
func (j jmx) checkEnforceable(cfg *config.Config) error {
	// The JVM's server uses TLS by default, and Cassandra's does not.
	usesTLS := j.isOn("ssl", j.byJVM()) || j.isOn("registry.ssl", false)
	switch {
	case j.byJVM() && j.values["com.sun.management.config.file"] != "":
		return errors.New("the file of -Dcom.sun.management.config.file is not read: give its properties in JVM_EXTRA_OPTS instead")
	case usesTLS && j.isOn("ssl.need.client.auth", false):
		return errors.New("JMX would ask for client certificates: set HELENUS_ADMIN_TOKEN_FILE and HELENUS_ADMIN_ADDRESS instead")
	case usesTLS && (!cfg.AdminEncryption.Enabled || cfg.AdminEncryption.Optional):
		return errors.New("JMX would require TLS: set admin_encryption_options without optional, or -D" + jvmJMX + "ssl=false")
	}
	return nil
}

// passwords returns the passwords of the users that may change things. The admin port has no callers that may only read.
func (j jmx) passwords() (map[string]string, error) {
	if cmp.Or(j.values["cassandra.jmx.remote.login.config"], j.values[jvmJMX+"login.config"], j.values["cassandra.jmx.authorizer"]) != "" {
		return nil, nil // Java classes would decide in place of the files
	}
	file := j.values[jvmJMX+"password.file"]
	if file == "" {
		return nil, errors.New("JMX needs a password file, and -D" + jvmJMX + "password.file names none")
	}
	lines, err := wordsByUser(file)
	if err != nil {
		return nil, err
	}
	mayWrite, err := j.writers()
	if err != nil {
		return nil, err
	}
	passwords := map[string]string{}
	for user, words := range lines {
		if mayWrite(user) && len(words) == 1 { // a line with more words has a hash
			passwords[user] = words[0]
		}
	}
	return passwords, nil
}

// writers returns a function that reports whether JMX lets a user change things.
func (j jmx) writers() (func(user string) bool, error) {
	file := j.values[jvmJMX+"access.file"]
	switch {
	case file != "":
		access, err := wordsByUser(file)
		return func(user string) bool { return len(access[user]) > 0 && access[user][0] == "readwrite" }, err
	case j.byJVM(): // the JVM has a file of its own, in which controlRole may write and monitorRole may read
		return func(user string) bool { return user == "controlRole" }, nil
	}
	return func(user string) bool { return user != "monitorRole" }, nil
}

// wordsByUser reads a file whose lines begin with the name of a user. Comments begin with # or !.
func wordsByUser(file string) (map[string][]string, error) {
	text, err := os.ReadFile(file)
	lines := map[string][]string{}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 1 && !strings.ContainsAny(words[0][:1], "#!") {
			lines[words[0]] = words[1:]
		}
	}
	return lines, err
}
