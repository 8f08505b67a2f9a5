{{- $name := include "helenus.name" . }}
{{- $size := int (include "helenus.size" .) }}
{{- if .Release.IsInstall }}
{{- $before := int (dig "data" "size" 0 (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-ring"))) }}
{{- if and (gt $before $size) (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-%d" $name (sub $before 1))) }}
{{- fail (printf "the volumes of an earlier release hold a ring of %d nodes: install with replicas=%d and shrink afterwards, or install under another release name, which leaves these volumes and their rows alone" $before $before) }}
{{- end }}
{{- end }}
{{- $seeds := list }}
{{- range until $size }}
{{- $seeds = append $seeds (printf (include "helenus.pods" $) .) }}
{{- end }}
# The hooks run in this order. The sizes are not in the pods' template, so that a change of them restarts no pod.
# A pod that restarts during a shrink reads here that it is to go.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-wanted
  labels: {{- include "helenus.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
data:
  size: {{ quote $size }}
---
# Helm changes the StatefulSet only after the job has succeeded. No hook of a pod decommissions, so a restart moves no data.
# Only an upgrade that names another size than the last one decommissions. A rollback has the size of its own day.
{{- range $job, $hook := dict "shrink" "pre-upgrade" "rollback" "pre-rollback" }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $job }}
  labels: {{- include "helenus.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata: {{- include "helenus.taskMetadata" $ | nindent 6 }}
    spec:
      {{- $script := include "helenus.guard" (dict "root" $ "rollback" (eq $job "rollback")) }}
      {{- include "helenus.task" (dict "root" $ "ring" true "script" $script) | nindent 6 }}
---
{{- end }}
# This changes only after the job has succeeded, so each member is a seed. With fewer seeds, a pod that has lost its
# volume could begin a second cluster. As a hook it outlives the release, like the volumes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-ring
  labels: {{- include "helenus.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "1"
data:
  size: {{ quote $size }}
  seeds: {{ join "," $seeds | quote }}
  template: {{ include "helenus.nodePod" . | sha256sum | quote }}
---
# The value replicas of the last change that has succeeded, which is the one that --reuse-values repeats.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-named
  labels: {{- include "helenus.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,post-upgrade,post-rollback
    helm.sh/hook-weight: "1"
data:
  replicas: {{ include "helenus.named" . | quote }}
  encrypts: "true" # without it, a rollback to the chart of 0.5.0 would allow the admin token to be sent in clear
