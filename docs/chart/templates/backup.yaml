{{- $name := include "helenus.name" . }}
{{- $ring := `"$STORE" --host "$FIRST" --admin-token-file /secrets/admin-token` }}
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
      backoffLimit: 3
      template:
        metadata:
          labels: {{- include "helenus.labels" $ | nindent 12 }}
        spec:
          {{- include "helenus.task" (dict "root" $ "s3" true "script" (print "exec helenus backup " $ring)) | nindent 10 }}
{{- end }}
{{- if .Values.backup.restore }}
---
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
    metadata:
      labels: {{- include "helenus.labels" . | nindent 8 }}
    spec:
      {{- $script := printf `until %s; do sleep 2; done; exec helenus restore %s --name "$NAME"` (include "helenus.whole" .) $ring }}
      {{- include "helenus.task" (dict "root" . "s3" true "script" $script) | nindent 6 }}
{{- end }}
