//go:build kubernetes && linux

package kubernetes

import (
	"strings"
	"testing"
)

// monitors is enough of Prometheus' resource for the API server to check the fields that the chart uses.
const monitors = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: servicemonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: ServiceMonitor, plural: servicemonitors}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [selector, endpoints]
              properties:
                selector: {type: object, properties: {matchLabels: {type: object, additionalProperties: {type: string}}}}
                endpoints:
                  type: array
                  items: {type: object, properties: {port: {type: string}, path: {type: string}, interval: {type: string}}}
`

// TestManifests has a real API server check what the chart renders, under the strictest policy for pods. It also has the
// other checks that need no running pod.
func TestManifests(t *testing.T) {
	c := startControl(t)
	c.run("kubectl label namespace default pod-security.kubernetes.io/warn=restricted")
	c.define(c.write("monitors.yaml", monitors))
	for name, values := range map[string]string{"db": "testdata/no-values.yaml", strings.Repeat("long", 13): "testdata/all-values.yaml"} {
		c.run("helm lint --strict " + chart + " -f " + values)
		rendered := c.write("rendered.yaml", c.run("helm template "+name+" "+chart+" -f "+values))
		c.run("kubectl create --dry-run=server --validate=strict --warnings-as-errors -f " + rendered)
	}
	for wrong, want := range map[string]string{
		"replica=3": "replica", "replicas=0": "replicas", "initFiles.a=b": "cql|sh", "backup.schedule=@daily": "backup.store", "backup.store=/mnt": "store",
	} {
		if out, err := c.try("helm template db " + chart + " --set " + wrong); err == nil || !strings.Contains(out, want) {
			t.Errorf("%s: %v", wrong, err)
		}
	}

	encrypted := c.run("helm template db " + chart + " -f testdata/all-values.yaml")
	for _, want := range []string{"file: /keys/new", "file: /keys/old", "--encrypt /keys/backup"} {
		if !strings.Contains(encrypted, want) || strings.Count(encrypted, "mountPath: /keys") != 3 { // the nodes, the backup and the restore
			t.Errorf("the manifests lack %q, or other pods get the keys", want)
		}
	}

	checkJobs(t, c)

	// No controller runs here, so the job of a shrink never ends.
	c.run("helm install db " + chart + " --set replicas=3")
	if out, err := c.try("helm upgrade db " + chart + " --set replicas=1 --timeout 5s"); err == nil || !strings.Contains(out, "db-helenus-shrink") {
		t.Errorf("a shrink whose job does not run: %v", err)
	}
	c.recorded("a shrink whose job does not run", 3)

	if out := c.run("helm upgrade db " + chart + " --dry-run=server --set image.tag=next"); !strings.Contains(out, "replicas: 3") {
		t.Errorf("an upgrade that names no size does not keep three nodes:\n%s", out)
	}
	for wrong, want := range map[string]string{
		"persistence.size=20Gi": "kubectl patch pvc", "clusterName=other": "clusterName", "auth.existingSecret=other": "internode-secret",
	} {
		if out, err := c.try("helm upgrade db " + chart + " --timeout 5s --set " + wrong); err == nil || !strings.Contains(out, want) {
			t.Errorf("an upgrade with %s: %v", wrong, err)
		}
	}

	checkOperatorPolicy(t, c)
}

// checkJobs checks that each pod has a memory limit, and that only the pods which reach the store get its account and its key.
func checkJobs(t *testing.T, c *control) {
	const values = " --set backup.schedule=@daily,backup.restore=newest,backup.store=az://backups,backup.serviceAccount.create=true,encryption.secret=keys"
	out := c.run("helm template db " + chart + values)
	for text, want := range map[string]int{
		`"limits":{"memory":`: strings.Count(out, " containers:"), `serviceAccountName: "db-helenus-backup"`: 2, "kind: ServiceAccount": 1, "-e /keys/backup": 2,
	} {
		if got := strings.Count(out, text); got != want {
			t.Errorf("the manifests have %s %d times, want %d", text, got, want)
		}
	}
	partial := c.run("helm template db " + chart + values + ",backup.restorePartial=true,backup.restoreInsecure=true,backup.perNode=true")
	c.run("kubectl create --dry-run=server --validate=strict -f " + c.write("partial.yaml", partial))
	if strings.Contains(out, "--partial") || !strings.Contains(partial, "--partial") || !strings.Contains(out, "action: FailJob") {
		t.Error("a partial backup is retried, or is restored without backup.restorePartial, or not with it")
	}
	if strings.Contains(out, "--once --insecure") || !strings.Contains(partial, "--partial --insecure") {
		t.Error("the restore is insecure without backup.restoreInsecure, or not with it")
	}
	if out := c.run("helm template db " + chart + " --set jobs.resources.requests.memory=2Gi"); !strings.Contains(out, `"limits":{"memory":"2Gi"}`) {
		t.Error("the limit of the jobs lies below their request")
	}
	warns := func() bool {
		return strings.Contains(c.run("helm install db "+chart+" --dry-run=server"+values), "both the nodes and the backups")
	}
	shared := warns()
	if c.run("kubectl create secret generic keys --from-literal key=a --from-literal backup=b"); !shared || warns() {
		t.Errorf("the warning of a shared key is wrong; without a key for backups it is given: %v", shared)
	}
}

// define creates the CustomResourceDefinition in a file, and waits until the API server serves its resource.
func (c *control) define(file string) {
	c.t.Helper()
	c.run("kubectl create -f " + file)
	await(c.t, file, func() error { // kubectl wait fails while the definition has no conditions yet
		_, err := c.try("kubectl wait --for condition=established -f " + file)
		return err
	})
}
