//go:build kubernetes && linux

package kubernetes

import (
	"crypto/tls"
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/cql/client"
)

// recorded checks the size and the number of seeds that the release db has in its ConfigMap.
func (c *control) recorded(stage string, size int) {
	c.t.Helper()
	var m struct{ Data struct{ Size, Seeds string } }
	check(c.t, c.call("GET", inDefault+"configmaps/db-helenus-ring", nil, &m))
	if m.Data.Size != strconv.Itoa(size) || strings.Count(m.Data.Seeds, ",")+1 != size {
		c.t.Errorf("%s: the ring has %d nodes, and its ConfigMap has %+v", stage, size, m.Data)
	}
}

// TestChart takes a release through its life under writes, and restores its backup into another one.
func TestChart(t *testing.T) {
	k := startCluster(t)
	k.run("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
	bucket := "backup.store=s3://bucket/db,backup.secret=s3,backup.s3Endpoint=" + startBucket(t, k)
	change := "helm upgrade db " + chart + " --reuse-values --force-conflicts --timeout 4m"
	upgrade := change + " --set "
	k.run("helm install db "+chart+" --set "+bucket, "--set-file", `initFiles.1\.cql=`+k.write("1.cql", schema))
	secrets, err := k.data("secrets", "db-helenus")
	check(t, err)
	r := &ring{kubelet: k, prefix: "db-helenus-", login: client.Options{User: "cassandra", Password: secrets["password"]}}
	hosts := r.whole("install", 1)
	stage := func(name string, size int, changed ...int) {
		t.Helper()
		before := hosts
		hosts = r.whole(name, size)
		r.same(before, hosts, changed...)
		k.recorded(name, size)
	}
	for _, login := range []client.Options{{}, {User: "cassandra", Password: "cassandra"}} {
		if _, err := (&ring{kubelet: k, prefix: r.prefix, login: login}).dial(); err == nil {
			t.Errorf("%+v is let in", login)
		}
	}
	r.startLoad()

	k.run(upgrade + "replicas=3")
	stage("grow", 3)
	if out, err := k.exec(r.prefix+"0", "nodetool status | awk '/^UN/ { print $NF }' | sort | xargs"); out != "a b c\n" {
		t.Errorf("the racks are not the zones: %q, %v", out, err)
	}
	r.replicate("shop")
	k.run(upgrade + "replicas=4")
	stage("grow again", 4)

	k.run(upgrade + "image.tag=next,settings.read_request_timeout=7s")
	r.updated()
	stage("upgrade", 4)
	if got := r.query("SELECT value FROM system_views.settings WHERE name = 'read_request_timeout'").Rows; !strings.HasPrefix(string(got[0][0]), "7") {
		t.Errorf("the setting is %q", got)
	}

	k.lose(r.prefix+"1", "")
	stage("lose a pod", 4)
	k.lose(r.prefix+"0", "data")
	stage("lose a volume", 4, 0)

	k.run("kubectl scale statefulset/db-helenus --replicas 3")
	k.run("kubectl wait --for=delete pod/db-helenus-3 --timeout 2m")
	k.run("kubectl scale statefulset/db-helenus --replicas 4")
	stage("scale down and up by hand", 4)

	// While a receiver stands still the node cannot leave, so its pod must stay, also through a crash.
	k.signal(r.prefix+"1", syscall.SIGSTOP)
	if _, err := k.try(upgrade + "replicas=3 --timeout 15s"); err == nil || len(k.listed(r.prefix)) != 4 {
		t.Fatalf("a shrink that cannot end: %d pods, %v", len(k.listed(r.prefix)), err)
	}
	k.recorded("a shrink that cannot end", 4)
	k.signal(r.prefix+"3", syscall.SIGKILL)
	k.signal(r.prefix+"1", syscall.SIGCONT)
	k.run(upgrade + "replicas=3")
	stage("shrink", 3)
	if _, err := k.try(upgrade + "replicas=1"); err == nil {
		t.Error("a ring with three replicas has shrunk to one node")
	}
	k.run("sh -c", "grep -q 'stays: lower the replication' "+k.dir+"/pod-db-helenus-shrink-*.log")
	stage("refuse to shrink", 3)
	k.run(upgrade + "replicas=4")
	stage("grow onto the old volume", 4)
	k.run(upgrade + "replicas=3")
	stage("shrink again", 3)
	k.run("helm test db")
	r.endLoad()

	// Without pods nobody answers and no name resolves, but the volumes still hold three members.
	k.run("kubectl scale statefulset/db-helenus --replicas 0")
	k.run("kubectl wait --for=delete pod db-helenus-0 db-helenus-1 db-helenus-2 --timeout 2m")
	if _, err := k.try(upgrade + "replicas=1 --timeout 10s"); err == nil {
		t.Fatal("a ring without pods has shrunk")
	}
	k.recorded("a shrink without pods", 3)
	k.run(upgrade + "replicas=3")
	stage("upgrade a ring that is down", 3)

	k.run("kubectl delete statefulset db-helenus --cascade=orphan") // the claims stay as they are, because the stand-in's volumes cannot grow
	k.run(upgrade + "persistence.size=20Gi")
	stage("take a larger size", 3)

	k.run(change, "--set", "backup.keep=1,backup.schedule=* * * * *")
	k.awaitBackup("db")
	k.run("helm uninstall db")
	if out, err := k.try("helm install db " + chart); err == nil || !strings.Contains(out, "ring of 3 nodes") {
		t.Errorf("one pod on the volumes of three: %v", err)
	}

	certificate, key := selfSigned(t)
	k.run("kubectl create secret tls server --cert " + k.write("tls.crt", certificate) + " --key " + k.write("tls.key", key))
	k.run("helm install copy " + chart + " --timeout 4m --set replicas=3,tls.secret=server,backup.restore=newest,auth.password=" + r.login.Password + "," + bucket)
	restored := &ring{kubelet: k, prefix: "copy-helenus-", login: r.login}
	restored.whole("restore", 3)
	if _, err := restored.dial(); err == nil {
		t.Error("a client without TLS is let in")
	}
	restored.login.TLS = &tls.Config{InsecureSkipVerify: true}
	restored.holds(r.acknowledged)
	k.run("helm test copy")

	// Argo CD runs the hook again after each sync.
	restored.query("DROP KEYSPACE shop")
	k.repeatHook("copy", "restore", 1)
	if rows := restored.query("SELECT * FROM system_schema.keyspaces WHERE keyspace_name = 'shop'").Rows; len(rows) > 0 {
		t.Error("the repeated hook has brought a dropped keyspace back")
	}
}

func (k *kubelet) awaitBackup(release string) {
	k.t.Helper()
	await(k.t, "a backup by the schedule", func() error {
		if !slices.ContainsFunc(k.seen.Load().pods, func(p podObject) bool {
			return strings.HasPrefix(p.Metadata.Name, release+"-helenus-backup") && p.Status.Phase == "Succeeded"
		}) {
			return errors.New("none has succeeded")
		}
		return nil
	})
}

// repeatHook runs a job of a release's revision again, as a GitOps tool does at each sync. The job must succeed.
func (k *kubelet) repeatHook(release, job string, revision int) {
	k.t.Helper()
	name := release + "-helenus-" + job
	hooks := strings.Split(k.run("helm get hooks "+release+" --revision "+strconv.Itoa(revision)), "\n---")
	i := slices.IndexFunc(hooks, func(text string) bool { return strings.Contains(text, "\n  name: "+name+"\n") })
	k.run("kubectl delete --ignore-not-found job " + name)
	k.run("kubectl create -f " + k.write("hook.yaml", hooks[i]))
	k.run("kubectl wait --for condition=complete --timeout 4m job/" + name)
}

// TestEarlierChart upgrades a release of the chart in the variable KUBE_EARLIER_CHART. That ring began without zones.
func TestEarlierChart(t *testing.T) {
	k := startCluster(t)
	k.noZones.Store(true)
	r := k.install(os.Getenv("KUBE_EARLIER_CHART"))
	hosts := r.whole("install", 3)
	r.startLoad()
	k.noZones.Store(false)
	k.run("helm upgrade db " + chart + " --reuse-values --timeout 4m")
	r.updated()
	r.same(hosts, r.whole("upgrade the chart", 3))
	k.run("helm upgrade db " + chart + " --reuse-values --timeout 4m --set replicas=4")
	r.whole("grow", 4)
	k.lose(r.prefix+"1", "data")
	r.same(hosts, r.whole("lose a volume", 4), 1)
	if out, err := k.exec(r.prefix+"0", "nodetool status | awk '/^UN/ { print $NF }' | sort -u"); out != "rack1\n" {
		t.Errorf("the racks are %q: %v", out, err)
	}
	k.run("helm upgrade db " + chart + " --reuse-values --timeout 4m --set replicas=3")
	r.whole("shrink", 3)
	r.endLoad()
}

// install installs the release db with three nodes, which all have the rows of the load.
func (k *kubelet) install(chart string) *ring {
	k.t.Helper()
	k.run("helm install db " + chart + " --set replicas=3")
	secrets, err := k.data("secrets", "db-helenus")
	check(k.t, err)
	r := &ring{kubelet: k, prefix: "db-helenus-", login: client.Options{User: "cassandra", Password: secrets["password"]}}
	r.whole("start", 3)
	r.query("CREATE KEYSPACE IF NOT EXISTS shop WITH replication = {'class': 'NetworkTopologyStrategy', 'replication_factor': 3}")
	r.query("CREATE TABLE IF NOT EXISTS shop.t (k int PRIMARY KEY, v int)")
	return r
}
