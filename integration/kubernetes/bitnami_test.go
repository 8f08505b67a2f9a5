//go:build kubernetes && linux

package kubernetes

import (
	"testing"

	"github.com/helenusdb/helenus/cql/client"
)

// TestBitnami starts the pod of Bitnami's chart with an init file, starts it again, and adds a second one.
func TestBitnami(t *testing.T) {
	k := startCluster(t)
	k.run("kubectl create secret generic db --from-literal cassandra-password=s3cret")
	k.run("kubectl create configmap init --from-file " + k.write("1.cql", schema+"INSERT INTO shop.t (k, v) VALUES (1, -1);"))
	k.run("kubectl create -f testdata/bitnami.yaml")
	r := &ring{kubelet: k, prefix: "db-", login: client.Options{User: "cassandra", Password: "s3cret"}}
	hosts := r.whole("install", 1)
	r.holds([]int{1})
	k.run("kubectl delete pod db-0")
	k.run("kubectl scale statefulset/db --replicas 2")
	r.same(hosts, r.whole("restart and grow", 2))
	r.holds([]int{1})
}
