package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gocql/gocql"
)

// isolatedFlag makes this program run one of the functions in isolatedChecks.
const isolatedFlag = "-isolated"

// isolatedChecks run nodes at their default addresses and ports. Each takes a temporary folder and the archive of the release's image.
var isolatedChecks = map[string]func(dir, archive string) error{"containers": replay, "dockerfile": checkDockerfile}

// isolated returns a check that runs one of isolatedChecks in a network with nothing but loopback, because nodes call the addresses in their
// settings and folders. Its mounts and processes end with it. It inherits this machine's network as file 3, for fetching packages.
func isolated(name string) func(string, client) error {
	return func(archive string, _ client) error {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		network, err := os.Open("/proc/self/ns/net")
		if err != nil {
			return err
		}
		defer network.Close()
		dir, remove, err := temporary()
		if err != nil {
			return err
		}
		defer remove()
		cmd := exec.Command("unshare", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-c", `ip link set lo up && exec "$@"`, "sh",
			self, isolatedFlag, name, dir, archive)
		cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = os.Stdout, os.Stderr, []*os.File{network}
		return cmd.Run()
	}
}

// online begins a command of an isolated check that needs this machine's network.
var online = []string{"nsenter", "--net=/proc/1/fd/3"}

// use is something that a tool or a user does with an image.
type use struct {
	name string
	run  func(*engine) error
}

var moduleUses = []use{
	{"Testcontainers for Java", javaModule}, {"Testcontainers for Java, with logins and TLS", javaModuleWithTLS},
	{"Testcontainers for Go", goModule}, {"Testcontainers for Go, with TLS", goModuleWithTLS},
	{"Testcontainers for Python", pythonModule}, {"Testcontainers for Node.js", nodeModule},
}

// replay runs what tools do with the small image.
func replay(dir, archive string) error {
	e, err := load(dir, archive)
	if err != nil {
		return err
	}
	return e.try("small", slices.Concat(moduleUses, []use{
		{fmt.Sprint(len(healthChecks)+1, " health checks"), checkHealth}, {"init files", initFiles}, {"an edited cassandra.yaml", editedFile},
		{"Bitnami's variables and volume", bitnami}, {"the StatefulSet of Kubernetes' tutorial", tutorial},
		{"docs/compose.yaml", composeFile("")}, {"docs/compose.yaml with a password", composeFile("s3cret")}, {"docs/statefulset.yaml", statefulSet},
		{"the console", console}, {"the steps to back up and to replace a node", composeSteps}, {"docs/compose.host.yaml", composeForHost},
	}))
}

// load returns an engine for the image in an archive.
func load(dir, archive string) (e *engine, err error) {
	if dir, err = os.MkdirTemp(dir, "image-"); err != nil {
		return nil, err
	}
	e = &engine{root: filepath.Join(dir, "root"), dir: dir}
	e.config, err = unpack(archive, dir, e.root)
	return e, err
}

// try runs uses of the named image, and prints their results. The variable ONLY selects those whose names match it.
func (e *engine) try(image string, uses []use) (failed error) {
	for _, u := range uses {
		if chosen, err := regexp.MatchString(os.Getenv("ONLY"), u.name); err != nil {
			return err
		} else if !chosen {
			fmt.Printf("  left out  %-10s%s\n", image, u.name)
		} else if err := errors.Join(u.run(e), e.stopAll()); err != nil {
			fmt.Printf("  FAILED    %-10s%s: %v\n", image, u.name, err)
			failed = fmt.Errorf("not all uses of the image %s work", image)
		} else {
			fmt.Printf("  replayed  %-10s%s\n", image, u.name)
		}
	}
	return failed
}

// driver is an application outside of the container.
type driver struct {
	port           int // 0 means 9042
	tls            *tls.Config
	user, password string
}

// expect returns an error unless the first row of a query has a text.
func (d driver) expect(query, want string) error {
	c := gocql.NewCluster("127.0.0.1")
	c.Timeout, c.ConnectTimeout, c.Consistency = time.Minute, time.Minute, gocql.One
	if d.port != 0 {
		c.Port, c.DisableInitialHostLookup = d.port, true
	}
	if d.tls != nil {
		c.SslOpts = &gocql.SslOptions{Config: d.tls}
	}
	if d.user != "" {
		c.Authenticator = gocql.PasswordAuthenticator{Username: d.user, Password: d.password}
	}
	s, err := c.CreateSession()
	if err != nil {
		return err
	}
	defer s.Close()
	row := map[string]any{}
	if err := s.Query(query).MapScan(row); err != nil || !strings.Contains(fmt.Sprint(row), want) {
		return errors.Join(fmt.Errorf("%s gives %v, want %q", query, row, want), err)
	}
	return nil
}

// refused returns an error if the driver is served.
func (d driver) refused() error {
	if d.expect(local, "") == nil {
		return fmt.Errorf("the client %+v is served", d)
	}
	return nil
}

const (
	local = "SELECT cluster_name, data_center, rack FROM system.local"
	// script makes the row that written reads.
	script = "CREATE KEYSPACE IF NOT EXISTS k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};\n" +
		"CREATE TABLE k.t (id int PRIMARY KEY, v text);\nINSERT INTO k.t (id, v) VALUES (1, 'written');"
	written = "SELECT v FROM k.t WHERE id = 1"
)

// healthChecks are commands for sh, in the forms that compose files have.
var healthChecks = []string{
	`cqlsh -e 'describe cluster'`,
	`cqlsh -u cassandra -p cassandra -e "describe keyspaces" || exit 1`,
	`cqlsh $(hostname -i) 9042 -e 'SELECT now() FROM system.local' > /dev/null 2>&1`,
	`echo 'SELECT release_version FROM system.local;' | /opt/cassandra/bin/cqlsh localhost | grep -q '5\.0'`,
	`[ $(nodetool statusgossip) = running ] && [ "$(nodetool statusbinary)" = running ]`,
	`nodetool status | grep -E "^UN\s+$(hostname -i)" && cqlsh -e exit`,
	`/opt/cassandra/bin/nodetool info | awk -F': ' '/Native Transport active/ { up = $2 == "true" } END { exit !up }'`,
	`nc -z localhost 9042`,
	`timeout 5 bash -c 'cat < /dev/null > /dev/tcp/127.0.0.1/9042' && cqlsh -e 'SHOW VERSION'`,
	`grep -q 'Startup complete' /var/log/cassandra/system.log`,
	`netstat -ltn | grep -q :9042 && wget -q -O /dev/null http://127.0.0.1:7199/ready`,
}

// checkHealth holds that each check fails without a node, and passes with one.
func checkHealth(e *engine) error {
	c, err := e.run(spec{command: []string{"bash", "-c", "until [ -e /tmp/go ]; do sleep 0.1; done; exec docker-entrypoint.sh cassandra -f"}})
	if err != nil {
		return err
	}
	checks := [][]string{e.config.Healthcheck.Test[1:]}
	for _, line := range healthChecks {
		checks = append(checks, []string{"/bin/sh", "-c", line})
	}
	for _, check := range checks {
		if _, failure := c.exec(check...); failure == nil {
			err = errors.Join(err, fmt.Errorf("%q passes without a node", check))
		}
	}
	if err := errors.Join(err, put(c.root, "/tmp/go", ""), c.await("ready", checks[0]...)); err != nil {
		return err
	}
	for _, check := range checks {
		err = errors.Join(err, c.prints("", check...))
	}
	return err
}

func initFiles(e *engine) error {
	packed := exec.Command("gzip")
	packed.Stdin = strings.NewReader(script)
	gz, err := packed.Output()
	if err != nil {
		return err
	}
	c, err := e.run(spec{files: map[string]string{
		"/docker-entrypoint-initdb.d/1.cql.gz": string(gz),
		"/docker-entrypoint-initdb.d/2.sh":     "#!/bin/bash\nfor i in {2..3}; do cqlsh -e \"INSERT INTO k.t (id, v) VALUES ($i, 'by bash')\"; done\n",
	}})
	if err != nil {
		return err
	}
	return errors.Join(c.await("", "/ready-probe.sh"), driver{}.expect("SELECT v FROM k.t WHERE id = 3", "by bash"))
}

// editedFile turns on logins as many compose files and Dockerfiles do.
func editedFile(e *engine) error {
	c, err := e.run(spec{command: []string{"sh", "-c",
		"sed -i 's/AllowAllAuthenticator/PasswordAuthenticator/' /etc/cassandra/cassandra.yaml && exec /usr/local/bin/docker-entrypoint.sh"}})
	if err != nil {
		return err
	}
	return errors.Join(c.await("", "grep", "Created default superuser role", "/opt/cassandra/logs/system.log"), c.await("", "/ready-probe.sh"),
		driver{}.refused(), driver{user: "cassandra", password: "cassandra"}.expect(local, "datacenter1"))
}

func bitnami(e *engine) error {
	c, err := e.run(spec{
		env: []string{"CASSANDRA_USER=ann", "CASSANDRA_PASSWORD_FILE=/run/secrets/password", "CASSANDRA_PASSWORD_SEEDER=yes", "CASSANDRA_DATACENTER=east",
			"CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch", "CASSANDRA_COLOUR=red", "CASSANDRA_STARTUP_CQL=" + script},
		files: map[string]string{"/bitnami/": "", "/run/secrets/password": "s3cret\n",
			"/docker-entrypoint-initdb.d/1.cql": "UPDATE k.t SET v = 'written twice' WHERE id = 1;"},
	})
	if err != nil {
		return err
	}
	ann := driver{user: "ann", password: "s3cret"}
	return errors.Join(c.await("east", "/opt/bitnami/cassandra/bin/cqlsh", "-u", "ann", "-p", "s3cret", "-e", local), ann.expect(written, "written twice"),
		driver{}.refused(), driver{user: "cassandra", password: "cassandra"}.refused(), c.prints("", "ls", "/bitnami/cassandra/data/data/k"),
		c.prints("", "grep", "CASSANDRA_COLOUR has no effect", "/opt/bitnami/cassandra/logs/system.log"))
}
