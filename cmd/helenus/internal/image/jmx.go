package image

import (
	"cmp"
	"crypto/subtle"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance/config"
)

// JMXPortProperty is the system property with which Cassandra opens JMX to other machines.
const JMXPortProperty = "cassandra.jmx.remote.port"

// RemoteAdmin translates Cassandra's ways to open JMX to other machines. It takes the system properties as NAME=VALUE, of which a later one
// wins. It returns who may call the admin port from there, or nil if the port stays closed. The error says why it stays closed although the
// user has asked for it.
func (k Kind) RemoteAdmin(properties []string, cfg *config.Config) (admits func(user, password string) bool, err error) {
	values := map[string]string{}
	for _, p := range properties {
		name, value, _ := strings.Cut(p, "=")
		values[strings.TrimPrefix(name, "com.sun.management.jmxremote.")] = value
	}
	byJVM := values["port"] != ""
	if !k.Traits().HasModel || IsManaged() || !byJVM && values[JMXPortProperty] == "" && os.Getenv("LOCAL_JMX") != "no" {
		return nil, nil
	}
	// The JVM's own server uses TLS by default, and Cassandra's does not.
	if tls := values["ssl"]; (strings.EqualFold(tls, "true") || byJVM && tls == "") && !cfg.AdminEncryption.Enabled {
		return nil, errors.New("JMX would use TLS: set admin_encryption_options, or -Dcom.sun.management.jmxremote.ssl=false")
	}
	// The start may still turn logins on, if the node or its cluster had them before.
	hasLogins := func() bool { return cfg.Authenticator != "AllowAllAuthenticator" }
	if strings.EqualFold(values["authenticate"], "false") {
		return func(string, string) bool { return !hasLogins() }, nil
	}
	logins, err := jmxLogins(cmp.Or(values["password.file"], CassandraConf+"/jmxremote.password"), values["access.file"])
	if err != nil && !hasLogins() {
		return nil, fmt.Errorf("%w. Mount that file, or set HELENUS_ADMIN_TOKEN_FILE and HELENUS_ADMIN_ADDRESS", err)
	}
	return func(user, password string) bool {
		return logins[user] != "" && subtle.ConstantTimeCompare([]byte(logins[user]), []byte(password)) == 1
	}, nil
}

// jmxLogins returns the passwords of the users that may change things. The admin port has no callers that may only read.
func jmxLogins(passwordFile, accessFile string) (map[string]string, error) {
	passwords, err := wordsByUser(passwordFile)
	if err != nil {
		return nil, err
	}
	var access map[string][]string
	if accessFile != "" {
		if access, err = wordsByUser(accessFile); err != nil {
			return nil, err
		}
	}
	logins := map[string]string{}
	for user, words := range passwords {
		// The JVM's own file of access lets monitorRole only read. A line with more words has a hash.
		if mayWrite := slices.Contains(access[user], "readwrite") || accessFile == "" && user != "monitorRole"; mayWrite && len(words) == 1 {
			logins[user] = words[0]
		}
	}
	return logins, nil
}

// wordsByUser reads a file whose lines begin with the name of a user.
func wordsByUser(file string) (map[string][]string, error) {
	text, err := os.ReadFile(file)
	lines := map[string][]string{}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 1 && !strings.HasPrefix(words[0], "#") {
			lines[words[0]] = words[1:]
		}
	}
	return lines, err
}
