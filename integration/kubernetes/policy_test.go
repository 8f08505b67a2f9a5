//go:build kubernetes && linux

package kubernetes

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// datacenters is enough of cass-operator's resource for the policy.
const datacenters = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: cassandradatacenters.cassandra.datastax.com}
spec:
  group: cassandra.datastax.com
  scope: Namespaced
  names: {kind: CassandraDatacenter, plural: cassandradatacenters}
  versions:
    - name: v1beta1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true, properties: {size: {type: integer}}}
`

// checkOperatorPolicy checks that the policy lets no data center shrink in the mode in which cass-operator may skip the
// call to decommission.
func checkOperatorPolicy(t *testing.T, c *control) {
	const (
		serial   = `cassandra.datastax.com/allow-parallel-starts: "false"`
		parallel = `cassandra.datastax.com/allow-parallel-starts: "true"`
	)
	admitted := func(name, annotations string, size int, flags ...string) bool {
		t.Helper()
		out, err := c.try("kubectl apply --server-side -f "+c.write("datacenter.yaml", fmt.Sprintf(`apiVersion: cassandra.datastax.com/v1beta1
kind: CassandraDatacenter
metadata: {name: %s, annotations: {%s}}
spec: {size: %d, clusterName: shop, serverType: cassandra, serverVersion: 5.0.6, storageConfig: {}}`, name, annotations, size)), flags...)
		if !strings.Contains(out, "remove the annotation") {
			check(t, err)
		}
		return err == nil
	}
	c.define(c.write("datacenters.yaml", datacenters))
	admitted("older", serial, 4)
	c.run("kubectl apply -f ../../docs/cass-operator-policy.yaml")
	await(t, "the policy", func() error {
		if admitted("new", serial, 4, "--dry-run=server") {
			return errors.New("a new data center may have the annotation")
		}
		return nil
	})
	for _, step := range []struct {
		name, annotations string
		size              int
		want              bool
	}{
		{"new", "", 5, true},
		{"new", serial, 5, false},
		{"new", "a: b", 4, true},
		{"new", parallel, 3, true},
		{"new", serial, 3, false},
		{"older", serial + ", a: b", 4, true},
		{"older", serial, 5, true},
		{"older", serial, 4, false},
		{"older", "", 4, true},
		{"older", serial, 4, false},
	} {
		if got := admitted(step.name, step.annotations, step.size); got != step.want {
			t.Errorf("%+v: admitted is %v", step, got)
		}
	}
}
