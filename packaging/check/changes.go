package main

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	tool "github.com/helenusdb/helenus/packaging/internal/command"
)

// changes tests what happens to a volume if the next container has another version, tag, mount path or user. It has the images by their
// versions, of which the present one is "".
type changes map[string]images

// box says how a container is started on a volume.
type box struct {
	version, tag, path, user string
	// part is the folder of the volume that is mounted at path, or "" for the whole volume.
	part string
	// second is the path of a second volume, or "".
	second string
	env    []string
	files  map[string]string
}

// testVolume is a volume, on which one container runs at a time.
type testVolume struct {
	changes
	dir, second string
	// c is the latest container. refusals counts those that have ended by themselves.
	c        *container
	refusals int
	// roots has the root folders of the containers since the last kill.
	roots []string
}

// onVolume runs steps with a new volume, until one fails.
func (c changes) onVolume(steps ...func(*testVolume) error) error {
	dir, err := os.MkdirTemp(c[""]["small"].dir, "volumes-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	v := &testVolume{changes: c, dir: dir + "/first", second: dir + "/second"}
	if err := command("mkdir", "-m", "777", v.dir, v.second); err != nil {
		return err
	}
	defer v.kill()
	for i, step := range steps {
		if err := step(v); err != nil && v.c != nil {
			return fmt.Errorf("step %d: %w\nThe container's log:\n%s", i+1, err, v.c.logs())
		} else if err != nil {
			return fmt.Errorf("step %d: %w", i+1, err)
		}
	}
	return nil
}

// kill ends the containers, and unmounts their volumes.
func (v *testVolume) kill() {
	for _, version := range v.changes {
		for _, e := range version {
			e.killAll()
		}
	}
	for _, root := range v.roots {
		_ = command("umount", "--lazy", root) // a mount that stays ends with this process
	}
	v.roots = nil
}

// run kills the running container, and starts the next one.
func (v *testVolume) run(b box, command ...string) (ready bool, err error) {
	v.kill()
	return v.add(b, command...)
}

// add starts a container. It returns when that is ready or has ended, and with a command only when it has ended.
func (v *testVolume) add(b box, command ...string) (ready bool, err error) {
	e, volumes := v.changes[b.version][b.tag], map[string]string{b.path: filepath.Join(v.dir, b.part)}
	if b.second != "" {
		volumes[b.second] = v.second
	}
	if v.c, err = e.run(spec{env: b.env, files: b.files, user: b.user, volumes: volumes, command: command}); v.c == nil {
		return false, err
	}
	if v.roots = append(v.roots, v.c.root); err == nil {
		err = v.c.await("", "/ready-probe.sh")
	}
	select {
	case end := <-v.c.ended:
		if e.running = e.running[:len(e.running)-1]; command != nil {
			return false, end
		}
		return false, nil
	default:
		return err == nil, err
	}
}

// stop is a step that ends the running container as docker stop does.
func stop(v *testVolume) (err error) {
	for _, version := range v.changes {
		for _, e := range version {
			err = errors.Join(err, e.stopAll())
		}
	}
	return err
}

// files lists the files of both volumes, with all that a refused start must not change.
func (v *testVolume) files() (string, error) {
	return tool.Output("", nil, "find", v.dir, v.second, "-not", "-type", "d", "-printf", `%p %U:%G %m %s %T@\n`)
}

// try kills the running container, and starts a node. If the node refuses, try checks that it has changed nothing.
func (v *testVolume) try(b box) (ready bool, err error) {
	v.kill()
	before, err := v.files()
	if err != nil {
		return false, err
	}
	if ready, err := v.add(b); ready || err != nil {
		return ready, err
	}
	v.refusals++
	after, err := v.files()
	// Only a node that has opened its folder, and given up its log as it was told, can see that its roles are gone.
	if err == nil && after != before && b.version == "" && !strings.Contains(v.c.logs(), "it has no role left") {
		err = fmt.Errorf("a refused start has changed the files from\n%s\nto\n%s", before, after)
	}
	return false, err
}

// refuses returns a step that starts a node, which must end with a text and change nothing.
func (b box) refuses(text string) func(*testVolume) error {
	return func(v *testVolume) error {
		ready, err := v.try(b)
		if err == nil && (ready || !strings.Contains(v.c.logs(), text)) {
			err = fmt.Errorf("the node does not refuse with %q", text)
		}
		return err
	}
}

// serveAtOnce starts a node, which must not refuse.
func (b box) serveAtOnce(v *testVolume) error {
	ready, err := v.try(b)
	if err == nil && !ready {
		err = errors.New("the node refuses")
	}
	return err
}

// adviceLine matches a command or a list of variables in a refusal.
var adviceLine = regexp.MustCompile(`(?m)^  (\S.*)$`)

// serve starts a node. If the node refuses, serve follows the advice as it is printed, and starts the node again.
func (b box) serve(v *testVolume) error {
	for range 3 {
		ready, err := v.try(b)
		if ready || err != nil {
			return err
		}
		if b, err = v.follow(b); err != nil {
			return err
		}
	}
	return errors.New("the advice does not help")
}

// follow runs the commands in the refusal of the latest container, and returns the box with the variables that the refusal names.
func (v *testVolume) follow(b box) (box, error) {
	advice := adviceLine.FindAllStringSubmatch(v.c.logs(), -1)
	if len(advice) == 0 {
		return b, errors.New("the node has ended without advice")
	}
	for _, line := range advice {
		if strings.HasPrefix(line[1], "HELENUS_") && !strings.Contains(line[1], "helenus import") {
			b.env = slices.Concat(b.env, strings.Fields(line[1]))
		} else if _, err := v.run(b.as("0").with().having(nil), "sh", "-c", line[1]); err != nil {
			return b, fmt.Errorf("%s: %w", line[1], err)
		}
	}
	return b, nil
}

// shell returns a step that runs a script in the running container. The script can call the functions of testdata/helpers.sh.
func shell(script string) func(*testVolume) error {
	return func(v *testVolume) error {
		_, err := v.c.exec("bash", "-exc", helpers+"login='-u cassandra -p cassandra'\n"+script)
		return err
	}
}

// offline returns a step that runs a script in a container without a node.
func (b box) offline(script string) func(*testVolume) error {
	return func(v *testVolume) error {
		_, err := v.run(b, "bash", "-exc", helpers+script)
		return err
	}
}

var (
	// fill leaves one row in an SSTable and one in the commit log.
	fill    = shell(`cql "` + script + `"; nodetool $(echo $login | sed s/-p/-pw/) flush; cql "INSERT INTO k.t (id, v) VALUES (2, 'logged')"`)
	hasRows = shell(`loaded; gives 'SELECT v FROM k.t' logged`)
)

// firstPaths has the mount paths at which each image keeps its data in the volume.
var firstPaths = map[string][]string{
	"small":     {"/var/lib/cassandra", "/var/lib/cassandra/data", "/bitnami", "/bitnami/cassandra", "/cassandra_data"},
	"cassandra": {"/var/lib/cassandra", "/var/lib/cassandra/data"},
	"bitnami":   {"/bitnami", "/bitnami/cassandra", "/bitnami/cassandra/data"},
}

func seedCount() (int, error) { return strconv.Atoi(cmp.Or(os.Getenv("SEEDS"), "100")) }

// drawPairs draws two starts on one volume. The second must serve the rows of the first, at once or after its advice was followed. The
// variable SEEDS gives the number of pairs.
func (c changes) drawPairs(*engine) (failed error) {
	seeds, err := seedCount()
	if err != nil {
		return err
	}
	users, paths := []string{"", "", "0", "999:999", "1001", "1234"}, append(slices.Clone(firstPaths["small"]), "/bitnami/cassandra/data")
	served, advised := 0, 0
	for seed := range seeds {
		random := rand.New(rand.NewPCG(uint64(seed), 1))
		draw := func(list []string) string { return list[random.IntN(len(list))] }
		first, second := box{version: versions[seed%len(versions)], tag: draw(tags), user: draw(users)}, box{tag: draw(tags), path: draw(paths), user: draw(users)}
		first.path = draw(firstPaths[first.tag])
		err := c.onVolume(first.serve, fill, second.serve, hasRows, func(v *testVolume) error {
			served, advised = served+1, advised+min(v.refusals, 1)
			return nil
		})
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("seed %d, %+v and then %+v: %w", seed, first, second, err))
		}
	}
	fmt.Printf("  Of %d pairs, %d served the rows, %d of them after advice.\n", seeds, served, advised)
	if seeds >= 20 && (advised == 0 || advised == seeds) {
		failed = errors.Join(failed, errors.New("the pairs do not have both outcomes"))
	}
	return failed
}
