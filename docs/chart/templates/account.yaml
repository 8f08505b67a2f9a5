{{- range $nameOf, $account := dict "helenus.account" .Values.serviceAccount "helenus.backupAccount" .Values.backup.serviceAccount }}
{{- if ($account).create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include $nameOf $ | quote }}
  labels: {{- include "helenus.labels" $ | nindent 4 }}
  annotations: {{ $account.annotations | default dict | toJson }}
automountServiceAccountToken: false
{{- end }}
{{- end }}
