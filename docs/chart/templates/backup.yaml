{{- $name := include "helenus.name" . }}
{{- $ring := `"$STORE" --host "$FIRST" --admin-token-file /secrets/admin-token` }}
{{- if (.Values.encryption).secret }}
{{- /* A Secret that was made for version 0.1.0 of the chart has only the entry key, and its backups have that key. */}}
{{- $ring = print $ring " --encrypt /keys/" (.Values.encryption.backupKey | default "`[ -e /keys/backup ] && echo backup || echo key`") }}
{{- end }}
{{- range .Values.backup.flags }}
{{- $ring = print $ring " " (squote .) }}
{{- end }}
{{- $metadata := merge (include "helenus.taskMetadata" . | fromYaml) (dict "labels" (.Values.backup.podLabels | default dict)) | toJson }}
{{- with .Values.backup.schedule }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  labels: {{- include "helenus.labels" $ | nindent 4 }}
spec:
  schedule: {{ quote . }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      {{- if $.Values.backup.perNode }}
      completionMode: Indexed
      completions: {{ include "helenus.size" $ }}
      parallelism: {{ include "helenus.size" $ }}
      backoffLimitPerIndex: 3
      {{- else }}
      backoffLimit: 3
      {{- end }}
      # A partial backup fails the job at once, because another attempt would lack the same rows.
      podFailurePolicy:
        rules: [{action: FailJob, onExitCodes: {operator: In, values: [3]}}]
      activeDeadlineSeconds: {{ $.Values.backup.deadlineSeconds | default 43200 | int }}
      template:
        metadata: {{ $metadata }}
        spec:
          {{- $script := print "exec helenus backup " $ring }}
          {{- if $.Values.backup.perNode }}
          {{- /* The host name of such a pod is the job's name and the pod's index. */}}
          {{- $script = print `FIRST=$(printf "$PODS" "$JOB_COMPLETION_INDEX"); ` $script ` --shared --name "${HOSTNAME%-*}"` }}
          {{- end }}
          {{- with $.Values.backup.keep }}
          {{- $script = print $script " --keep " (int .) }}
          {{- end }}
          {{- include "helenus.task" (dict "root" $ "store" true "script" $script) | nindent 10 }}
{{- end }}
{{- if .Values.backup.restore }}
---
# Argo CD runs this hook after each sync, so the job itself finds out whether the ring was restored before. An annotation of
# Argo CD's own cannot do that: with one, Argo CD ignores all hooks of Helm in the chart.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore
  labels: {{- include "helenus.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 3
  template:
    metadata: {{ $metadata }}
    spec:
      {{- $script := printf `until %s; do sleep 2; done; exec helenus restore %s --name "$NAME" --once` (include "helenus.whole" .) $ring }}
      {{- if .Values.backup.restorePartial }}
      {{- $script = print $script " --partial" }}
      {{- end }}
      {{- if .Values.backup.restoreInsecure }}
      {{- $script = print $script " --insecure" }}
      {{- end }}
      {{- include "helenus.task" (dict "root" . "store" true "script" $script) | nindent 6 }}
{{- end }}
