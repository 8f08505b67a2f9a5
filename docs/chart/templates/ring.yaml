{{- $name := include "helenus.name" . }}
{{- $size := int .Values.replicas }}
{{- if .Release.IsInstall }}
{{- $before := int (dig "data" "size" 0 (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-ring"))) }}
{{- if and (gt $before $size) (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-%d" $name (sub $before 1))) }}
{{- fail (printf "the volumes of an earlier release hold a ring of %d nodes: install with replicas=%d and shrink afterwards, or delete these volumes" $before $before) }}
{{- end }}
{{- end }}
{{- $seeds := list }}
{{- range until $size }}
{{- $seeds = append $seeds (printf (include "helenus.pods" $) .) }}
{{- end }}
# The three hooks run in this order. The sizes are not in the pods' template, so that a change of them restarts no pod.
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
# Helm changes the StatefulSet only after this job has succeeded. No hook of a pod decommissions, so a restart moves no data.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-shrink
  labels: {{- include "helenus.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "helenus.labels" . | nindent 8 }}
    spec:
      {{- $script := `exec helenus shrink "$PODS" --from "${RING_SIZE:-$REPLICAS}" --keep "$REPLICAS" --admin-token-file /secrets/admin-token` }}
      {{- include "helenus.task" (dict "root" . "ring" true "script" $script) | nindent 6 }}
---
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
