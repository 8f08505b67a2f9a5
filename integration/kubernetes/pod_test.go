//go:build kubernetes && linux

package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
)

// pod runs the init containers of a pod, and then its one container.
type pod struct {
	podObject
	k       *kubelet
	dir, ip string
	sandbox *exec.Cmd // holds the network
	// wanted ends when the pod is deleted.
	wanted   context.Context
	deleted  func()
	running  atomic.Pointer[container]
	restarts int
}

func newPod(ctx context.Context, k *kubelet, o podObject) *pod {
	p := &pod{podObject: o, k: k, dir: filepath.Join(k.dir, o.Metadata.UID)}
	p.wanted, p.deleted = context.WithCancel(ctx)
	return p
}

func (p *pod) log() *os.File {
	f, err := os.OpenFile(filepath.Join(p.k.dir, "pod-"+p.Metadata.Name+".log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		p.k.t.Error(err)
	}
	return f
}

func (p *pod) note(what ...any) {
	f := p.log()
	defer f.Close()
	fmt.Fprintln(f, append([]any{time.Now().Format(time.TimeOnly), "kubelet:"}, what...)...)
}

// live runs the pod to its end, and confirms its deletion. ctx ends with the test.
func (p *pod) live(ctx context.Context) {
	number := p.k.takeAddress()
	p.ip = fmt.Sprint("10.244.0.", number)
	p.note("a new pod at", p.ip)
	err := p.connect(number)
	if err == nil {
		err = p.run(ctx)
	} else {
		p.k.t.Error(err)
	}
	output(exec.Command("ip", "link", "delete", fmt.Sprint("pod", number)))
	if p.sandbox.Process != nil {
		p.sandbox.Process.Kill()
		p.sandbox.Wait()
	}
	p.k.freeAddress(number)
	phase, code := "Succeeded", 0
	if err != nil {
		phase, code = "Failed", 1
	}
	p.report(phase, false, object{"terminated": object{"exitCode": code}})
	if <-p.wanted.Done(); ctx.Err() == nil { // a pod that is gone already gives an error
		p.k.call("DELETE", inDefault+"pods/"+p.Metadata.Name, object{"gracePeriodSeconds": 0, "preconditions": object{"uid": p.Metadata.UID}}, nil)
	}
}

// connect gives the pod a network. Its hardware address follows from its IP address, so no neighbor remembers a wrong one.
func (p *pod) connect(number int) error {
	p.sandbox = exec.Command("sleep", "infinity")
	p.sandbox.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	if err := p.sandbox.Start(); err != nil {
		return err
	}
	_, err := output(exec.Command("sh", "-ec", fmt.Sprintf(`ip link add pod%[1]d type veth peer name eth0 address 02:00:00:00:00:%02[1]x netns %[2]d
		ip link set pod%[1]d master pods up
		nsenter -t %[2]d -n sh -ec 'ip link set lo up; ip addr add %[3]s/24 dev eth0; ip link set eth0 up'`, number, p.sandbox.Process.Pid, p.ip)))
	return err
}

// run starts the containers, again and again unless the pod's policy is Never.
func (p *pod) run(ctx context.Context) (err error) {
	if len(p.Spec.Containers) != 1 {
		p.k.t.Errorf("%s: the stand-in runs no sidecars", p.Metadata.Name)
	}
	p.report("Pending", false, object{"waiting": object{"reason": "ContainerCreating"}})
	for i := 0; p.wanted.Err() == nil; {
		spec, last := &p.Spec.Containers[0], i == len(p.Spec.InitContainers)
		if !last {
			spec = &p.Spec.InitContainers[i]
		}
		c, failed := p.start(spec)
		if failed != nil {
			p.note("cannot start", spec.Name, failed)
			backoff.Sleep(p.wanted, time.Second)
			continue
		}
		err = p.watch(ctx, c, last)
		p.note(spec.Name, "has ended:", err)
		switch {
		case !last && err == nil:
			i++
		case p.Spec.RestartPolicy == "Never":
			return err
		default:
			p.restarts++
			p.report("Running", false, object{"waiting": object{"reason": "CrashLoopBackOff"}})
			backoff.Sleep(p.wanted, 2*time.Second)
		}
	}
	return err
}

// watch probes a container until it ends, and stops it when the pod is deleted. Readiness is probed each second,
// whatever the pod asks for, so that the tests are quick.
func (p *pod) watch(ctx context.Context, c *container, main bool) error {
	began, state := time.Now(), object{"running": object{"startedAt": time.Now().UTC().Format(time.RFC3339)}}
	if main {
		p.running.Store(c)
		defer p.running.Store(nil)
		p.report("Running", false, state)
	}
	ready, dead := false, 0
	for second := 0; ; second++ {
		select {
		case err := <-c.ended:
			return err
		case <-p.wanted.Done():
			return p.stop(ctx, c)
		case <-time.After(time.Second):
		}
		if now := p.probe(c, c.ReadinessProbe) == nil; main && now != ready {
			ready = now
			p.report("Running", ready, state)
		}
		if l := c.LivenessProbe; l != nil && second%l.PeriodSeconds == 0 && time.Since(began).Seconds() >= float64(l.InitialDelaySeconds) {
			if err := p.probe(c, l); err == nil {
				dead = 0
			} else if dead++; dead == l.FailureThreshold {
				p.k.t.Errorf("%s fails its liveness probe: %v", p.Metadata.Name, err)
				return p.stop(ctx, c)
			}
		}
	}
}

func (p *pod) stop(ctx context.Context, c *container) error {
	if ctx.Err() == nil {
		if err := p.probe(c, c.Lifecycle.PreStop); err != nil {
			p.note("the stop hook has failed:", err)
		}
		c.process.Process.Signal(syscall.SIGTERM)
	}
	select {
	case err := <-c.ended:
		return err
	case <-time.After(time.Minute):
		p.k.t.Errorf("%s does not end on SIGTERM", p.Metadata.Name)
	case <-ctx.Done():
	}
	c.process.Process.Kill()
	return <-c.ended
}

func (p *pod) probe(c *container, x *probe) error {
	switch {
	case x == nil:
		return nil
	case x.Exec != nil:
		_, err := c.exec(x.Exec.Command...)
		return err
	}
	port := x.HTTPGet.Port
	for _, named := range c.Ports {
		if named.Name == port {
			port = named.ContainerPort
		}
	}
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	answer, err := client.Get(fmt.Sprint("http://", p.ip, ":", port, x.HTTPGet.Path))
	if err != nil {
		return err
	}
	if answer.Body.Close(); answer.StatusCode >= 400 {
		return errors.New(answer.Status)
	}
	return nil
}

// report writes the pod's status. The UID keeps it from a successor of the same name.
func (p *pod) report(phase string, ready bool, state object) {
	c, now := p.Spec.Containers[0], time.Now().UTC().Format(time.RFC3339)
	err := p.k.call("PATCH", inDefault+"pods/"+p.Metadata.Name+"/status", object{"metadata": object{"uid": p.Metadata.UID}, "status": object{
		"phase": phase, "podIP": p.ip, "podIPs": []object{{"ip": p.ip}}, "hostIP": gateway,
		"conditions":        []object{{"type": "Ready", "status": map[bool]string{true: "True", false: "False"}[ready], "lastTransitionTime": now}},
		"containerStatuses": []object{{"name": c.Name, "image": c.Image, "imageID": "", "ready": ready, "restartCount": p.restarts, "state": state}},
	}}, nil)
	if err != nil && p.wanted.Err() == nil {
		p.note(err)
	}
}
