//go:build kubernetes && linux

package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
)

// kubelet stands in for the kubelets of three machines in three zones.
type kubelet struct {
	*control
	images  map[string]*image // by the last part of their names, without the tag
	seen    atomic.Pointer[listing]
	workers sync.WaitGroup
	// held has the names of the pods whose containers do not start for now. noZones hides their zones from pods, as
	// Kubernetes did by default before 1.35.
	held    sync.Map
	noZones atomic.Bool

	mu   sync.Mutex      // guards the rest
	pods map[string]*pod // by UID
	// taken holds the last bytes of the pods' addresses. freed is the one that was given back last.
	taken map[int]bool
	freed int
}

// listing is what the API server had at the last look.
type listing struct {
	pods     []podObject
	services []serviceObject
}

// startCluster starts a control plane with its controllers, and the stand-in.
func startCluster(t *testing.T) *kubelet {
	if os.Getenv(insideVariable) == "" {
		t.Fatal(imageVariable + " is not set: run make kubernetes")
	}
	k := &kubelet{control: startControl(t), pods: map[string]*pod{}, taken: map[int]bool{}}
	k.images = map[string]*image{"helenus": unpack(t, os.Getenv(imageVariable))}
	k.seen.Store(new(listing))
	common := []string{"--kubeconfig", k.dir + "/kubeconfig", "--leader-elect=false", "--secure-port=0"}
	k.daemon("kube-controller-manager", append(common, "--controllers=statefulset,job,cronjob,garbagecollector,pvc-protection,persistentvolume-binder,disruption,endpointslice,resourcequota")...)
	k.daemon("kube-scheduler", common...)
	for _, zone := range []string{"a", "b", "c"} {
		check(t, k.call("POST", "/api/v1/nodes", object{
			"metadata": object{"name": zone, "labels": object{"topology.kubernetes.io/zone": zone, "topology.k8s.io/zone": zone, "kubernetes.io/hostname": zone}},
			"status":   object{"allocatable": object{"cpu": "64", "memory": "64Gi", "pods": "99", "ephemeral-storage": "64Gi"}},
		}, nil))
	}
	k.serveNames()
	k.workers.Go(func() {
		for backoff.Sleep(t.Context(), 400*time.Millisecond) == nil {
			if err := k.look(t.Context()); err != nil {
				t.Log("kubelet:", err)
			}
		}
	})
	t.Cleanup(func() {
		k.workers.Wait()
		logs, _ := filepath.Glob(k.dir + "/pod-*.log")
		for _, log := range logs {
			showOnFailure(t, log, 25)
		}
	})
	return k
}

// look starts the pods that are new, and stops those that are deleted.
func (k *kubelet) look(ctx context.Context) error {
	var pods struct{ Items []podObject }
	var services struct{ Items []serviceObject }
	if err := k.call("GET", inDefault+"pods", nil, &pods); err != nil {
		return err
	}
	if err := k.call("GET", inDefault+"services", nil, &services); err != nil {
		return err
	}
	k.seen.Store(&listing{pods.Items, services.Items})
	k.mu.Lock()
	defer k.mu.Unlock()
	pending := false
	for _, o := range pods.Items {
		pending = pending || o.Spec.NodeName == ""
		p := k.pods[o.Metadata.UID]
		if p == nil && o.Spec.NodeName != "" {
			p = newPod(ctx, k, o)
			k.pods[o.Metadata.UID] = p
			k.workers.Go(func() { p.live(ctx) })
		}
		if p != nil && o.Metadata.DeletionGracePeriodSeconds != nil {
			p.deleted()
		}
	}
	for uid, p := range k.pods {
		if !slices.ContainsFunc(pods.Items, func(o podObject) bool { return o.Metadata.UID == uid }) {
			p.deleted()
			delete(k.pods, uid)
		}
	}
	if pending {
		return k.provision()
	}
	return nil
}

// takeAddress gives the lowest free address, but not the one that was freed last. So a pod comes back at another
// address, which some other pod may have had.
func (k *kubelet) takeAddress() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	n := 2
	for k.taken[n] || n == k.freed {
		n++
	}
	k.taken[n] = true
	return n
}

func (k *kubelet) freeAddress(n int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.taken[n], k.freed = false, n
}

// listed returns the pods whose names are a prefix and a number.
func (k *kubelet) listed(prefix string) []podObject {
	return slices.DeleteFunc(slices.Clone(k.seen.Load().pods), func(o podObject) bool {
		number, ok := strings.CutPrefix(o.Metadata.Name, prefix)
		return !ok || strings.Trim(number, "0123456789") != ""
	})
}

// container returns the running container of a pod.
func (k *kubelet) container(name string) (*container, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range k.pods {
		if c := p.running.Load(); p.Metadata.Name == name && c != nil {
			return c, nil
		}
	}
	return nil, fmt.Errorf("%s does not run", name)
}

// exec runs a shell command in a pod, as kubectl exec does.
func (k *kubelet) exec(name, script string) (string, error) {
	c, err := k.container(name)
	if err != nil {
		return "", err
	}
	return c.exec("sh", "-ec", script)
}

func (k *kubelet) signal(name string, s syscall.Signal) {
	k.t.Helper()
	c, err := k.container(name)
	check(k.t, err)
	check(k.t, c.process.Process.Signal(s))
}

// lose kills a pod without its hook, as a machine does that fails. With volume, its claim goes too.
func (k *kubelet) lose(name, volume string) {
	k.t.Helper()
	if volume != "" {
		k.run("kubectl delete --wait=false pvc " + volume + "-" + name)
	}
	k.signal(name, syscall.SIGKILL)
	k.run("kubectl delete --force pod " + name)
	time.Sleep(time.Second) // until the next look
}

// image is an unpacked image.
type image struct {
	root                 string
	Env, Entrypoint, Cmd []string
}

func unpack(t *testing.T, archive string) *image {
	dir := t.TempDir()
	run := func(args ...string) {
		_, err := output(exec.Command(args[0], args[1:]...))
		check(t, err)
	}
	read := func(name string, into any) {
		text, err := os.ReadFile(filepath.Join(dir, name))
		check(t, err)
		check(t, json.Unmarshal(text, into))
	}
	run("tar", "-xf", archive, "-C", dir)
	var manifest []struct {
		Config string
		Layers []string
	}
	read("manifest.json", &manifest)
	var config struct{ Config image }
	read(manifest[0].Config, &config)
	config.Config.root = filepath.Join(dir, "root")
	check(t, os.Mkdir(config.Config.root, 0o755))
	for _, layer := range manifest[0].Layers {
		run("tar", "-xzpf", filepath.Join(dir, layer), "--numeric-owner", "-C", config.Config.root)
	}
	return &config.Config
}
