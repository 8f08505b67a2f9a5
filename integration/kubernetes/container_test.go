//go:build kubernetes && linux

package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// container is a container that runs.
type container struct {
	*containerSpec
	bundle
	process *exec.Cmd
	ended   chan error
}

// bundle tells enterContainer what to do.
type bundle struct {
	Lower, Dir, Hostname string
	User, Group          int
	ReadOnly             bool
	Mounts               []mount
	Variables, Line      []string
}

type mount struct {
	From, To string
	ReadOnly bool
}

// start starts a container in the pod's network, with its own mounts, host name and processes.
func (p *pod) start(spec *containerSpec) (c *container, err error) {
	if _, held := p.k.held.Load(p.Metadata.Name); held {
		return nil, errors.New("the test holds it down")
	}
	name, _, _ := strings.Cut(path.Base(spec.Image), ":")
	img, own, shared := p.k.images[name], spec.SecurityContext, p.Spec.SecurityContext
	if img == nil {
		return nil, fmt.Errorf("there is no image %s", spec.Image)
	}
	c = &container{containerSpec: spec, ended: make(chan error, 1), bundle: bundle{
		Lower: img.root, Hostname: p.Metadata.Name, ReadOnly: own.ReadOnlyRootFilesystem,
		User: cmp.Or(own.RunAsUser, shared.RunAsUser), Group: cmp.Or(shared.FSGroup, own.RunAsGroup, shared.RunAsGroup),
	}}
	if c.Mounts, err = p.mounts(spec); err != nil {
		return nil, err
	}
	if c.Variables, err = p.variables(spec, img.Env); err != nil {
		return nil, err
	}
	switch {
	case spec.Command != nil:
		c.Line = slices.Concat(spec.Command, spec.Args)
	case spec.Args != nil:
		c.Line = slices.Concat(img.Entrypoint, spec.Args)
	default:
		c.Line = slices.Concat(img.Entrypoint, img.Cmd)
	}
	for i := range c.Line {
		c.Line[i] = expand(c.Line[i], c.Variables)
	}
	if c.Dir, err = os.MkdirTemp(p.dir, spec.Name); err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	text, _ := json.Marshal(c.bundle) // it has only plain fields
	log := p.log()
	defer log.Close()
	c.process = exec.Command("nsenter", "-t", strconv.Itoa(p.sandbox.Process.Pid), "-n", self)
	c.process.Env, c.process.Stdout, c.process.Stderr = []string{containerVariable + "=" + string(text)}, log, log
	c.process.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS}
	if err := c.process.Start(); err != nil {
		return nil, err
	}
	go func() { c.ended <- c.process.Wait() }()
	return c, nil
}

// expand replaces each $(NAME) of a variable that is set.
func expand(text string, variables []string) string {
	for _, v := range variables {
		name, value, _ := strings.Cut(v, "=")
		text = strings.ReplaceAll(text, "$("+name+")", value)
	}
	return text
}

// variables returns the environment of a container, beginning with that of its image.
func (p *pod) variables(spec *containerSpec, ofImage []string) ([]string, error) {
	all := slices.Clone(ofImage)
	set := func(name, value string) {
		all = append(slices.DeleteFunc(all, func(v string) bool { return strings.HasPrefix(v, name+"=") }), name+"="+value)
	}
	for _, from := range spec.EnvFrom {
		data, err := p.k.data("secrets", from.SecretRef.Name)
		if err != nil {
			return nil, err
		}
		for name, value := range data {
			set(name, value)
		}
	}
	fields := map[string]string{"metadata.name": p.Metadata.Name, "metadata.namespace": "default", "spec.nodeName": p.Spec.NodeName, "status.podIP": p.ip, "status.hostIP": gateway}
	for name, value := range p.Metadata.Labels {
		if !strings.HasSuffix(name, "/zone") || !p.k.noZones.Load() {
			fields["metadata.labels['"+name+"']"] = value
		}
	}
	for _, v := range spec.Env {
		value, kind, key := expand(v.Value, all), "configmaps", v.ValueFrom.ConfigMapKeyRef
		if v.ValueFrom.SecretKeyRef != nil {
			kind, key = "secrets", v.ValueFrom.SecretKeyRef
		}
		if key != nil {
			data, err := p.k.data(kind, key.Name)
			if err != nil && (!key.Optional || !strings.Contains(err.Error(), "NotFound")) {
				return nil, err
			}
			value = data[key.Key]
		} else if field := v.ValueFrom.FieldRef; field != nil {
			value = fields[field.FieldPath]
		}
		set(v.Name, value)
	}
	return all, nil
}

// exec runs a command in the container.
func (c *container) exec(args ...string) (string, error) {
	pid := strconv.Itoa(c.process.Process.Pid)
	if root, _ := os.Readlink("/proc/" + pid + "/root"); root != c.Dir+"/root" {
		return "", errors.New("the container is not set up")
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{"-t", pid, "-m", "-n", "-u", "-p", "-r", "-w", "-S", strconv.Itoa(c.User), "-G", strconv.Itoa(c.Group)}, args...)...)
	cmd.Env = c.Variables
	return output(cmd)
}

// enterContainer mounts a container's root and volumes, drops all privileges, and runs the container's command.
func enterContainer(text string) error {
	var b bundle
	if err := json.Unmarshal([]byte(text), &b); err != nil {
		return err
	}
	root := b.Dir + "/root"
	err := cmp.Or(os.Mkdir(root, 0o755), os.Mkdir(b.Dir+"/upper", 0o755), os.Mkdir(b.Dir+"/work", 0o755),
		unix.Mount("overlay", root, "overlay", 0, fmt.Sprintf("lowerdir=%s,upperdir=%s/upper,workdir=%[2]s/work", b.Lower, b.Dir)),
		os.Mkdir(root+"/proc", 0o755), unix.Mount("proc", root+"/proc", "proc", 0, ""), unix.Sethostname([]byte(b.Hostname)))
	if err != nil {
		return err
	}
	// The mounts are made after chroot, so that links in their paths mean what they do in the container.
	sources := make([]int, len(b.Mounts))
	for i, m := range b.Mounts {
		if sources[i], err = unix.Open(m.From, unix.O_PATH|unix.O_CLOEXEC, 0); err != nil {
			return fmt.Errorf("%s: %w", m.From, err)
		}
	}
	if err := cmp.Or(unix.Chroot(root), os.Chdir("/")); err != nil {
		return err
	}
	const readOnly = unix.MS_BIND | unix.MS_REMOUNT | unix.MS_RDONLY
	for i, m := range b.Mounts {
		from := fmt.Sprint("/proc/self/fd/", sources[i])
		if info, _ := os.Stat(from); info.IsDir() {
			err = os.MkdirAll(m.To, 0o755)
		} else {
			err = cmp.Or(os.MkdirAll(filepath.Dir(m.To), 0o755), os.WriteFile(m.To, nil, 0o644))
		}
		if err = cmp.Or(err, unix.Mount(from, m.To, "", unix.MS_BIND, "")); err == nil && m.ReadOnly {
			err = unix.Mount("", m.To, "", readOnly, "")
		}
		if err != nil {
			return fmt.Errorf("%s: %w", m.To, err)
		}
	}
	if b.ReadOnly {
		err = unix.Mount("", "/", "", readOnly, "")
	}
	if err := cmp.Or(err, syscall.Setgroups([]int{b.Group}), syscall.Setgid(b.Group), syscall.Setuid(b.User)); err != nil {
		return err
	}
	return syscall.Exec("/usr/bin/env", append([]string{"env"}, b.Line...), b.Variables)
}
