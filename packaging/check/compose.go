package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// project runs the services node1 to node3 of some compose files. The containers share a network, so node i gets the address 127.0.0.i in
// place of each address that it would find or share.
type project struct {
	*engine
	// dir holds the volumes, by their names.
	dir   string
	files []string
	nodes [4]*container
}

func newProject(e *engine, files ...string) (*project, error) {
	dir, err := os.MkdirTemp(e.dir, "project-")
	return &project{engine: e, dir: dir, files: files}, err
}

// service returns what the files say of node i. The shell has the given variables.
func (p *project) service(i int, shell map[string]string) (spec, error) {
	address := fmt.Sprint("127.0.0.", i)
	s := spec{volumes: map[string]string{}, files: map[string]string{"/etc/hosts": "127.0.0.1 localhost node1\n127.0.0.2 node2\n127.0.0.3 node3\n"}}
	env := map[string]string{}
	for _, name := range p.files {
		var file struct {
			Services map[string]struct {
				Environment map[string]*string
				Volumes     []string
			}
		}
		if err := readDocument(name, &file); err != nil {
			return s, err
		}
		service := file.Services[fmt.Sprint("node", i)]
		for variable, value := range service.Environment {
			if value != nil {
				env[variable] = *value
			} else if shell[variable] != "" {
				env[variable] = shell[variable]
			}
		}
		for _, mount := range service.Volumes {
			volume, path, _ := strings.Cut(mount, ":")
			s.volumes[path] = filepath.Join(p.dir, volume)
			if err := os.MkdirAll(s.volumes[path], 0o755); err != nil {
				return s, err
			}
		}
	}
	env["CASSANDRA_LISTEN_ADDRESS"], env["HELENUS_ADMIN_ADDRESS"] = address, address
	if env["CASSANDRA_BROADCAST_RPC_ADDRESS"] == "" {
		env["CASSANDRA_RPC_ADDRESS"], env["CQLSH_HOST"] = address, address
	}
	for variable, value := range env {
		s.env = append(s.env, variable+"="+value)
	}
	return s, nil
}

// up starts some nodes, and waits until they are ready.
func (p *project) up(shell map[string]string, numbers ...int) error {
	for _, i := range numbers {
		s, err := p.service(i, shell)
		if err != nil {
			return err
		}
		if p.nodes[i], err = p.run(s); err != nil {
			return err
		}
	}
	for _, i := range numbers {
		if err := p.nodes[i].await("", "/ready-probe.sh"); err != nil {
			return err
		}
	}
	return p.nodes[1].await("3\n", "sh", "-c", "nodetool status | grep -c ^UN")
}

// fill writes a row with three replicas.
func (p *project) fill() error {
	return p.nodes[1].await("", "cqlsh", "-e", "CONSISTENCY ALL;"+strings.NewReplacer(": 1}", ": 3}", "TABLE", "TABLE IF NOT EXISTS").Replace(script))
}

// removeVolumes does what docker volume rm does.
func (p *project) removeVolumes(names ...string) (err error) {
	for _, name := range names {
		err = errors.Join(err, os.RemoveAll(filepath.Join(p.dir, name)))
	}
	return err
}

// manualLine matches the commands of docs/containers.md that run in a container of node1.
var manualLine = regexp.MustCompile(`(?m)^    docker compose (?:exec|run --rm) node1 (.*)$`)

// composeSteps follows the steps of docs/containers.md that back up, restore, and replace a node.
func composeSteps(e *engine) error {
	page, err := os.ReadFile("../docs/containers.md")
	lines := manualLine.FindAllStringSubmatch(string(page), -1)
	if len(lines) != 4 {
		return errors.Join(errors.New("the page does not have the four commands"), err)
	}
	makeToken, backUp, restore, status := lines[0][1], lines[1][1], lines[2][1], lines[3][1]
	p, err := newProject(e, "compose.yaml", "compose.backup.yaml")
	if err != nil {
		return err
	}
	inNode1 := func(line, want string) func() error {
		return func() error { return p.nodes[1].await(want, "sh", "-c", line) }
	}
	upAll := func() error { return p.up(nil, 1, 2, 3) }
	hasRow := func() error { return p.nodes[3].await("written", "cqlsh", "-e", "CONSISTENCY ALL;"+written) }
	for i, step := range []func() error{
		func() error {
			s, err := p.service(1, nil)
			if s.command = []string{"sh", "-c", makeToken}; err == nil {
				_, err = e.finish(s)
			}
			return err
		},
		upAll, p.fill, inNode1(backUp, ""),
		e.stopAll, func() error { return p.removeVolumes("node1", "node2", "node3") }, upAll, inNode1(restore, "is restored"), hasRow,
		func() error {
			lost := engine{running: e.running[2:]}
			e.running = e.running[:2]
			return errors.Join(lost.stopAll(), p.removeVolumes("node3"))
		},
		inNode1(status, "DN  127.0.0.3"),
		func() error { return p.up(map[string]string{"HELENUS_REPLACE_ADDRESS": "127.0.0.3"}, 3) }, hasRow,
	} {
		if err := step(); err != nil {
			return fmt.Errorf("step %d: %w", i+1, err)
		}
	}
	return nil
}

// composeForHost checks that each node names the published ports of the others, and serves at its own.
func composeForHost(e *engine) error {
	p, err := newProject(e, "compose.yaml", "compose.host.yaml")
	if err == nil {
		err = p.up(nil, 1, 2, 3)
	}
	if err != nil {
		return err
	}
	err = p.fill()
	const peers = "SELECT JSON native_address, native_port FROM system.peers_v2"
	for i, c := range p.nodes[1:] {
		next := fmt.Sprintf(`{"native_address": "127.0.0.1", "native_port": %d}`, 9042+(i+1)%3)
		err = errors.Join(err, c.await(next, "cqlsh", "-e", peers), driver{port: 9042 + i}.expect(written, "written"))
	}
	return err
}
