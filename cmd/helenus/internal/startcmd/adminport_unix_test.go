//go:build unix

package startcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/messaging/faultnet"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
)

// jmxSetup is one way in which a user sets up JMX. In its texts, "-J" stands for "-Dcom.sun.management.jmxremote.", and "DIR" for the
// folder of the settings.
type jmxSetup struct {
	// options and extra are the values of JVM_OPTS and JVM_EXTRA_OPTS.
	options, extra string
	// edit holds a text of cassandra-env.sh and its replacement, and appended is added to JVM_OPTS at the end of that script.
	edit     [2]string
	appended string
	// local and remote say whom Cassandra admits, if LOCAL_JMX is "yes" or empty, and if it has another value. See jmxCallers.
	local, remote jmxCallers
	// stricter says that Helenus refuses callers on other machines whom Cassandra admits without a login while LOCAL_JMX is "yes".
	stricter bool
}

// jmxCallers names who may change things from the node's machine, and from another one. Each is "anybody", or some users of the password
// file and the superuser. Root and the node's user are not among the callers.
type jmxCallers struct{ here, there string }

const (
	anybody = "anybody"
	// allUsers are the users of the password file.
	allUsers  = "keeper reader controlRole"
	superuser = "boss"
	jvmPort   = "-Jport=7299 -Jssl=false "
	// ownAddress is the address at which other machines call the node.
	ownAddress = "192.0.2.1"
)

var (
	onlyHere   = jmxCallers{anybody, ""}
	everywhere = jmxCallers{anybody, anybody}
	byPassword = jmxCallers{allUsers, allUsers}
)

// jmxSetups has what Cassandra 5.0's cassandra-env.sh, its JMXServerUtils and the JVM's agent make of each setup. The admin port refuses
// no local caller for lack of TLS or for the address that it has called, so the column "here" leaves those reasons out.
var jmxSetups = map[string]jmxSetup{
	"nothing":                          {local: onlyHere, remote: byPassword},
	"no authentication in JVM_OPTS":    {options: "-Jauthenticate=false", local: onlyHere, remote: byPassword},
	"no authentication in the extras":  {extra: "-Jauthenticate=false", local: onlyHere, remote: everywhere},
	"authentication in the extras":     {extra: "-Jauthenticate=true", local: jmxCallers{allUsers, ""}, remote: byPassword},
	"an appended line beats the extra": {extra: "-Jauthenticate=false", appended: "-Jauthenticate=true", local: jmxCallers{allUsers, ""}, remote: byPassword},
	"names without their prefix":       {extra: "-Dport=1 -Dssl=false -Dauthenticate=false", local: onlyHere, remote: byPassword},
	"a remote port alone":              {options: "-Dcassandra.jmx.remote.port=7199", local: everywhere, remote: byPassword, stricter: true},
	"a remote port, no authentication": {options: "-Dcassandra.jmx.remote.port=7199 -Jauthenticate=false", local: everywhere, remote: byPassword},

	"an edit opens the port":        {edit: [2]string{"LOCAL_JMX=yes", "LOCAL_JMX=no"}, local: onlyHere, remote: byPassword},
	"an edit ends authentication":   {edit: [2]string{"authenticate=true", "authenticate=false"}, local: onlyHere, remote: everywhere},
	"an edit guards the local port": {edit: [2]string{"authenticate=false", "authenticate=true"}, local: jmxCallers{allUsers, ""}, remote: byPassword},
	"an edit names the access file": {edit: [2]string{`#JVM_OPTS="$JVM_OPTS -Jaccess`, `JVM_OPTS="$JVM_OPTS -Jaccess`}, local: onlyHere, remote: jmxCallers{"keeper", "keeper"}},
	"an edit asks for TLS":          {edit: [2]string{`#JVM_OPTS="$JVM_OPTS -Jssl=`, `JVM_OPTS="$JVM_OPTS -Jssl=`}, local: onlyHere, remote: jmxCallers{allUsers, ""}},
	"an edit asks for roles":        {edit: [2]string{`#JVM_OPTS="$JVM_OPTS -Dcassandra.jmx.remote.login`, `JVM_OPTS="$JVM_OPTS -Dcassandra.jmx.remote.login`}, local: onlyHere, remote: jmxCallers{superuser, superuser}},
	"a missing access file":         {extra: "-Jaccess.file=DIR/missing", local: onlyHere},

	"the JVM's port":                {extra: jvmPort + "-Jauthenticate=false", local: everywhere, remote: everywhere},
	"the JVM's port with its TLS":   {extra: "-Jport=7299 -Jauthenticate=false", local: onlyHere, remote: onlyHere},
	"the JVM's port on loopback":    {extra: jvmPort + "-Jauthenticate=false -Jhost=127.0.0.1", local: onlyHere, remote: onlyHere},
	"the JVM's port on all hosts":   {extra: jvmPort + "-Jauthenticate=false -Jhost=0.0.0.0", local: everywhere, remote: everywhere},
	"the JVM's port on this host":   {extra: jvmPort + "-Jauthenticate=false -Jhost=" + ownAddress, local: everywhere, remote: everywhere},
	"the JVM's port on another net": {extra: jvmPort + "-Jauthenticate=false -Jhost=198.51.100.1", local: onlyHere, remote: onlyHere},
	"the JVM's port with its users": {extra: jvmPort + "-Jauthenticate=true", local: jmxCallers{"controlRole", "controlRole"}, remote: jmxCallers{"controlRole", "controlRole"}},
	"the JVM's port, an access file": {
		extra: jvmPort + "-Jauthenticate=true -Jaccess.file=DIR/jmxremote.access", local: jmxCallers{"keeper", "keeper"}, remote: jmxCallers{"keeper", "keeper"},
	},
}

// TestAdminPort gives the admin port each combination of a setup, LOCAL_JMX, a password file and logins, with the images' own
// cassandra-env.sh. The port must admit whom Cassandra admits. Logins only take callers away.
func TestAdminPort(t *testing.T) {
	for name, s := range jmxSetups {
		for _, localJMX := range []string{"", "yes", "no", "false"} {
			want := s.remote
			if localJMX == "yes" || (localJMX == "" && s.edit[0] != "LOCAL_JMX=yes") {
				want = s.local
				if s.stricter {
					want.there = allUsers + " " + superuser
				}
			}
			t.Run(name+", LOCAL_JMX="+localJMX, func(t *testing.T) {
				t.Setenv("LOCAL_JMX", localJMX)
				dir, properties := s.apply(t)
				for _, hasFile := range []bool{true, false} {
					if !hasFile {
						check(t, os.Remove(filepath.Join(dir, "jmxremote.password")))
					}
					for _, logins := range []bool{false, true} {
						if got, want := admitted(t, properties, logins), want.with(hasFile, logins); got != want {
							t.Errorf("password file %t, logins %t: %+v are admitted, want %+v", hasFile, logins, got, want)
						}
					}
				}
			})
		}
	}
}

// with returns the callers that remain if the password file may be missing, and if the node may have logins.
func (c jmxCallers) with(hasFile, logins bool) jmxCallers {
	remaining := func(callers string) string {
		switch {
		case callers == anybody && logins:
			return superuser
		case callers == anybody:
			return anybody
		}
		users := slices.DeleteFunc(strings.Fields(callers), func(user string) bool {
			if user == superuser {
				return !logins
			}
			return !hasFile
		})
		return strings.Join(users, " ")
	}
	return jmxCallers{remaining(c.here), remaining(c.there)}
}

// apply writes the files of a setup into a new folder, and returns the folder and the system properties that a node gets.
func (s jmxSetup) apply(t *testing.T) (dir string, properties []string) {
	dir = t.TempDir()
	expand := strings.NewReplacer("-J", "-Dcom.sun.management.jmxremote.", "DIR", dir).Replace
	shipped, err := os.ReadFile("../../../../packaging/files/image/cassandra-env.sh")
	check(t, err)
	script := strings.ReplaceAll(string(shipped), image.CassandraConf, dir)
	script = strings.ReplaceAll(script, expand(s.edit[0]), expand(s.edit[1]))
	for name, text := range map[string]string{
		image.EnvScript:      script + fmt.Sprintf("JVM_OPTS=\"$JVM_OPTS %s\"\n", expand(s.appended)),
		"jmxremote.password": "# a comment\nkeeper sesame\nreader sesame\ncontrolRole sesame\n",
		"jmxremote.access":   "keeper readwrite\nreader readonly\n",
	} {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	t.Setenv("CASSANDRA_CONF", dir)
	t.Setenv("JVM_OPTS", expand(s.options))
	t.Setenv("JVM_EXTRA_OPTS", expand(s.extra))
	properties, err = inheritedProperties(t.Context(), image.Official)
	check(t, err)
	return dir, properties
}

// atOwnAddress is a listener whose callers have all connected to ownAddress.
type atOwnAddress struct{ net.Listener }

type calledConn struct {
	net.Conn
	called net.Addr
}

func (l atOwnAddress) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return calledConn{c, l.Addr()}, err
}

func (c calledConn) LocalAddr() net.Addr { return c.called }

// admitted finds out who may flush a node that has some system properties. The calls use no network.
func admitted(t *testing.T, properties []string, logins bool) jmxCallers {
	cfg, o := config.Default(), admin.Options{Log: slog.New(slog.DiscardHandler)}
	if logins {
		cfg.Authenticator = "PasswordAuthenticator"
		o.Login = func(_ context.Context, role, _ string, _ netip.Addr) error {
			if role != superuser {
				return errors.New("no such role")
			}
			return nil
		}
	}
	o.Guests, _ = image.Official.AdminGuests(properties, cfg) // an error only explains the rules
	pipes, server := faultnet.NewPipes(netip.MustParseAddrPort(ownAddress+":7199")), admin.New(nil, o)
	go func() { _ = server.Serve(atOwnAddress{pipes}) }()
	defer func() { check(t, server.Close(t.Context())) }()
	from := func(address string) string {
		transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return pipes.Connect(ctx, netip.MustParseAddrPort(address+":50000"))
		}}
		defer transport.CloseIdleConnections()
		admits := func(user, password string) bool {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/v1/flush", nil)
			check(t, err)
			if user != "" {
				r.SetBasicAuth(user, password)
			}
			answer, err := transport.RoundTrip(r)
			check(t, err)
			check(t, answer.Body.Close())
			return answer.StatusCode == http.StatusMethodNotAllowed // only a caller that is admitted learns that verbs need POST
		}
		if admits("", "") || admits("keeper", "wrong") {
			return anybody
		}
		var users []string
		for user := range strings.FieldsSeq(allUsers + " " + superuser) {
			if admits(user, "sesame") {
				users = append(users, user)
			}
		}
		return strings.Join(users, " ")
	}
	return jmxCallers{from("127.0.0.1"), from("192.0.2.2")}
}

// TestAdminPortWithTLS checks the setups in which JMX would use TLS, on a node that has certificates for its admin port.
func TestAdminPortWithTLS(t *testing.T) {
	for _, c := range []struct {
		extra           string
		optional, opens bool
	}{
		{extra: "-Jssl=true", opens: true},
		{extra: "-Jssl=true", optional: true},
		{extra: "-Jssl=true -Jssl.need.client.auth=true"},
		{extra: "-Jport=7299 -Dcom.sun.management.config.file=DIR/more"},
	} {
		t.Setenv("LOCAL_JMX", "no")
		_, properties := jmxSetup{extra: "-Jauthenticate=false " + c.extra}.apply(t)
		cfg := config.Default()
		cfg.AdminEncryption.Enabled, cfg.AdminEncryption.Optional = true, c.optional
		if g, err := image.Official.AdminGuests(properties, cfg); (g.Remote != nil) != c.opens || (err == nil) != c.opens {
			t.Errorf("%+v: open to other machines: %t: %v", c, g.Remote != nil, err)
		}
	}
}

// TestJMXRulesThatDoNotApply checks that the small image ignores JMX, and that admin_allow_local_users outranks it.
func TestJMXRulesThatDoNotApply(t *testing.T) {
	t.Setenv("LOCAL_JMX", "no")
	_, properties := jmxSetup{}.apply(t)
	cfg := config.Default()
	if g, _ := image.Small.AdminGuests(properties, cfg); g.Remote != nil || g.Local != nil {
		t.Error("the small image obeys JMX")
	}
	cfg.AdminForAllUsers = true
	if g, _ := image.Bitnami.AdminGuests(properties, cfg); g.Remote == nil || g.Local != nil {
		t.Error("local users need a login, or other machines cannot call")
	}
}

func TestShippedScriptCausesNoWarning(t *testing.T) {
	for _, localJMX := range []string{"", "no"} {
		t.Setenv("LOCAL_JMX", localJMX)
		_, properties := jmxSetup{}.apply(t)
		f := Flags{image: image.Official}
		if err := f.define(nil, properties); err != nil || len(f.warnings) > 0 {
			t.Errorf("LOCAL_JMX=%s: %v, %q", localJMX, err, f.warnings)
		}
	}
}
