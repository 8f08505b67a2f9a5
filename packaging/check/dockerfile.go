package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	tool "github.com/helenusdb/helenus/packaging/internal/command"
)

// builder builds images with buildah, which needs no daemon. It keeps them below its folder.
type builder struct{ dir string }

// buildah runs that program through the command prefix, which may be nil, and returns its output.
func (b builder) buildah(prefix []string, args ...string) (string, error) {
	all := slices.Concat(prefix, []string{"buildah", "--root", b.dir + "/images", "--runroot", b.dir + "/run", "--storage-driver", "overlay"}, args)
	out, err := tool.Output("", nil, all[0], all[1:]...)
	return strings.TrimSpace(out), err
}

// build builds an image, and returns an engine that runs it.
func (b builder) build(prefix []string, tag string, args ...string) (*engine, error) {
	// With processes of its own, a build leaves no node behind that one of its steps has started.
	prefix = slices.Concat(prefix, []string{"unshare", "--pid", "--fork", "--mount-proc"})
	if _, err := b.buildah(prefix, append([]string{"bud", "--isolation", "chroot", "--format", "docker", "--pull-never", "-t", tag}, args...)...); err != nil {
		return nil, err
	}
	name, err := b.buildah(nil, "from", "--pull-never", "localhost/"+tag)
	if err != nil {
		return nil, err
	}
	var image struct{ Docker struct{ Config imageConfig } }
	e := &engine{dir: b.dir, config: &image.Docker.Config}
	if e.root, err = b.buildah(nil, "mount", name); err != nil {
		return nil, err
	}
	text, err := b.buildah(nil, "inspect", "--type", "image", "localhost/"+tag)
	if err != nil {
		return nil, err
	}
	return e, json.Unmarshal([]byte(text), &image)
}

// makeDebian installs a minimal Debian into the folder $0, unless an earlier run has done that. It also fetches the modules of Go.
const makeDebian = `set -e
if [ ! -d "$0" ]; then
	rm -rf "$0.new"
	debootstrap --variant=minbase bookworm "$0.new"
	(cd "$0.new" && rm -rf var/cache/apt/archives/*.deb var/lib/apt/lists/* usr/share/doc/* usr/share/locale/*)
	mv "$0.new" "$0"
fi
go list -deps ./roots && go -C .. list -deps ./cmd/helenus`

const baseImages = `FROM scratch AS debian
COPY . /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
FROM localhost/debian AS golang
ENV PATH=/mnt/GOROOT/bin:$PATH GOMODCACHE=/mnt/GOMODCACHE GOCACHE=/mnt/GOCACHE GOPROXY=off
`

// bases makes base images without a registry, from Debian's packages and this machine's Go. It returns the arguments that choose them.
func (b builder) bases() (args []string, err error) {
	const debian = "../.cache/debian"
	if err := errors.Join(command(online[0], online[1], "sh", "-c", makeDebian, debian), put(b.dir, "bases", baseImages)); err != nil {
		return nil, err
	}
	for _, base := range []string{"debian", "golang"} {
		if _, err := b.build(nil, base, "--target", base, "-f", filepath.Join(b.dir, "bases"), debian); err != nil {
			return nil, err
		}
	}
	for _, name := range []string{"GOROOT", "GOMODCACHE", "GOCACHE"} {
		dir, err := tool.Output("", nil, "go", "env", name)
		if err != nil {
			return nil, err
		}
		args = append(args, "-v", strings.TrimSpace(dir)+":/mnt/"+name)
	}
	return append(args, "--build-arg", "DEBIAN_IMAGE=localhost/debian", "--build-arg", "GO_IMAGE=localhost/golang"), nil
}

// tags names the Dockerfile's targets.
var tags = []string{"small", "cassandra", "bitnami"}

// images has an engine for each of the tags.
type images map[string]*engine

// buildAll builds the images of a source folder. Their names are the tags with a prefix.
func (b builder) buildAll(source, prefix string, args []string) (all images, err error) {
	all = images{}
	for _, tag := range tags {
		if all[tag], err = b.build(online, prefix+tag, slices.Concat(args, []string{"--layers", "--target", tag, source})...); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// checkDockerfile builds the three images, and those of earlier releases.
func checkDockerfile(dir, archive string) error {
	released, err := load(dir, archive)
	if err != nil {
		return err
	}
	b := builder{dir}
	args, err := b.bases()
	if err != nil {
		return err
	}
	c := changes{}
	for version := range releases {
		source, err := cloneEarlier(dir, version)
		if err != nil {
			return err
		}
		if c[version], err = b.buildAll(source, version+"-", args); err != nil {
			return err
		}
	}
	if c[""], err = b.buildAll("..", "", args); err != nil {
		return err
	}
	return errors.Join(c[""]["small"].try("small", []use{{"the same as the release's archive", released.equals}}), b.tryAll(c))
}

// tryAll stages on each image what concerns it.
func (b builder) tryAll(c changes) (failed error) {
	earlier, now := c["0.3.0"], c[""]
	noCheck := use{"health_without_entry_point, health_never_unhealthy", hasNoCheck}
	uses := map[string][]use{
		"small":     {{"health_never_unhealthy", startsInMinutes}, {"its size", c["0.4.0"]["small"].explainsSize}},
		"cassandra": append([]use{noCheck, {"the console", console}}, moduleUses...),
		"bitnami":   {noCheck, {"Bitnami's variables and volume", bitnami}},
	}
	for _, tag := range tags {
		setups, err := b.setups(tag)
		failed = errors.Join(failed, err, now[tag].try(tag, slices.Concat(uses[tag], earlier["small"].volumes(tag), c.cases()[tag], c.logCases()[tag], ringCases[tag], setups)))
	}
	return errors.Join(failed, now["small"].try("all", []use{{"two drawn starts on one volume", c.drawPairs}, {"drawn lives of a data folder", c.drawLives}}))
}

func hasNoCheck(e *engine) error {
	if h := e.config.Healthcheck; !reflect.ValueOf(h).IsZero() {
		return fmt.Errorf("containers inherit the health check %+v", h)
	}
	return nil
}

func startsInMinutes(e *engine) error {
	if period := e.config.Healthcheck.StartPeriod; period < time.Minute || period > 10*time.Minute {
		return fmt.Errorf("the start period is %v", period)
	}
	return nil
}

// equals returns an error unless two images have the same configuration, and the same names, owners, modes and links.
func (e *engine) equals(other *engine) error {
	if !reflect.DeepEqual(e.config, other.config) {
		return fmt.Errorf("the configurations differ:\n%+v\n%+v", e.config, other.config)
	}
	return command("bash", "-c", `list() { find "$1" -mindepth 1 -printf '%P %M %U:%G %l\n' | sort; }; diff <(list "$0") <(list "$1")`, e.root, other.root)
}
