//go:build kubernetes && linux

package kubernetes

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/client"
)

// operator makes the calls of cass-operator 1.32 for one data center. Source: k8ssandra/cass-operator,
// pkg/reconciliation/reconcile_racks.go and decommission_node.go.
type operator struct {
	*ring
	name    string
	started map[string]bool // the UIDs of the pods that were told to start
}

func newOperator(k *kubelet, name string) *operator {
	text, err := os.ReadFile("testdata/operator.yaml")
	check(k.t, err)
	k.run("kubectl create -f " + k.write("operator.yaml", strings.ReplaceAll(string(text), "NAME", name)))
	return &operator{&ring{kubelet: k, prefix: name + "-", login: client.Options{User: "root", Password: "a&b 'c'"}}, name, map[string]bool{}}
}

func (o *operator) pod(i int) string { return fmt.Sprint(o.prefix, i) }

// ask calls the management API of a pod. route is a method and a path below /api.
func (o *operator) ask(i int, route string, timeout time.Duration) (string, error) {
	pods := o.listed(o.prefix)
	at := slices.IndexFunc(pods, func(p podObject) bool { return p.Metadata.Name == o.pod(i) })
	if at < 0 {
		return "", errors.New("there is no such pod")
	}
	method, path, _ := strings.Cut(route, " ")
	r, err := http.NewRequest(method, "http://"+pods[at].Status.PodIP+":8080/api/"+path, nil)
	if err != nil {
		return "", err
	}
	r.Close = true
	answer, err := (&http.Client{Timeout: timeout}).Do(r)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode >= 300 {
		err = fmt.Errorf("%s: %s: %s", route, answer.Status, text)
	}
	return string(text), err
}

// must repeats a call until it succeeds.
func (o *operator) must(i int, route string) (answer string) {
	o.t.Helper()
	await(o.t, o.pod(i), func() (err error) {
		answer, err = o.ask(i, route, time.Minute)
		return err
	})
	return answer
}

// endpoint returns what a pod says of a host, or nil.
func (o *operator) endpoint(i int, host string) map[string]string {
	o.t.Helper()
	var list struct{ Entity []map[string]string }
	check(o.t, json.Unmarshal([]byte(o.must(i, "GET v0/metadata/endpoints")), &list))
	for _, e := range list.Entity {
		if e["HOST_ID"] == host {
			return e
		}
	}
	return nil
}

// start waits for a new pod, labels the first three as seeds, and starts its node.
func (o *operator) start(i int, query string) {
	o.t.Helper()
	await(o.t, "a new pod", func() error {
		for _, p := range o.listed(o.prefix) {
			if p.Metadata.Name == o.pod(i) && !o.started[p.Metadata.UID] && p.Status.Phase == "Running" {
				o.started[p.Metadata.UID] = true
				return nil
			}
		}
		return errors.New(o.pod(i) + " is missing or old")
	})
	o.must(i, "GET v0/probes/liveness")
	if _, err := o.ask(i, "GET v0/probes/readiness", time.Minute); err == nil {
		o.t.Fatalf("%s is ready before its start", o.pod(i))
	}
	seed := "kubectl label pod " + o.pod(i) + " seed=true"
	first := !slices.ContainsFunc(o.listed(o.prefix), func(p podObject) bool { return p.ready() })
	if first {
		o.run(seed)
	}
	for range 2 { // the order may come twice
		_, err := o.ask(i, "POST v0/lifecycle/start"+query, time.Minute)
		check(o.t, err)
	}
	o.must(i, "GET v0/probes/readiness")
	if !first && i < 3 {
		o.run(seed)
	}
	o.must(i, "POST v0/ops/seeds/reload")
	o.must(i, "POST v0/ops/auth/role?username=root&password=a%26b+%27c%27&can_login=true&is_superuser=true")
}

// grow starts new pods one by one, and then cleans up.
func (o *operator) grow(from, to int) {
	o.t.Helper()
	o.run(fmt.Sprint("kubectl scale statefulset/", o.name, " --replicas ", to))
	for i := from; i < to; i++ {
		o.start(i, "")
		o.must(i, "GET v0/probes/cluster?consistency_level=LOCAL_QUORUM&rf_per_dc=1")
	}
	for i := range from {
		job := o.must(i, "POST v1/ops/keyspace/cleanup")
		await(o.t, "the cleanup", func() error {
			if state := o.must(i, "GET v0/ops/executor/job?job_id="+job); !strings.Contains(state, "COMPLETED") {
				return errors.New(state)
			}
			return nil
		})
	}
}

// TestOperator takes a data center through its life under writes, by the operator's calls.
func TestOperator(t *testing.T) {
	k := startCluster(t)
	store := " s3://bucket/dc --admin-token-file /token/token --s3-endpoint " + startBucket(t, k)
	k.run("kubectl create secret generic token --from-literal token=0123456789abcdef")
	o := newOperator(k, "dc1")
	o.grow(0, 1)
	hosts := o.whole("create", 1)
	stage := func(name string, size int, changed ...int) {
		t.Helper()
		before := hosts
		hosts = o.whole(name, size)
		o.same(before, hosts, changed...)
	}
	if roles := o.query("SELECT role FROM system_auth.roles").Rows; len(roles) != 1 {
		t.Errorf("the roles are %q", roles)
	}
	if got := o.query("SELECT value FROM system_views.settings WHERE name = 'read_request_timeout'").Rows; !strings.HasPrefix(string(got[0][0]), "7") {
		t.Errorf("the property of cassandra-env.sh gives %q", got)
	}
	for statement := range strings.Lines(schema) {
		o.query(statement)
	}
	o.startLoad()

	o.grow(1, 3)
	stage("grow", 3)
	o.replicate("shop", "system_auth")
	o.grow(3, 4)
	stage("grow again", 4)

	k.run("kubectl set image statefulset/dc1 cassandra=helenus:next")
	for i := 3; i >= 0; i-- {
		o.start(i, "")
	}
	stage("upgrade", 4)
	k.signal(o.pod(2), syscall.SIGKILL)
	stage("crash", 4)
	k.lose(o.pod(1), "")
	o.start(1, "")
	stage("lose a pod", 4)
	k.lose(o.pod(0), "server-data")
	o.start(0, "?replace_ip="+o.endpoint(1, hosts[0])["ENDPOINT_IP"])
	stage("lose a volume", 4, 0)

	o.shrink(hosts[3])
	stage("shrink", 3)
	o.endLoad()

	_, err := k.exec(o.pod(0), "helenus backup"+store)
	check(t, err)
	restored := newOperator(k, "dc2")
	restored.grow(0, 1)
	restored.whole("another cluster", 1)
	_, err = k.exec(restored.pod(0), "helenus restore --no-roles --replication dc2=1"+store)
	check(t, err)
	restored.holds(o.acknowledged)
}

// shrink takes the fourth node away as the operator does at its worst: it deletes the volume as soon as the call to
// decommission has succeeded, because each list of endpoints fails. Before that, answers are slow, fail and get lost.
func (o *operator) shrink(host string) {
	const leave = "POST v1/ops/node/decommission?force=true"
	stays := func(timeout time.Duration) {
		o.t.Helper()
		if _, err := o.ask(3, leave, timeout); err == nil {
			o.t.Fatal("the call has succeeded while a receiver stands still")
		}
		for _, i := range []int{0, 2, 3} {
			if e := o.endpoint(i, host); e == nil || strings.HasPrefix(e["STATUS"], "LEFT") {
				o.t.Fatalf("%s lists the leaving node as %v", o.pod(i), e)
			}
		}
	}
	o.signal(o.pod(1), syscall.SIGSTOP)
	stays(3 * time.Second)
	o.signal(o.pod(3), syscall.SIGKILL)
	stays(time.Second)
	stays(10 * time.Second)
	o.signal(o.pod(1), syscall.SIGCONT)

	o.must(3, leave)
	if o.endpoint(0, host) != nil && o.endpoint(1, host) != nil && o.endpoint(2, host) != nil {
		o.t.Fatal("the call has succeeded, and all nodes still have the member")
	}
	o.signal(o.pod(3), syscall.SIGKILL) // as if the answer was lost too
	o.must(3, "GET v0/probes/readiness")
	o.must(3, "GET v0/probes/cluster?consistency_level=LOCAL_QUORUM&rf_per_dc=1")
	o.must(3, leave)
	o.run("kubectl scale statefulset/" + o.name + " --replicas 3")
	o.run("kubectl delete pvc server-data-" + o.pod(3))
}
