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

// service returns what the files say of node i.
func (p *project) service(i int) (spec, error) {
	address := fmt.Sprint("127.0.0.", i)
	s := spec{volumes: map[string]string{}, files: map[string]string{"/etc/hosts": "127.0.0.1 localhost node1\n127.0.0.2 node2\n127.0.0.3 node3\n"}}
	env := map[string]string{}
	for _, name := range p.files {
		var file struct {
			Services map[string]struct {
				Environment map[string]*string
				Volumes     []string
				Command     []string
			}
		}
		if err := readDocument(name, &file); err != nil {
			return s, err
		}
		service := file.Services[fmt.Sprint("node", i)]
		if service.Command != nil {
			s.command = composeCommand(service.Command)
		}
		for variable, value := range service.Environment {
			if value != nil {
				env[variable] = *value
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

// composeCommand returns a command of a compose file as its container gets it.
func composeCommand(words []string) (command []string) {
	for _, word := range words {
		command = append(command, strings.ReplaceAll(word, "$$", "$"))
	}
	return command
}

// up starts some nodes, and waits until they are ready.
func (p *project) up(numbers ...int) error {
	for _, i := range numbers {
		s, err := p.service(i)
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

// manualLine matches the commands of docs/containers.md that back up and restore.
var manualLine = regexp.MustCompile(`(?m)^    docker compose exec node1 (.* /shared/backups)$`)

// composeSteps follows the steps of docs/containers.md that back up, restore, and replace a node.
func composeSteps(e *engine) error {
	page, err := os.ReadFile("../docs/containers.md")
	lines := manualLine.FindAllStringSubmatch(string(page), -1)
	if len(lines) != 2 {
		return errors.Join(errors.New("the page does not have the two commands"), err)
	}
	backUp, restore := lines[0][1], lines[1][1]
	p, err := newProject(e, "compose.yaml")
	if err != nil {
		return err
	}
	inNode1 := func(line, want string) func() error {
		return func() error { return p.nodes[1].await(want, "sh", "-c", line) }
	}
	upAll := func() error { return p.up(1, 2, 3) }
	hasRow := func() error { return p.nodes[3].await("written", "cqlsh", "-e", "CONSISTENCY ALL;"+written) }
	for i, step := range []func() error{
		upAll, p.fill, inNode1(backUp, ""),
		e.stopAll, func() error { return p.removeVolumes("node1", "node2", "node3") }, upAll, inNode1(restore, "is restored"), hasRow,
		func() error {
			lost := engine{running: e.running[2:]}
			e.running = e.running[:2]
			return errors.Join(lost.stopAll(), p.removeVolumes("node3"))
		},
		inNode1("nodetool status", "DN  127.0.0.3"),
		func() error { return p.up(3) }, hasRow,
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
		err = p.up(1, 2, 3)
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
