{{/* helm upgrade --reuse-values leaves out the values that the release's last chart lacked, so the templates give those their defaults again. */}}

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

{{- define "helenus.account" -}}
{{- (.Values.serviceAccount).name | default (not (not (.Values.serviceAccount).create) | ternary (include "helenus.name" .) "") }}
{{- end }}

{{/* The account of the pods that reach the store of the backups, if they have one of their own. */}}
{{- define "helenus.backupAccount" -}}
{{- $account := .Values.backup.serviceAccount | default dict }}
{{- $account.name | default (not (not $account.create) | ternary (print (include "helenus.name" .) "-backup") "") }}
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
{{- $security := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not .Values.openshift }}
{{- $security = merge $security (dict "runAsUser" 999 "runAsGroup" 999 "fsGroup" 999) }}
{{- end }}
securityContext: {{ mergeOverwrite $security (.Values.podSecurityContext | default dict) | toJson }}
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

{{/* The metadata of a pod that runs a script. */}}
{{- define "helenus.taskMetadata" -}}
labels: {{ merge (include "helenus.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
annotations: {{ (.Values.jobs).podAnnotations | default dict | toJson }}
{{- end }}

{{/* The resources of a pod that runs a script. They always have a memory limit, which must not lie below the request. */}}
{{- define "helenus.taskResources" -}}
{{- $given := (.Values.jobs).resources | default (dict "requests" (dict "cpu" "50m" "memory" "64Mi")) | deepCopy }}
{{- $request := ($given.requests).memory | default "0Mi" }}
{{- $isSmall := regexMatch `^([0-9]{1,3}Mi?|0?[.][0-9]+Gi?)$` (toString $request) }}
{{- merge $given (dict "limits" (dict "memory" (ternary "1Gi" $request $isSmall))) | toJson }}
{{- end }}

{{/* The spec of a pod that runs a script against the ring. It takes the keys root, script, ring and store. */}}
{{- define "helenus.task" -}}
{{- $backup := .root.Values.backup -}}
{{- $keys := and .store (.root.Values.encryption).secret -}}
{{ include "helenus.pod" .root }}
{{- if and .store (include "helenus.backupAccount" .root) }}
serviceAccountName: {{ include "helenus.backupAccount" .root | quote }}
{{- /* The job before an upgrade runs before that upgrade has created an account. */}}
{{- else if and (include "helenus.account" .root) (not (and .ring .root.Values.serviceAccount.create)) }}
serviceAccountName: {{ include "helenus.account" .root | quote }}
{{- end }}
restartPolicy: Never
containers:
  - name: task
    {{- include "helenus.container" .root | nindent 4 }}
    command: [bash, -ec, {{ toJson .script }}]
    env:
      - {name: PODS, value: {{ include "helenus.pods" .root | quote }}}
      - {name: FIRST, value: {{ printf (include "helenus.pods" .root) 0 | quote }}}
      - {name: REPLICAS, value: {{ include "helenus.size" .root | quote }}}
      - {name: SUPERUSER, value: {{ .root.Values.auth.username | quote }}}
      {{- if .ring }}
      - {name: NAMED, value: {{ include "helenus.named" .root | quote }}}
      - {name: TEMPLATE, value: {{ include "helenus.nodePod" .root | sha256sum | quote }}}
      - name: RING_SIZE # missing before the first install, like the Secret below
        valueFrom: {configMapKeyRef: {name: {{ include "helenus.name" .root }}-ring, key: size, optional: true}}
      - name: RING_TEMPLATE
        valueFrom: {configMapKeyRef: {name: {{ include "helenus.name" .root }}-ring, key: template, optional: true}}
      - name: LAST_NAMED
        valueFrom: {configMapKeyRef: {name: {{ include "helenus.name" .root }}-named, key: replicas, optional: true}}
      {{- end }}
      {{- if .store }}
      - {name: STORE, value: {{ required "backup.store is missing" $backup.store | quote }}}
      {{- if hasPrefix "s3:" $backup.store }}
      - {name: AWS_ENDPOINT_URL, value: {{ required "backup.s3Endpoint is missing" $backup.s3Endpoint | quote }}}
      {{- end }}
      - {name: NAME, value: {{ ternary "" $backup.restore (eq $backup.restore "newest") | quote }}}
      {{- range $name, $value := $backup.env }}
      - {name: {{ quote $name }}, value: {{ quote $value }}}
      {{- end }}
      {{- with $backup.secret }}
    envFrom:
      - secretRef: {name: {{ quote . }}}
      {{- end }}
      {{- end }}
    resources: {{ include "helenus.taskResources" .root }}
    volumeMounts:
      - {name: secrets, mountPath: /secrets, readOnly: true}
      - {name: tmp, mountPath: /tmp}
      {{- if $keys }}
      - {name: keys, mountPath: /keys, readOnly: true}
      {{- end }}
volumes:
  {{- with $keys }}
  - {name: keys, secret: {secretName: {{ quote . }}, defaultMode: 288}}
  {{- end }}
  - name: secrets
    # Argo CD runs the hook of an upgrade also before the first install, when there is no Secret yet.
    secret: {secretName: {{ include "helenus.secret" .root | quote }}, defaultMode: 288, optional: true}
  - {name: tmp, emptyDir: {}}
{{- end }}

{{/* A condition for a script: all nodes are up and in the ring. */}}
{{- define "helenus.whole" -}}
[ "$(nodetool -h "$FIRST" -pwf /secrets/admin-token status | grep -c ^UN)" -ge "$REPLICAS" ]
{{- end }}

{{/* The value replicas as a text, or "none". */}}
{{- define "helenus.named" -}}
{{- if .Values.replicas }}{{ int .Values.replicas }}{{ else }}none{{ end }}
{{- end }}

{{/* The number of nodes: the one that the values name, or else the present one, also after kubectl scale in either direction. */}}
{{- define "helenus.size" -}}
{{- if .Values.replicas }}
{{- int .Values.replicas }}
{{- else if .Release.IsInstall }}
{{- 1 }}
{{- else }}
{{- $name := include "helenus.name" . }}
{{- $recorded := dig "data" "size" 1 (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-ring")) }}
{{- max (int $recorded) (dig "spec" "replicas" 1 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) }}
{{- end }}
{{- end }}
