{{- $name := include "helenus.name" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "helenus.labels" . | nindent 4 }}
data:
  cassandra.yaml: |
    {{- include "helenus.settings" . | nindent 4 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-init
  labels: {{- include "helenus.labels" . | nindent 4 }}
data: {{ toJson .Values.initFiles }}
{{- if not .Values.auth.existingSecret }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "helenus.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, and their roles have this password.
    helm.sh/resource-policy: keep
data:
  password: {{ get $old "password" | default (.Values.auth.password | default (randAlphaNum 24) | b64enc) | quote }}
  internode-secret: {{ get $old "internode-secret" | default (randAlphaNum 48 | b64enc) | quote }}
  admin-token: {{ get $old "admin-token" | default (randAlphaNum 32 | b64enc) | quote }}
{{- end }}
