# With the annotation allow-parallel-starts=false, cass-operator can delete the volume of a node that has not handed over its data.
# This policy makes the API server refuse that annotation. It needs Kubernetes 1.30. kubernetes.md has the details.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: helenus-parallel-starts
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [cassandra.datastax.com]
        apiVersions: ["*"]
        resources: [cassandradatacenters]
        operations: [CREATE, UPDATE]
  variables:
    # The operator takes only this spelling for false.
    - name: serial
      expression: object.metadata.?annotations[?'cassandra.datastax.com/allow-parallel-starts'].orValue('') == 'false'
    - name: wasSerial
      expression: oldObject != null && oldObject.metadata.?annotations[?'cassandra.datastax.com/allow-parallel-starts'].orValue('') == 'false'
  validations:
    # A data center that had the annotation before the policy may change in other ways, or the operator could not remove its finalizer.
    - expression: "!variables.serial || (variables.wasSerial && object.spec.size >= oldObject.spec.size)"
      message: >-
        remove the annotation cassandra.datastax.com/allow-parallel-starts: if it is false, a shrink can delete the volume of a node
        that has not handed over its data
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: helenus-parallel-starts
spec:
  policyName: helenus-parallel-starts
  validationActions: [Deny]
