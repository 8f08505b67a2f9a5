{{- $name := include "helenus.name" . }}
{{- include "helenus.checks" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "helenus.labels" . | nindent 4 }}
  annotations: # what the checks of the next upgrade compare
    checksum/pods: {{ include "helenus.nodePod" . | sha256sum }}
    helenus/fixed-values: {{ include "helenus.fixedValues" . | quote }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ include "helenus.size" . }}
  # A pod with an empty volume needs the others to find its cluster, so no pod may wait for one with a lower number.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "helenus.selector" . | nindent 6 }}
  template:
    {{- include "helenus.nodePod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size | quote }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "helenus.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "helenus.selector" . | nindent 6 }}
