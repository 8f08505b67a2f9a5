package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// cluster is how a compose file or a StatefulSet runs its nodes.
type cluster struct {
	spec
	hosts       []string
	probe, stop []string // stop may be nil
	volume      string
	want        string // in a row of system.local
	password    string // of the role cassandra, or "" without logins
}

// replay starts all nodes at once, writes a row, stops them with their hook, and starts them again at other addresses.
// The containers share a network, so each is given a loopback address in place of the one that it would find.
func (k *cluster) replay(e *engine) error {
	roots := make([]string, len(k.hosts))
	for round := range 2 {
		address := func(i int) string { return fmt.Sprintf("127.0.%d.%d", round, i+1) }
		lines := []string{"127.0.0.1 localhost\n"}
		for i, name := range k.hosts {
			lines = append(lines, address(i)+" "+name+"\n")
		}
		hosts := strings.Join(lines, "")
		for i := range k.hosts {
			s := k.spec
			s.root, s.files = roots[i], map[string]string{"/etc/hosts": hosts, k.volume + "/": ""}
			s.env = append(slices.Clone(s.env), "CASSANDRA_LISTEN_ADDRESS="+address(i), "CASSANDRA_RPC_ADDRESS="+address(i), "CQLSH_HOST="+address(i),
				fmt.Sprint("HELENUS_ADMIN_PORT=", 7199+i))
			if s.root != "" {
				if err := put(s.root, "/etc/hosts", hosts); err != nil {
					return err
				}
			}
			c, err := e.run(s)
			if err != nil {
				return err
			}
			roots[i] = c.root
		}
		err := k.use(e.running, round == 0)
		if err == nil && round == 0 && k.password != "" {
			err = k.keepsLogins(e)
		}
		if err != nil {
			for _, c := range e.running {
				err = fmt.Errorf("%w\n%s", err, c.logs())
			}
		}
		if err := errors.Join(err, e.stopAll()); err != nil {
			return err
		}
	}
	return nil
}

func (k *cluster) use(nodes []*container, first bool) (err error) {
	for _, c := range nodes {
		if err := c.await("", k.probe...); err != nil {
			return err
		}
	}
	c := nodes[0] // its nodetool has the default port
	err = c.await(fmt.Sprintln(len(nodes)), "sh", "-c", "nodetool status | grep -c ^UN")
	if first {
		err = errors.Join(err, c.prints("", k.cqlsh("CONSISTENCY ALL;"+strings.Replace(script, ": 1}", ": 3}", 1))...))
	}
	err = errors.Join(err, nodes[2].await("written", k.cqlsh("CONSISTENCY ALL;"+written)...), c.prints(k.want, k.cqlsh(local)...),
		c.prints("", "ls", k.volume+"/data/k"))
	if k.stop == nil {
		return err
	}
	err = errors.Join(err, c.prints("", k.stop...))
	if _, failure := c.exec(k.probe...); failure == nil {
		err = errors.Join(err, errors.New("the probe passes after the stop hook"))
	}
	return err
}

// podNames returns the names of the three pods of a StatefulSet.
func podNames(domain string) []string {
	return []string{"cassandra-0." + domain, "cassandra-1." + domain, "cassandra-2." + domain}
}

// tutorial has the variables, probe, hook and volume of "Deploying Cassandra with a StatefulSet".
func tutorial(e *engine) error {
	hosts := podNames("cassandra.default.svc.cluster.local")
	k := cluster{
		spec: spec{env: []string{"MAX_HEAP_SIZE=512M", "HEAP_NEWSIZE=100M", "CASSANDRA_SEEDS=" + hosts[0], "CASSANDRA_CLUSTER_NAME=K8Demo",
			"CASSANDRA_DC=DC1-K8Demo", "CASSANDRA_RACK=Rack1-K8Demo"}},
		hosts: hosts, probe: []string{"/bin/bash", "-c", "/ready-probe.sh"}, stop: []string{"/bin/sh", "-c", "nodetool drain"},
		volume: "/cassandra_data", want: "DC1-K8Demo",
	}
	return k.replay(e)
}

// readDocument reads the last YAML document of a file under docs.
func readDocument(name string, into any) error {
	text, err := os.ReadFile(filepath.Join("..", "docs", name))
	if err != nil {
		return err
	}
	documents := strings.Split(string(text), "\n---\n")
	return yaml.Unmarshal([]byte(documents[len(documents)-1]), into)
}

// composeFile returns a replay of docs/compose.yaml, for a user whose shell has the given CASSANDRA_PASSWORD.
func composeFile(password string) func(*engine) error {
	return func(e *engine) error {
		var file struct {
			Services map[string]struct {
				Environment map[string]*string
				Volumes     []string
				Command     []string
			}
		}
		if err := readDocument("compose.yaml", &file); err != nil {
			return err
		}
		k := cluster{hosts: slices.Sorted(maps.Keys(file.Services)), probe: e.config.Healthcheck.Test[1:], want: "Compose", password: password}
		service := file.Services[k.hosts[0]]
		_, k.volume, _ = strings.Cut(service.Volumes[0], ":")
		secret, err := os.MkdirTemp(e.dir, "secret-")
		if err == nil {
			err = os.Chmod(secret, 0o755)
		}
		if err != nil {
			return err
		}
		k.command, k.volumes = composeCommand(service.Command), map[string]string{"/secret": secret}
		delete(service.Environment, "HELENUS_STABLE_NAME") // each service has its own, and composeSteps uses them
		for name, value := range service.Environment {
			if value != nil {
				k.env = append(k.env, name+"="+*value)
			} else if name == "CASSANDRA_PASSWORD" && password != "" {
				k.env = append(k.env, name+"="+password)
			}
		}
		return k.replay(e)
	}
}

// keepsLogins stops each node in turn, and logs in at another one. Only one node of three would have the role without more replicas.
func (k *cluster) keepsLogins(e *engine) error {
	// DESCRIBE shows three replicas before they have copied the roles, so only the checkup tells when a node may stop.
	copied := e.running[0].await("The roles have enough replicas", "sh", "-c", "nodetool -u cassandra -pw "+k.password+" checkup | grep roles")
	if err := errors.Join(copied, driver{}.refused()); err != nil {
		return err
	}
	for range k.hosts {
		down := engine{running: e.running[:1]}
		again := e.running[0].spec
		e.running = e.running[1:]
		if err := down.stopAll(); err != nil {
			return err
		}
		time.Sleep(3 * time.Second) // a node caches a login for two seconds
		if err := e.running[0].prints(k.want, k.cqlsh(local)...); err != nil {
			return err
		}
		c, err := e.run(again)
		if err != nil {
			return err
		}
		if err := errors.Join(c.await("", k.probe...), e.running[1].await("written", k.cqlsh("CONSISTENCY ALL;"+written)...)); err != nil {
			return err
		}
	}
	return nil
}

// cqlsh returns the command that runs statements.
func (k *cluster) cqlsh(statements string) []string {
	if k.password == "" {
		return []string{"cqlsh", "-e", statements}
	}
	return []string{"cqlsh", "-u", "cassandra", "-p", k.password, "-e", statements}
}

func statefulSet(e *engine) error {
	type action struct{ Exec struct{ Command []string } }
	var set struct {
		Spec struct {
			Service  string `yaml:"serviceName"`
			Template struct {
				Spec struct {
					Security struct {
						User int `yaml:"runAsUser"`
					} `yaml:"securityContext"`
					Containers []struct {
						Env       []struct{ Name, Value string }
						Probe     action `yaml:"readinessProbe"`
						Lifecycle map[string]action
						Mounts    []map[string]string `yaml:"volumeMounts"`
					}
				}
			}
		}
	}
	if err := readDocument("statefulset.yaml", &set); err != nil {
		return err
	}
	pod := set.Spec.Template.Spec
	c := pod.Containers[0]
	k := cluster{
		spec: spec{user: fmt.Sprintf("%d:%[1]d", pod.Security.User)}, hosts: podNames(set.Spec.Service), probe: c.Probe.Exec.Command, stop: c.Lifecycle["preStop"].Exec.Command,
		volume: c.Mounts[0]["mountPath"], want: "datacenter1",
	}
	for _, v := range c.Env {
		k.env = append(k.env, v.Name+"="+v.Value)
	}
	return k.replay(e)
}
