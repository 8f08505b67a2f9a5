//go:build kubernetes && linux

package kubernetes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
)

// The ring of TestHabits has three or four nodes, and three replicas.
const fewest, most = 3, 4

// person is an operator who types commands at the release db.
type person struct {
	*ring
	rand *rand.Rand
	// size is how many nodes the operator believes the ring to have, and hosts has their ids. A pod whose node may rightly be
	// another one by now has "".
	size  int
	hosts []string
	// own has the UIDs of the pods that the operator has taken down.
	own     sync.Map
	changes int
}

// habits are the commands. One that restarts the pods returns at once, so the next one meets that restart.
var habits = []struct {
	name string
	do   func(*person)
}{
	{"upgrade with the old values", func(o *person) { o.upgrade("--reuse-values --set " + o.newSetting()) }},
	{"upgrade without the old values", func(o *person) { o.upgrade("--set " + o.newSetting()) }},
	{"resize", func(o *person) { o.resize(fewest + most - o.size) }},
	{"shrink below the replicas", func(o *person) { o.refused("--reuse-values --set replicas=1") }},
	{"roll back", (*person).rollBack},
	{"atomic upgrade that times out", func(o *person) { o.upgrade("--reuse-values --atomic --timeout 20s --set " + o.newSetting()) }},
	{"atomic growth beyond a quota", (*person).growBeyondQuota},
	{"apply rendered manifests", (*person).applyRendered},
	{"repeat the hook", func(o *person) { o.calm(); o.repeatHook("db", "shrink", o.lastRevisionOf(o.size)) }},
	{"scale by hand, then upgrade", (*person).scaleByHand},
	{"evict", (*person).evict},
	{"lose a pod", func(o *person) { o.loseOne("") }},
	{"lose a volume", func(o *person) { o.loseOne("data") }},
	{"upgrade while a pod is down", (*person).upgradeWhileDown},
}

// TestHabits runs sequences of three commands under writes at QUORUM. KUBE_SEED is the first of KUBE_SEQUENCES.
func TestHabits(t *testing.T) {
	number := func(variable string, otherwise int) int {
		n, _ := strconv.Atoi(os.Getenv(variable))
		return cmp.Or(n, otherwise)
	}
	o := &person{ring: startCluster(t).install(chart), size: fewest}
	o.hosts = o.whole("install", o.size)
	o.workers.Go(o.watchReplicas)
	for i := range number("KUBE_SEQUENCES", 20) {
		seed := number("KUBE_SEED", 1) + i
		o.rand = rand.New(rand.NewPCG(uint64(seed), 0))
		o.startLoad()
		for _, h := range []int{seed % len(habits), o.rand.IntN(len(habits)), o.rand.IntN(len(habits))} { // so each command is used
			t.Logf("sequence %d: %s", seed, habits[h].name)
			habits[h].do(o)
		}
		o.calm()
		if o.endLoad(); t.Failed() {
			return
		}
	}
}

// watchReplicas fails the test when the controller deletes a pod while another one that holds data is not ready.
func (o *person) watchReplicas() {
	seen := map[string]bool{}
	for backoff.Sleep(o.t.Context(), 100*time.Millisecond) == nil {
		pods := o.listed(o.prefix)
		ready := len(slices.DeleteFunc(slices.Clone(pods), func(p podObject) bool { return !p.ready() }))
		for _, p := range pods {
			if _, own := o.own.Load(p.Metadata.UID); p.Metadata.DeletionGracePeriodSeconds == nil || seen[p.Metadata.UID] || own {
				continue
			}
			if seen[p.Metadata.UID] = true; ready < max(len(pods), fewest)-1 {
				o.t.Errorf("%s is stopped, and only %d of %d pods are ready", p.Metadata.Name, ready, len(pods))
			}
		}
	}
}

// calm waits for the end of all restarts, and checks that no node has left unasked.
func (o *person) calm() {
	o.t.Helper()
	o.updated()
	now := o.whole("calm", o.size)
	for i, id := range o.hosts[:min(len(o.hosts), o.size)] {
		if id != "" && id != now[i] {
			o.t.Fatalf("pod %d was the node %s, and is %s", i, id, now[i])
		}
	}
	o.hosts = now
}

func (o *person) newSetting() string {
	o.changes++
	return fmt.Sprintf("settings.read_request_timeout=%dms", 5000+o.changes)
}

// helm runs a command that may be refused, and returns whether it has succeeded.
func (o *person) helm(line string) bool {
	out, err := o.try("helm " + line)
	if err != nil {
		o.t.Logf("  refused: %.400s", strings.Join(strings.Fields(out), " "))
	}
	// A rollback that a hook has refused stays pending. The job advises this, which goes to the revision before it.
	for try := 0; try < 3 && strings.Contains(o.run("helm status db"), "STATUS: pending"); try++ {
		o.calm()
		o.try(fmt.Sprint("helm rollback db --force-conflicts --timeout 4m ", o.lastRevisionOf(o.size)))
	}
	return err == nil
}

func (o *person) upgrade(flags string) bool {
	return o.helm("upgrade db " + chart + " --force-conflicts --timeout 4m " + flags)
}

func (o *person) refused(flags string) {
	if o.upgrade(flags) {
		o.t.Fatalf("helm upgrade %s has succeeded", flags)
	}
}

// resize names a size. An upgrade that repeats the last named size takes no node away, so the present one is named first.
func (o *person) resize(size int) {
	o.calm()
	for _, step := range []int{o.size, size} {
		if !o.upgrade(fmt.Sprint("--reuse-values --set replicas=", step)) {
			o.t.Fatalf("the ring does not take the size %d", step)
		}
	}
	o.size = size
	o.calm()
}

// sizeOf returns the number of pods in a revision.
func (o *person) sizeOf(revision int) (size int) {
	_, text, _ := strings.Cut(o.run(fmt.Sprint("helm get manifest db --revision ", revision)), "\n  replicas: ")
	fmt.Sscan(text, &size)
	return size
}

func (o *person) revisions() (all []int) {
	var history []struct{ Revision int }
	check(o.t, json.Unmarshal([]byte(o.run("helm history db -o json")), &history))
	for _, h := range history {
		if size := o.sizeOf(h.Revision); size >= fewest && size <= most {
			all = append(all, h.Revision)
		}
	}
	return all
}

func (o *person) lastRevisionOf(size int) int {
	all := o.revisions()
	slices.Reverse(all)
	return all[max(slices.IndexFunc(all, func(revision int) bool { return o.sizeOf(revision) == size }), 0)]
}

// rollBack goes to any revision. That may add a node, but must take none away.
func (o *person) rollBack() {
	all := o.revisions()
	revision := all[o.rand.IntN(len(all))]
	size := o.sizeOf(revision)
	if o.helm(fmt.Sprint("rollback db --force-conflicts --timeout 4m ", revision)) && size != o.size {
		if size < o.size {
			o.t.Fatalf("a rollback has taken the ring from %d to %d pods", o.size, size)
		}
		o.size = size
		o.calm()
	}
}

// growBeyondQuota asks for a pod that gets no volume. Helm's own rollback must take that back.
func (o *person) growBeyondQuota() {
	o.calm()
	o.run(fmt.Sprintf("kubectl delete --ignore-not-found pvc data-%s%d", o.prefix, o.size))
	o.run("kubectl create quota claims --hard persistentvolumeclaims=1")
	o.run("kubectl wait --for jsonpath={.status.hard} --timeout 2m quota/claims")
	o.refused(fmt.Sprint("--reuse-values --atomic --timeout 15s --set replicas=", o.size+1))
	if strings.TrimSpace(o.run("kubectl get statefulset db-helenus -o jsonpath={.spec.replicas}")) != strconv.Itoa(o.size) { // the rollback was late too
		o.helm(fmt.Sprint("rollback db --force-conflicts --timeout 4m ", o.lastRevisionOf(o.size)))
	}
	o.run("kubectl delete quota claims")
}

// applyRendered renders the chart against the cluster, as the manual says.
func (o *person) applyRendered() {
	o.calm()
	render := "helm template db " + chart + " --dry-run=server --no-hooks -f " + o.write("values.json", o.run("helm get values db -o json")) + " --set replicas="
	if _, err := o.try(render + "2"); err == nil {
		o.t.Fatal("fewer pods are rendered than the ring has")
	}
	o.run("kubectl apply --server-side --force-conflicts -f " + o.write("rendered.yaml", o.run(render+strconv.Itoa(o.size))))
}

// scaleByHand adds a node of which Helm does not know. The next upgrade must keep it, or refuse.
func (o *person) scaleByHand() {
	if o.size == most {
		o.resize(fewest)
	}
	o.calm()
	o.run(fmt.Sprintf("kubectl delete --ignore-not-found pvc data-%s%d", o.prefix, fewest))
	o.run(fmt.Sprint("kubectl scale statefulset/db-helenus --replicas ", most))
	o.size = most
	o.calm()
	o.upgrade("--reuse-values")
	o.resize(most)
}

// victim chooses a pod of a calm ring to be taken down.
func (o *person) victim(among int) (number int, name string) {
	o.calm()
	number = o.rand.IntN(among)
	p := o.listed(o.prefix)[number]
	o.own.Store(p.Metadata.UID, true)
	return number, p.Metadata.Name
}

// evict drains two machines at once. The disruption budget lets one pod go.
func (o *person) evict() {
	number, name := o.victim(o.size)
	evict := func(name string) error {
		return o.call("POST", inDefault+"pods/"+name+"/eviction", object{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": object{"name": name}}, nil)
	}
	await(o.t, "an eviction", func() error { return evict(name) })
	if evict(fmt.Sprint(o.prefix, (number+1)%o.size)) == nil {
		o.t.Error("two pods are evicted at once")
	}
	time.Sleep(time.Second) // until the next look
}

func (o *person) loseOne(volume string) {
	number, name := o.victim(o.size)
	if o.lose(name, volume); volume != "" {
		o.hosts[number] = ""
	}
}

// upgradeWhileDown holds a pod down that the controller would not wait for. Neither an upgrade nor a rollback may restart the others.
func (o *person) upgradeWhileDown() {
	_, name := o.victim(o.size - 1)
	o.held.Store(name, true)
	o.lose(name, "")
	o.refused("--reuse-values --set " + o.newSetting())

	// Argo CD renders the chart without a cluster, so only the job can refuse.
	values := fmt.Sprintf(" --set replicas=%d,%s -s templates/ring.yaml", o.size, o.newSetting())
	hooks := strings.Split(o.run("helm template db "+chart+values), "\n---")
	o.run("kubectl delete --ignore-not-found job db-helenus-shrink")
	o.run("kubectl create -f " + o.write("hook.yaml", hooks[slices.IndexFunc(hooks, func(text string) bool { return strings.Contains(text, "name: db-helenus-shrink\n") })]))
	if _, err := o.try("kubectl wait --for condition=complete --timeout 25s job/db-helenus-shrink"); err == nil {
		o.t.Errorf("the job lets the pods restart while %s is down", name)
	}
	o.held.Delete(name)
}
