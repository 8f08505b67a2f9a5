apiVersion: v1
kind: Pod
metadata:
  name: {{ include "helenus.name" . }}-test
  labels: {{ merge (include "helenus.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
  annotations:
    {{- with (.Values.jobs).podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- $cqlsh := ternary "SSL_VALIDATE=false cqlsh --ssl" "cqlsh" (ne .Values.tls.secret "") }}
  {{- $login := printf `%s %s -u "$SUPERUSER" -p "$(cat /secrets/password)" -e 'CONSISTENCY QUORUM; LIST ROLES'` $cqlsh (include "helenus.name" .) }}
  {{- include "helenus.task" (dict "root" . "script" (printf "%s; %s" (include "helenus.whole" .) $login)) | nindent 2 }}
