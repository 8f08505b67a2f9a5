{{/* The name of the StatefulSet. The limit leaves room for the suffixes of jobs and for a label with a revision. */}}
{{- define "helenus.name" -}}
{{- ternary .Release.Name (printf "%s-helenus" .Release.Name) (contains "helenus" .Release.Name) | trunc 44 | trimSuffix "-" }}
{{- end }}

{{/* The host name and stable_name of the pods, with %d for their number. */}}
{{- define "helenus.pods" -}}
{{- $name := include "helenus.name" . }}
{{- printf "%s-%%d.%s-nodes.%s.svc.%s" $name $name .Release.Namespace .Values.clusterDomain }}
{{- end }}

{{- define "helenus.secret" -}}
{{- .Values.auth.existingSecret | default (include "helenus.name" .) }}
{{- end }}

{{- define "helenus.labels" -}}
app.kubernetes.io/name: helenus
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The labels of the pods that are nodes. */}}
{{- define "helenus.selector" -}}
{{ include "helenus.labels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* What all pods have in common. */}}
{{- define "helenus.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* What all containers have in common. */}}
{{- define "helenus.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The spec of a pod that runs a script against the ring. It takes the keys root, script, ring and s3. */}}
{{- define "helenus.task" -}}
{{- $backup := .root.Values.backup -}}
{{ include "helenus.pod" .root }}
restartPolicy: Never
containers:
  - name: task
    {{- include "helenus.container" .root | nindent 4 }}
    command: [bash, -ec, {{ toJson .script }}]
    env:
      - {name: PODS, value: {{ include "helenus.pods" .root | quote }}}
      - {name: FIRST, value: {{ printf (include "helenus.pods" .root) 0 | quote }}}
      - {name: REPLICAS, value: {{ .root.Values.replicas | quote }}}
      - {name: SUPERUSER, value: {{ .root.Values.auth.username | quote }}}
      {{- if .ring }}
      - name: RING_SIZE # missing before the first install, like the Secret below
        valueFrom: {configMapKeyRef: {name: {{ include "helenus.name" .root }}-ring, key: size, optional: true}}
      {{- end }}
      {{- if .s3 }}
      - {name: STORE, value: {{ required "backup.store is missing" $backup.store | quote }}}
      - {name: AWS_ENDPOINT_URL, value: {{ required "backup.s3Endpoint is missing" $backup.s3Endpoint | quote }}}
      - {name: NAME, value: {{ ternary "" $backup.restore (eq $backup.restore "newest") | quote }}}
    envFrom:
      - secretRef: {name: {{ required "backup.secret is missing" $backup.secret | quote }}}
      {{- end }}
    resources:
      requests: {cpu: 50m, memory: 64Mi}
    volumeMounts:
      - {name: secrets, mountPath: /secrets, readOnly: true}
      - {name: tmp, mountPath: /tmp}
volumes:
  - name: secrets
    # Argo CD runs the hook of an upgrade also before the first install, when there is no Secret yet.
    secret: {secretName: {{ include "helenus.secret" .root | quote }}, defaultMode: 288, optional: true}
  - {name: tmp, emptyDir: {}}
{{- end }}

{{/* A condition for a script: all nodes are up and in the ring. */}}
{{- define "helenus.whole" -}}
[ "$(nodetool -h "$FIRST" -pwf /secrets/admin-token status | grep -c ^UN)" -ge "$REPLICAS" ]
{{- end }}
